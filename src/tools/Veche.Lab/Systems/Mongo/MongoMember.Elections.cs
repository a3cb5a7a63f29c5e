namespace Veche.Lab.Systems.Mongo;

/// <summary>Rules M8 to M12: heartbeats, stepping down, and how a secondary becomes primary.</summary>
internal sealed partial class MongoMember
{
    private readonly SortedSet<int> _votes = [];

    /// <summary>When each member has last answered a heartbeat of this one.</summary>
    private readonly SortedDictionary<int, long> _answeredNs = [];

    /// <summary>Members whose process is gone while their machine runs: a heartbeat to them fails at once.</summary>
    private readonly SortedSet<int> _refusing = [];

    /// <summary>M12: the members that the winner has not heard since its election, each with the time at which the heartbeat to it fails.</summary>
    private readonly SortedDictionary<int, long> _awaitedNs = [];

    private Vote _vote = new(0, -1);
    private long _startedNs;
    private long _primaryHeardNs;
    private bool _plansTakeover;

    private bool HearsPrimary => _primary >= 0 && _primary != Self && IsRecent(_primaryHeardNs);

    private long HeartbeatTimeoutNs => settings[MongoSystem.HeartbeatTimeout] * 1000 * Millisecond;

    /// <summary>From one failed heartbeat to the next: the interval, and then the timeout.</summary>
    private long HeartbeatCycleNs => (settings[MongoSystem.HeartbeatInterval] * Millisecond) + HeartbeatTimeoutNs;

    private bool OutranksPrimary => HearsPrimary && !IsInInitialSync && set.PriorityOf(Self) > set.PriorityOf(_primary);

    private MemberStatus Status(bool isQuestion) => new(isQuestion, _term, _role == Role.Primary, Last, _committed);

    private long UnansweredNs(int member) => NowNs - _answeredNs.GetValueOrDefault(member, _startedNs);

    /// <summary>M8, and M6.</summary>
    private void OnHeartbeat(int from, MemberStatus status)
    {
        SeeTerm(status.Term);
        _statuses[from] = (status, NowNs);
        _refusing.Remove(from);
        LearnCommitPoint(status.Committed);
        if (status.IsPrimary && status.Term == _term)
        {
            HearPrimary(from);
        }
        else if (from == _primary)
        {
            _primary = -1;
        }

        if (status.IsQuestion)
        {
            Send(from, Status(isQuestion: false));
        }
        else
        {
            _answeredNs[from] = NowNs;
            _awaitedNs.Remove(from);
        }

        FinishCatchUp();
    }

    /// <summary>M10: the primary postpones the election, unless this member has a higher priority. The highest takes over first.</summary>
    private void HearPrimary(int primary)
    {
        (_primary, _primaryHeardNs) = (primary, NowNs);
        if (!OutranksPrimary)
        {
            _role = Role.Secondary;
        }
        else if (!_plansTakeover)
        {
            _plansTakeover = true;
            SetTimer(Takeover, TimeoutMs * (set.RankOf(Self) + 1));
        }

        ResetElectionTimer();
        ChooseSource();
    }

    /// <summary>M8.</summary>
    private void SeeTerm(long term)
    {
        if (term <= _term)
        {
            return;
        }

        _term = term;
        if (_role is Role.Primary or Role.CatchingUp)
        {
            StepDown("there is a higher term");
        }

        _role = Role.Secondary;
        _positions.Clear();
        Report();
    }

    /// <summary>M9.</summary>
    private void StepDownIfAlone()
    {
        if (_role is Role.Primary or Role.CatchingUp
            && _statuses.Count(member => set.Voters.Contains(member.Key) && IsRecent(member.Value.AtNs)) + 1 < set.VotingMajority)
        {
            StepDown("it does not reach a majority");
        }
    }

    private void StepDown(string why)
    {
        Tell($"steps down: {why}");
        AbandonWaiting();
        (_role, _primary) = (Role.Secondary, -1);
        ResetElectionTimer();
        Report();
    }

    /// <summary>The random part keeps secondaries from splitting the vote.</summary>
    private void ResetElectionTimer() => SetTimer(Election, TimeoutMs + Random.Below(Math.Max(1, TimeoutMs * 15 / 100)));

    /// <summary>M10. Priority 0 never stands.</summary>
    private void OnElectionTimeout()
    {
        ResetElectionTimer();
        if (_role is not (Role.Primary or Role.CatchingUp) && set.PriorityOf(Self) > 0 && !IsInInitialSync)
        {
            Campaign(isDryRun: true);
        }
    }

