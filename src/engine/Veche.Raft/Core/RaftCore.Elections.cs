namespace Veche.Raft;

/// <summary>Who leads (Raft §5.2, §5.4.1; thesis §9.6 for the question before).</summary>
internal sealed partial class RaftCore
{
    private void OnElectionTimeout()
    {
        if (SitsOut() || YieldsFirstElection)
        {
            SeeThatNobodyLeads();
        }
        else if (MayCampaign || !_own.WaitsForUs.IsNone)
        {
            BeginElection();
        }
        else if (AsksWhoIsThere())
        {
            AskBeforehand();
        }
        else
        {
            SeeThatNobodyLeads();
        }
    }

    /// <summary>This member may not be elected, so it does not campaign. It only reports that the leader has gone silent.</summary>
    private void SeeThatNobodyLeads()
    {
        BecomeFollower(Term, MemberId.None);
        ((FollowerState)_state).ElectionDeadlineNs = NextElectionDeadline();
    }

    /// <summary>
    /// thesis §4.2.2: a voter that an uncommitted configuration removes, or forbids to lead, may still be the only one whose log can be elected,
    /// so it goes on campaigning until that is committed. What was in force before it is committed, for nobody changes it earlier; after a restart the commit
    /// index does not say so, and may be from a time when this member did not vote yet.
    /// </summary>
    private bool MayCampaign =>
        !IsRecovering && (MayLead(Configuration) || (ConfigurationIndex > CommitIndex && MayLead(_trail.ConfigurationAt(ConfigurationIndex - 1))));

    private void BeginElection()
    {
        if (FollowsFailoverLeader)
        {
            _own.LostLeader = Leader;
            AskInOrder(OrderedRoundDeadline());
        }
        else if (_options.PreVote)
        {
            AskBeforehand();
        }
        else
        {
            Campaign(leaderTransfer: false);
        }
    }

    /// <summary>thesis §9.6: a member that cannot win must not raise the term, or it would depose a leader that the others still hear.</summary>
    private void AskBeforehand() => AskBeforehand(new CandidateState(Role.PreCandidate, NextElectionDeadline()));

    private void AskBeforehand(CandidateState candidate)
    {
        Enter(candidate);
        candidate.Granted.Add(Id);
        foreach (MemberId member in Configuration.AllMembers)
        {
            if (member != Id && Configuration.IsVoter(member))
            {
                Send(new VoteRequest(Id, member, Term + 1, LastPosition, PreVote: true, LeaderTransfer: false));
            }
        }

        JudgeElection(candidate);
    }

    // Raft §5.2: a new term, a vote for itself, and the question to everybody else, which must not leave before the vote is durable.
    private void Campaign(bool leaderTransfer)
    {
        var candidate = new CandidateState(Role.Candidate, NextElectionDeadline());
        Enter(candidate);
        SetHardState(Term + 1, Id);
        foreach (MemberId member in Configuration.AllMembers)
        {
            if (member != Id && Configuration.IsVoter(member))
            {
                SendAfterWrite(new VoteRequest(Id, member, Term, LastPosition, PreVote: false, leaderTransfer));
            }
        }
    }

    private void OnVoteRequest(VoteRequest request)
    {
        NoteLog(request.From, request.Last);
        if (!request.LeaderTransfer && OwesLease)
        {
            // Word of this very term, from somebody who was asked before, does not end what was promised to the leader of an earlier one.
            return;
        }

        if (request.PreVote && IsInOrderedRound && Precedes(request))
        {
            return;
        }

        // Raft §5.2: one vote a term, first come first served. A pre-vote is only about a later term and promises nothing.
        bool free = request.PreVote
            ? request.Term > Term || (_own.Vote.IsNone && Leader.IsNone) || _own.Vote == request.From
            : _own.Vote == request.From || (_own.Vote.IsNone && Leader.IsNone);

        // Raft §5.4.1: only a log that is at least as up to date can hold everything that is committed.
        bool granted = free && !IsRecovering && request.Last.CompareTo(LastPosition) >= 0 && MaySupport(request.Last);
        if (free && !granted)
        {
            NoteWhoIsBehind(request.From);
        }

        if (request.PreVote)
        {
            Send(new VoteReply(Id, request.From, granted ? request.Term : Term, granted, PreVote: true));
            if (granted && request.Term > Term)
            {
                GiveWay();
            }
        }
        else if (granted)
        {
            SetHardState(Term, request.From);
            if (_state is not FollowerState)
            {
                // It was only asking whether it could win this very term.
                BecomeFollower(Term, MemberId.None);
            }

            ((FollowerState)_state).ElectionDeadlineNs = NextElectionDeadline();
            SendAfterWrite(new VoteReply(Id, request.From, Term, Granted: true, PreVote: false));
        }
        else
        {
            Send(new VoteReply(Id, request.From, Term, Granted: false, PreVote: false));
        }
    }

