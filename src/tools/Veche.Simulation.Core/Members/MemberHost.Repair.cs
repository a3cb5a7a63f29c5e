using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Tracing;

namespace Veche.Simulation.Members;

/// <summary>Judges a member that repairs a damaged log from the others.</summary>
internal sealed partial class MemberHost
{
    /// <summary>What its logs held that were damaged, until it holds everything again that it may have promised.</summary>
    private readonly List<DurableLog> _lost = [];

    /// <summary>The last term in which it may have promised what it lost, as the world knows it.</summary>
    private long _lostThroughTerm;

    /// <summary>What the disk said of repairs when the log was last opened.</summary>
    private (RepairPhase Phase, long LostThroughTerm) _repair;

    /// <summary>True when it durably holds an entry, or held it before its disk was lost or its log damaged: it may have said so.</summary>
    public bool Holds(long index, long term) => Durable.Holds(index, term) || (_lost.Count > 0 && HeldBefore(index, term));

    private bool HeldBefore(long index, long term) => _lost.Exists(lost => lost.Holds(index, term));

    private void Repair(string finding)
    {
        CloseParts();
        State = MemberState.Down;
        _world.Note(Number, $"begins to repair its log: {finding}", TraceKind.Note, TraceRole.Down);
        (RepairPhase, long) before = LogRepair.Read(LogDisk);
        if (Survives("log repairs", Application.Repair, crashShare: 0.3))
        {
            Start();
        }
        else if (LogRepair.Read(LogDisk) is { Phase: not RepairPhase.Begun } after)
        {
            _world.Count(after == before ? "log repairs interrupted before their first step" : "log repairs interrupted after their last step");
        }
    }

    /// <summary>A log that was begun anew holds nothing, in a term after every one in which anything may have been promised.</summary>
    private void CheckNew(RaftStart start)
    {
        // What was not durable was never said.
        _lostThroughTerm = Math.Max(_lostThroughTerm, Durable.HardState.Term);
        _lost.Add(LogThread.GiveUp());
        _world.Count("log repairs");
        Cluster.Atlas.Recovers(Number);
        Application.LoseState();
        if (start.Entries.Count > 0 || start.HardState.Term <= _lostThroughTerm)
        {
            throw new ViolationException(
                "a log that was damaged does not begin anew",
                $"{Id} begins with {start.Entries.Count} entries in {start.HardState}, and may have made promises through term {_lostThroughTerm}");
        }
    }

    /// <summary>Until its log holds an entry of a term after all of its promises, it may lack what was committed because it once held it.</summary>
    private void KeepsOutOfElections(PeerMessage message)
    {
        if (_lost.Count > 0 && message.Body is VoteReply { Granted: true } or VoteRequest && Durable.TermAt(Durable.LastIndex) <= _lostThroughTerm)
        {
            throw new ViolationException(
                "a member took part in an election that may lack what it had acknowledged",
                $"{Id} sends {message.Body}; its log goes to {Durable.LastIndex}, and it has lost what it promised through term {_lostThroughTerm}");
        }
    }

    /// <summary>The replica says that it holds everything again.</summary>
    private void EndRepair()
    {
        if (Durable.TermAt(Durable.LastIndex) <= _lostThroughTerm)
        {
            throw new ViolationException(
                "a log is called whole that may lack what was acknowledged",
                $"{Id}: its log goes to {Durable.LastIndex} of term {Durable.TermAt(Durable.LastIndex)}, and it has lost what it promised through term {_lostThroughTerm}");
        }

        _world.Count("logs repaired");
        _world.Note(Number, "holds again whatever it may have promised");
        LogRepair.End(LogDisk);
        _lost.Clear();
        Cluster.Atlas.Recovered(Number);
    }
}