    /// <summary>M10: a priority takeover. If this member is behind, M11 refuses it, and the next heartbeat plans another.</summary>
    private void OnTakeoverTimeout()
    {
        _plansTakeover = false;
        if (_role is Role.Secondary or Role.DryRun && OutranksPrimary)
        {
            Tell("stands for election, because its priority is above the primary's");
            Campaign(isDryRun: true);
        }
    }

    /// <summary>M10: the dry run asks without raising the term, so that a member that cannot win does not depose the primary.</summary>
    private void Campaign(bool isDryRun)
    {
        _role = isDryRun ? Role.DryRun : Role.Candidate;
        _votes.Clear();
        var request = new RequestVotes(isDryRun, isDryRun ? _term + 1 : ++_term, Last);
        Report();
        if (isDryRun)
        {
            AskForVotes();
        }
        else
        {
            Sync(_vote = new Vote(_term, Self), AskForVotes);
        }

        void AskForVotes()
        {
            Send(set.Voters, request);
            OnVote(Self, new VoteReply(isDryRun, request.Term, IsGranted: true));
        }
    }

    /// <summary>M11. An arbiter also refuses until a heartbeat has failed to a primary of at least the candidate's priority.</summary>
    private void OnRequestVotes(int from, RequestVotes request)
    {
        bool seesPrimary = _primary >= 0 && UnansweredNs(_primary) < HeartbeatCycleNs;
        bool isEligible = request.Last >= Last && !(set.IsArbiter(Self) && seesPrimary && set.PriorityOf(_primary) >= set.PriorityOf(from));
        if (request.IsDryRun)
        {
            Send(from, new VoteReply(IsDryRun: true, request.Term, isEligible && request.Term > _term));
            return;
        }

        SeeTerm(request.Term);
        if (isEligible && request.Term == _term && (_vote.Term < _term || _vote.Candidate == from))
        {
            Sync(_vote = new Vote(_term, from), () => Send(from, new VoteReply(IsDryRun: false, request.Term, IsGranted: true)));
            ResetElectionTimer();
        }
        else
        {
            Send(from, new VoteReply(IsDryRun: false, _term, IsGranted: false));
        }
    }

    /// <summary>M10: a majority in the dry run starts the election, and a majority in that wins it.</summary>
    private void OnVote(int from, VoteReply reply)
    {
        if (!reply.IsGranted)
        {
            SeeTerm(reply.IsDryRun ? 0 : reply.Term);
            return;
        }

        bool isCurrent = reply.IsDryRun ? _role == Role.DryRun && reply.Term == _term + 1 : _role == Role.Candidate && reply.Term == _term;
        if (!isCurrent || !_votes.Add(from) || _votes.Count < set.VotingMajority)
        {
            return;
        }

        if (reply.IsDryRun)
        {
            Campaign(isDryRun: false);
        }
        else
        {
            BeginCatchUp();
        }
    }

    /// <summary>M12. A heartbeat that is under way to a silent member runs out; where there is none, a new one takes the whole timeout.</summary>
    private void BeginCatchUp()
    {
        (_role, _primary) = (Role.CatchingUp, -1);
        _awaitedNs.Clear();
        foreach (int member in set.Members.Where(member => member != Self))
        {
            _awaitedNs[member] = NowNs + Math.Min(HeartbeatTimeoutNs, HeartbeatCycleNs - (UnansweredNs(member) % HeartbeatCycleNs));
        }

        Send(set.Members, Status(isQuestion: true));
        FinishCatchUp();
    }

    /// <summary>M12.</summary>
    private void FinishCatchUp()
    {
        if (_role != Role.CatchingUp)
        {
            return;
        }

        long waitNs = _awaitedNs.Where(member => !_refusing.Contains(member.Key)).Select(member => member.Value - NowNs).DefaultIfEmpty().Max();
        if (waitNs > 0)
        {
            SetTimerNs(CatchUp, waitNs);
            return;
        }

        ChooseSource();
        if (_source >= 0)
        {
            return;
        }

        (_role, _primary) = (Role.Primary, Self);
        _positions.Clear();
        Add([LogRecord.Nothing(_term)]);
        Report();
        Send(set.Members, Status(isQuestion: true));
        FlushIfBehind();
    }

    /// <summary>The last vote, which is also a record of the journal.</summary>
    private sealed record Vote(long Term, int Candidate);
}