    private void OnVoteReply(VoteReply reply)
    {
        if (_state is not CandidateState candidate || (candidate.Role == Role.PreCandidate) != reply.PreVote)
        {
            return;
        }

        if (reply.PreVote && reply.Granted && reply.Term != Term + 1)
        {
            // About a campaign that was thought of in an earlier term.
            return;
        }

        // The lost leader is back, so its vote is worth waiting for. A refusal needs no sync, and would always come before it.
        _own.LostLeader = reply.From == _own.LostLeader ? MemberId.None : _own.LostLeader;
        _own.CouldFoundSinceNs = reply.Granted ? _own.CouldFoundSinceNs : null;
        (reply.Granted ? candidate.Granted : candidate.Denied).Add(reply.From);
        if (reply is { Granted: true, PreVote: true })
        {
            NoteLog(reply.From, LastPosition);
            NoteWhoIsThere(reply.From);
        }

        JudgeElection(candidate);
    }

    private void JudgeElection(CandidateState candidate)
    {
        if (Configuration.HasElectionQuorum(candidate.Granted.Contains))
        {
            if (candidate.Role == Role.Candidate)
            {
                BecomeLeader();
            }
            else if ((MayCampaign || !_own.WaitsForUs.IsNone) && MayFound(candidate) && MaySupport(LastPosition))
            {
                Campaign(leaderTransfer: false);
            }
        }
        else if (Configuration.IsLost(candidate.Denied.Contains))
        {
            BecomeFollower(Term, MemberId.None);
            ((FollowerState)_state).ElectionDeadlineNs = NextElectionDeadline();
        }
        else if (IsSplit(candidate))
        {
            AskInOrder(OrderedRoundDeadline());
        }
    }

    private void OnTimeoutNow()
    {
        if (Role != Role.Leader && MayCampaign && !IsIll)
        {
            // thesis §3.10: the leader itself wants it, so there is nothing to ask beforehand.
            Campaign(leaderTransfer: true);
        }
    }

    private void BecomeFollower(long term, MemberId leader)
    {
        long deadlineNs = _state is FollowerState follower ? follower.ElectionDeadlineNs : NextElectionDeadline();
        if (term > Term)
        {
            // Raft §5.2: the vote is forgotten only with its term.
            SetHardState(term, MemberId.None);
        }

        Enter(new FollowerState(leader, deadlineNs));
    }

    /// <summary>Word from the leader of this term.</summary>
    private void HearLeader(MemberId leader)
    {
        if (_state is not FollowerState { Leader: var known } || known != leader)
        {
            if (_state is FollowerState { Leader.IsNone: false })
            {
                throw new InvariantBrokenException($"Members {Leader} and {leader} both lead term {Term} (Raft §5.2, election safety).");
            }

            BecomeFollower(Term, leader);
        }

        _own.HeardLeaderNs = _own.NowNs;
        _own.WaitsForUs = MemberId.None;
        _own.TimeoutsSatOut = 0;
        _own.TimeoutsUnled = 0;
        _own.VotedNs = null;
        _own.LostLeader = MemberId.None;
        PromiseLease(PeerTimeouts.LongestMs);
        ((FollowerState)_state).ElectionDeadlineNs = SilentLeaderDeadline();
    }

    private void BecomeLeader()
    {
        var leader = new LeaderState(Id, LastPosition.Index + 1)
        {
            HeartbeatDeadlineNs = _own.NowNs + HeartbeatIntervalNs,
            QuorumCheckDeadlineNs = _own.NowNs + Math.Max(ElectionTimeoutNs, Comparison.ElectionNs),

            // Until the followers have answered a heartbeat, it cannot know that they are no better.
            NextReliefNs = Comparison is { Slower: Ailments.None, BetterConnected.IsNone: true } ? 0 : _own.NowNs + (ElectionTimeoutNs / 2),
        };
        Enter(leader);

        // Where it is ill, it leads for want of others. When it leads no more, they have what it sent them and come first again.
        _own.TimeoutsSatOut = 0;
        TrackFollowers(leader, leader.TermStartIndex);

        // Raft §8: an empty entry of its own term, because only that lets it commit what its predecessors left.
        AppendToLog(Term, EntryKind.NoOp, ReadOnlyMemory<byte>.Empty, null);
        Replicate(leader);
        EndFailover(leader);
        BringUpToDate(leader);
    }

    /// <summary>Changes role. What was asked of the old one gets its answer: nobody will come back to it.</summary>
    private void Enter(RoleState next)
    {
        RoleState old = _state;
        _state = next;
        switch (old)
        {
            case FollowerState follower:
                foreach (long readId in follower.ReadsAtLeader)
                {
                    _out.Reads.Add(new ReadOutcome(readId, 0, Refusal.LeaderChanged));
                }

                break;
            case LeaderState leader:
                while (leader.Reads.TryTakeAny(out ReadQueue.WaitingRead read))
                {
                    RefuseRead(read.From, read.ReadId, Refusal.LeaderChanged);
                }

                break;
        }
    }
}
