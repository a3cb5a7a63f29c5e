namespace Veche.Raft;

/// <summary>
/// A stalled leader still sends heartbeats, so the others would keep following it. Each member therefore measures its own progress, by the times of its
/// steps, and an unhealthy leader transfers leadership to a healthy member.
/// </summary>
internal sealed partial class RaftCore
{
    /// <summary>A single late tick proves nothing.</summary>
    private const int LateTicksThatAreIllness = 3;

    /// <summary>An ill member leaves so many elections to the others. When nobody leads after that, an ill leader is better than none.</summary>
    private const int TimeoutsToSitOut = 4;

    /// <summary>
    /// A member whose state is wrong leaves more to them. Its log is as good as any, and perhaps the only one that can be elected: then it
    /// leads until another has everything.
    /// </summary>
    private const int TimeoutsToSitOutWithAWrongState = 12;

    /// <summary>Why this member counts as unhealthy now, or did within the last <see cref="RaftOptions.StallBoundMs"/>.</summary>
    public Ailments Ailments => _own.Ailments | Comparison.Slower;

    /// <summary>May change at any time.</summary>
    internal PeerComparison Comparison
    {
        get => _own.Comparison;
        set => _own.Comparison = value;
    }

    private bool IsIll => ((_own.Ailments & ~Comparison.Shared) | Comparison.Slower) != Ailments.None;

    private bool HasSlowLinks => (Comparison.Slower & Ailments.Links) != 0;

    private bool ShouldNotLead => IsIll || !Comparison.BetterConnected.IsNone;

    private bool IsStateIll => (Ailments & Ailments.State) != 0;

    /// <summary>It may be in a restart loop. The timeouts of the others end before this does.</summary>
    private bool YieldsFirstElection => Comparison.HasSteadyPeer && _own.NowNs < _startedNs + (2 * ElectionTimeoutNs);

    /// <summary>What some inputs say of this member's health.</summary>
    private void Note(RaftInput input)
    {
        switch (input)
        {
            case RaftInput.StateTrusted trusted:
                // Not measured but told, so it counts at once, both ways, whether progress is measured or not.
                _own.Ailments = trusted.IsTrusted ? _own.Ailments & ~Ailments.State : _own.Ailments | Ailments.State;
                break;
            case RaftInput.ApplyStalled stalled when _options.StallBoundMs is not null:
                _own.IsApplyStalled = stalled.IsStalled;
                break;
            case RaftInput.Tick when _options.StallBoundMs is not null && _own.NowNs >= _own.DeadlineNs:
                _own.LateTicks = _own.NowNs - _own.DeadlineNs >= ElectionTimeoutNs / 2 ? _own.LateTicks + 1 : 0;
                break;
        }
    }

    private void Examine()
    {
        if (_options.StallBoundMs is not { } boundMs)
        {
            return;
        }

        long boundNs = boundMs * 1_000_000L;
        Ailments found =
            (_ledger.OldestIssuedNs is { } issuedNs && _own.NowNs - issuedNs > boundNs ? Ailments.Disk : Ailments.None)
            | (_own.IsApplyStalled ? Ailments.Apply : Ailments.None)
            | (_own.LateTicks >= LateTicksThatAreIllness ? Ailments.Loop : Ailments.None)
            | (Ailments & Ailments.State);
        if (found != Ailments.None)
        {
            _own.Ailments = found;
            _own.WellAfterNs = _own.NowNs + boundNs;
        }
        else if (_own.Ailments != Ailments.None && _own.NowNs >= _own.WellAfterNs)
        {
            // Well for a while, or leadership would go to and fro with every other write.
            _own.Ailments = Ailments.None;
            _own.TimeoutsSatOut = 0;
        }
    }

    /// <summary>Whether to leave this election to the others: a while where this member is slow, a longer one where its state is wrong.</summary>
    private bool SitsOut() => IsIll && _own.TimeoutsSatOut++ < (IsStateIll ? TimeoutsToSitOutWithAWrongState : TimeoutsToSitOut);

    /// <summary>
    /// Where an election takes longer than the timeout, each would be interrupted by the next. The wait differs between members and terms, against split votes.
    /// </summary>
    private bool AwaitsElection() =>
        _own.NowNs < _own.VotedNs + Comparison.ElectionNs + new SplitMix64(_options.Seed ^ (ulong)Term).Below(3 * Comparison.ElectionNs);

    /// <summary>Over slow links, heartbeats say little about the others. Their reports have shown that they reach each other.</summary>
    private bool IsWell(Progress follower) => HasSlowLinks || follower is { RecentlyActive: true, IsIll: false };

    /// <summary>Only to somebody who is well, answers and has everything that is committed: when there is nobody, an ill leader stays.</summary>
    private void HandOverIfIll(LeaderState leader)
    {
        // Over slow links it misses keep-alives, so it does not wait after an earlier attempt. If this one fails too, it steps down.
        if (!ShouldNotLead || !leader.TransferTarget.IsNone || (_own.NowNs < leader.NextReliefNs && !HasSlowLinks))
        {
            return;
        }

        Progress? successor = IsIll ? BestSuccessor(leader) : leader.Find(Comparison.BetterConnected);
        if (successor is not null && IsWell(successor) && MayTakeOver(successor) && (HasSlowLinks || successor.Match >= CommitIndex))
        {
            leader.NextReliefNs = _own.NowNs + (TimeoutsToSitOut * ElectionTimeoutNs);
            BeginTransfer(leader, successor);
        }
    }

    /// <summary>
    /// The hand-over has not come about. Those who are well can elect one of themselves without this member; where they cannot, going would only leave nobody.
    /// </summary>
    private void StepDownIfIll(LeaderState leader)
    {
        bool CanGoOn(MemberId member) => leader.Find(member) is { } follower && IsWell(follower);
        if (IsIll && Configuration.HasElectionQuorum(CanGoOn) && Configuration.Voters.Any(voter => Configuration.MayTakeOver(voter) && CanGoOn(voter)))
        {
            BecomeFollower(Term, MemberId.None);
        }
    }
}
