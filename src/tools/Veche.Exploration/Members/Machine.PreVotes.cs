using Veche.Raft;

namespace Veche.Exploration.Members;

/// <summary>Without <see cref="Scenario.TriesPreVotes"/>, plays what leads up to an election in the one way that lets most elections happen.</summary>
internal sealed partial class Machine
{
    private void Deliver(Message message)
    {
        if (!_scenario.TriesPreVotes && message is VoteRequest { LeaderTransfer: false } && message.Term > Core.Term
            && !Core.Configuration.HasCommitQuorum(member => member == Core.Id))
        {
            // A leader steps down at its second check without an answer.
            for (int check = 0; check < 2 && Core.Role == Role.Leader; check++)
            {
                _nowNs += ElectionTimeoutNs;
                Step(new RaftInput.Tick());
            }

            Sent.Clear();
        }

        Step(new RaftInput.Received(message));
        if (!_scenario.TriesPreVotes && Core is { Role: Role.Follower, Leader.IsNone: false } && Core.FailoverTerm < Core.Term)
        {
            Step(new RaftInput.Received(new FailoverNotice(Core.Leader, Core.Id, Core.Term, ReadsByLease: false)));
        }
    }

    /// <summary>Ends each move.</summary>
    private void SkipPreVote(bool hasLed)
    {
        if (_scenario.TriesPreVotes)
        {
            return;
        }

        foreach (VoteRequest asked in Sent.OfType<VoteRequest>().Where(static request => request.PreVote).ToList())
        {
            Step(new RaftInput.Received(new VoteReply(asked.To, Core.Id, asked.Term, Granted: true, PreVote: true)));
        }

        PersistUnlessSlow();
        if (Core.Role != Role.Leader)
        {
            Wait();
        }

        // The heartbeats that follow an election are lost. Those of reads are not.
        Sent.RemoveAll(message => message is VoteRequest { PreVote: true } or FailoverNotice || (message is Heartbeat && !hasLed));
    }

    /// <summary>An election timeout passes. Time is handed in with an input, and a message to no member does nothing else.</summary>
    private void Wait()
    {
        _nowNs += ElectionTimeoutNs;
        Step(new RaftInput.Received(new TimeoutNow(MemberId.None, MemberId.None, 0)));
    }
}
