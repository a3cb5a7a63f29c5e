namespace Veche.Raft;

/// <summary>
/// The first pre-vote after a leader is lost needs no random wait: candidates give way to each other in an order that all know. If it fails, plain Raft takes
/// over. See docs/design/failover.md.
/// </summary>
internal sealed partial class RaftCore
{
    /// <summary>The last term of whose leader this member has a <see cref="FailoverNotice"/>; 0 for none.</summary>
    internal long FailoverTerm => _own.FailoverTerm;

    /// <summary>It has lost its leader, and repeats its pre-vote by itself.</summary>
    internal bool IsInOrderedRound => _state is CandidateState { AskAgainNs: not null };

    /// <summary>Until then it withholds its vote, because a lease may rest on it.</summary>
    internal long PromisedUntilNs => _own.PromisedUntilNs;

    private bool FollowsFailoverLeader => _state is FollowerState { Leader.IsNone: false } && FailoverTerm == Term;

    /// <summary>The first round of heartbeats carries the notice, and shows whether followers should commit by themselves.</summary>
    private void EndFailover(LeaderState leader)
    {
        if (!_options.IsPlainRaft)
        {
            (_own.LostLeader, _own.NoticeDueNs) = (MemberId.None, _own.NowNs);
            BeginRound(leader);
        }
    }

    /// <summary>The commands that have waited for the election go out without a round trip for the first probe, which seldom fails.</summary>
    private void RepeatFirstProbes(LeaderState leader)
    {
        if (!_options.IsPlainRaft && LastPosition.Index == leader.TermStartIndex)
        {
            leader.Followers.ForEach(static follower => follower.ProbeSent = false);
        }
    }

    /// <summary>Repeated, for followers that restart.</summary>
    private void AnnounceFailover(LeaderState leader)
    {
        if (_own.NowNs >= _own.NoticeDueNs)
        {
            _own.NoticeDueNs = _own.NowNs + (ElectionTimeoutNs / 4);
            leader.Followers.ForEach(SendFailoverNotice);
        }
    }

    private void SendFailoverNotice(Progress follower)
    {
        if (!_options.IsPlainRaft)
        {
            Send(new FailoverNotice(Id, follower.Member, Term, ReadsByLease: _options.LeaseClockDriftBoundMs is not null));
        }
    }

    private void OnFailoverNotice(FailoverNotice notice)
    {
        _own.FailoverTerm = Term;
        _own.LeaselessTerm = notice.ReadsByLease ? 0 : Term;
        HearLeader(notice.From);
    }

    /// <summary>Any leader may read by lease unless it says otherwise. The leases of earlier terms had ended before it was elected.</summary>
    private void PromiseLease(int leaderTimeoutMs) => _own.PromisedUntilNs =
        !_options.IsPlainRaft && _own.LeaselessTerm != Term ? _own.NowNs + Math.Max(ElectionTimeoutNs, LeaseNs(leaderTimeoutMs)) : long.MinValue;

    /// <summary>A follower that could restart in an earlier term, or with an empty log, would not know that it may have promised anything.</summary>
    private bool IsPromisedDurably(long round) => Configuration.HasCommitQuorum(member => _ackedRoundOf(member) >= round && _matchOf(member) > 0);

    /// <summary>Only a hint: the leader may be alive behind a firewall. It loses its role only if a quorum has lost it.</summary>
    private void OnDisconnected(MemberId member)
    {
        if (member == Leader && FollowsFailoverLeader && !OwesLease)
        {
            OnElectionTimeout();
        }
    }

    /// <summary>A little more than the timeout, by when the other followers no longer hear the leader either.</summary>
    private long SilentLeaderDeadline() => FollowsFailoverLeader ? EarliestCampaignNs + (ElectionTimeoutNs / 50) : NextElectionDeadline();

    private long OrderedRoundDeadline() => _own.NowNs + (ElectionTimeoutNs / 4) + _own.Random.Below(ElectionTimeoutNs / 2);

    /// <summary>
    /// Voters notice the loss at different moments, so the question is repeated. Each time it forgets the earlier answers, whose senders may hear the leader again.
    /// </summary>
    private void AskInOrder(long untilNs) =>
        AskBeforehand(new CandidateState(Role.PreCandidate, untilNs) { AskAgainNs = _own.NowNs + (_options.HeartbeatIntervalMs * 1_000_000L / 10) });

    /// <summary>By log, then by priority, then by id.</summary>
    private bool Precedes(VoteRequest rival) =>
        (LastPosition, Configuration.PriorityOf(Id), rival.From).CompareTo((rival.Last, Configuration.PriorityOf(rival.From), Id)) > 0;

    /// <summary>Only the lost leader's vote could still decide it.</summary>
    private bool IsSplit(CandidateState candidate) =>
        candidate is { Role: Role.Candidate, Denied.Count: > 0 } && !_own.LostLeader.IsNone
        && Configuration.Voters.Except(candidate.Granted).Except(candidate.Denied).SequenceEqual([_own.LostLeader]);

    /// <summary>It has granted a pre-vote, and would split the vote if it campaigned too.</summary>
    private void GiveWay()
    {
        if (IsInOrderedRound || FollowsFailoverLeader)
        {
            Enter(new FollowerState(MemberId.None, OrderedRoundDeadline()));
        }
    }
}
