using Veche.Raft;
using Veche.Replica.Forks;

namespace Veche.Replica;

/// <summary>Keeps members of another history away from this log. Raft alone would merge the two, or replace this one by a snapshot.</summary>
internal sealed partial class Replica
{
    /// <summary>The last leader that was let through, and its lineage.</summary>
    private (MemberId Id, Lineage? Lineage) _checkedLeader;
    private bool _isLineageFromLeader;
    private bool _staysSuspended;

    internal Lineage Lineage { get; private set; }

    /// <summary>A leader that is ignored because it lacks what is committed here. None once this member follows another.</summary>
    internal MemberId ForkedLeader { get; private set; }

    /// <summary>It neither leads, follows nor votes.</summary>
    internal bool IsSuspended { get; private set; }

    /// <summary>Every later leader of this history has the log through here. The only voter may have committed more than it knows after a restart.</summary>
    internal long SettledIndex => IsOnlyVoter ? _core.LastPosition.Index : _core.CommitIndex;

    private bool IsOnlyVoter => _core.Configuration is { IsJoint: false, Voters: [var only] } && only == Id;

    private bool Admits(PeerMessage message, ReplicaOutput output) => !IsSuspended && message.Body switch
    {
        AppendRequest append => append.Term < _core.Term || AdmitsLeader(message, append.Term),
        Heartbeat heartbeat => heartbeat.Term < _core.Term || (AdmitsLeader(message, heartbeat.Term) && HasAcknowledgedEntries(heartbeat, output)),
        DurableNotice or FailoverNotice => message.From == _core.Leader && message.From != ForkedLeader,

        // Raft itself refuses a candidate that is behind.
        VoteRequest request => request.Last.CompareTo(_core.LastPosition) < 0 || !IsForked(message.Lineage),
        _ => true,
    };

    /// <summary>A snapshot travels apart from the messages, and may arrive before its sender's lineage.</summary>
    private bool Admits(ReplicaInput.SnapshotReceived snapshot)
    {
        bool needsCheck = snapshot.Term != ReseedTerm && _options.SavedLineage is not null && Lineage.KnowsWriterOf(SettledIndex);
        return !IsSuspended && snapshot.From != ForkedLeader && !IsSecondLeader(snapshot.From, snapshot.Term)
            && (!needsCheck || snapshot.From == _checkedLeader.Id);
    }

    private bool AdmitsLeader(PeerMessage message, long term)
    {
        if (IsSecondLeader(message.From, term))
        {
            ForkedLeader = message.From;
            return false;
        }

        if (_checkedLeader == (message.From, message.Lineage))
        {
            return true;
        }

        if (IsForked(message.Lineage))
        {
            ForkedLeader = message.From;
            return false;
        }

        ForkedLeader = MemberId.None;
        _checkedLeader = (message.From, message.Lineage);
        _isLineageFromLeader = false;
        return true;
    }

    /// <summary>Raft §5.2: one history has one leader a term. A log without an entry of that term, such as a new member's, contradicts neither side.</summary>
    private bool IsSecondLeader(MemberId from, long term) =>
        _options.SavedLineage is not null && term == _core.Term && !_core.Leader.IsNone && _core.Leader != from;

    /// <summary>Raft §5.4: in one history, a leader of this term or a later one has all that is committed.</summary>
    private bool IsForked(Lineage? other) => other is not null && new History(Lineage, SettledIndex).RelationTo(new History(other, SettledIndex)) switch
    {
        HistoryRelation.Same => false,

        // The other lineage may begin later. Nothing has happened in the only voter's history without it, so it asks for proof.
        HistoryRelation.Unknown => IsOnlyVoter && Lineage.KnowsWriterOf(SettledIndex),
        _ => true,
    };

    /// <summary>A heartbeat commits only what this member has acknowledged. A log that ends before that is an older copy, and may have forgotten a vote too.</summary>
    private bool HasAcknowledgedEntries(Heartbeat heartbeat, ReplicaOutput output)
    {
        if (heartbeat.Commit <= _core.CommitIndex)
        {
            return true;
        }

        var acknowledged = new History(_checkedLeader.Lineage ?? Lineage.Empty, heartbeat.Commit);
        if (heartbeat.Commit <= _core.LastPosition.Index && !acknowledged.IsForkOf(new History(Lineage, heartbeat.Commit)))
        {
            return true;
        }

        output.HasLostEntries = true;
        Suspend(new ReplicaInput.Suspend(true) { IsFinal = true }, output);
        return false;
    }

    private void Suspend(ReplicaInput.Suspend suspend, ReplicaOutput output)
    {
        _staysSuspended |= suspend.IsFinal;
        _health.IsSilent = IsSuspended = suspend.IsSuspended || _staysSuspended;
        Advance(IsSuspended ? new RaftInput.StepDown() : RaftInput.Tick.Instance, output);
    }

    /// <summary>Keeps the lineage equal to the log as it will be after this write.</summary>
    private void FollowLineage(LogWrite write, ReplicaOutput output)
    {
        LogPosition last = _core.LastPosition;
        bool mayLearn = !_isLineageFromLeader && write.Entries.Count > 0;
        if (!mayLearn && write is { Reset: null, KeepThrough: null } && last.Term == Lineage.LastTerm)
        {
            return;
        }

        _isLineageFromLeader = true;
        Lineage next = !Leads && _checkedLeader.Lineage is { } leaders && leaders.Has(last) ? leaders.Through(last.Index) : OwnLineageAfter(write);
        if (!next.IsSameAs(Lineage))
        {
            Lineage = next;
            output.Lineage = next;
        }
    }

    private Lineage OwnLineageAfter(LogWrite write)
    {
        Lineage next = write.Reset is { } reset ? Lineage.EndingAt(reset.Position) : Lineage;
        next = next.Through(write.KeepThrough ?? long.MaxValue);
        foreach (Entry entry in write.Entries)
        {
            next = next.Append(entry.Position, Leads ? _options.Raft.Seed | 1 : 0);
        }

        return next;
    }

    private PeerMessage WithLineage(Message message) =>
        PeerMessage.Of(message) with { Lineage = _options.SavedLineage is not null && message is AppendRequest or Heartbeat or VoteRequest ? Lineage : null };
}
