using Veche.Raft;

namespace Veche.Replica;

/// <summary>At a leader, acknowledges entries that reach their rules. At a follower, reports the applied index that the leader needs for that.</summary>
internal sealed class Acknowledger
{
    private readonly RaftCore _core;
    private readonly StateProgress _state;
    private readonly RollbackTracker _rollbacks;
    private readonly ProgressPoll _poll;
    private readonly PendingAcknowledgements _pending;
    private readonly List<PendingAcknowledgement> _reached = [];
    private readonly SortedDictionary<MemberId, long> _appliedAt = [];
    private readonly Func<AckRule, long> _reachedIndex;
    private readonly Func<MemberId, long> _receivedAt;
    private readonly Func<MemberId, long> _durableAt;
    private readonly Func<MemberId, long> _appliedBy;

    /// <summary>Who asked how far this member applies, in which term, and through where.</summary>
    private (MemberId Leader, long Term, long Through) _appliedAsked;

    public Acknowledger(RaftCore core, StateProgress state, RollbackTracker rollbacks, ProgressPoll poll, int maxPending)
    {
        _core = core;
        _state = state;
        _rollbacks = rollbacks;
        _poll = poll;
        _pending = new PendingAcknowledgements(maxPending);
        _reachedIndex = ReachedIndex;
        _receivedAt = core.ReceivedAt;
        _durableAt = core.DurableAt;
        _appliedBy = member => member == Id ? state.Applied.Index : _appliedAt.GetValueOrDefault(member);
    }

    /// <summary>The reports that the batch being proposed needs. Its appends leave before its entries are tracked.</summary>
    public AppendReports BatchReports { get; set; }

    /// <summary>The reports that appends should ask for now.</summary>
    public AppendReports ReportsWanted => BatchReports | (_pending.Count > 0 ? _pending.Wanted : AppendReports.None);

    private MemberId Id => _core.Id;

    private long ReachedIndex(AckRule rule)
    {
        long reached = rule.ReachedIndex(
            _core.Configuration,
            Id,
            rule.Stage switch
            {
                AckStage.Received => _receivedAt,
                AckStage.Durable => _durableAt,
                _ => _appliedBy,
            });

        // A quorum's disks mean a commit. When a configuration has just been left, a quorum of the next may have more than the protocol has looked at yet.
        return rule is { Stage: AckStage.Durable, By: AckBy.Majority or AckBy.All } ? Math.Min(reached, _core.CommitIndex) : reached;
    }

    /// <summary>A command has been appended at this index.</summary>
    public void Track(WaitingCommand waiting, long index)
    {
        if (waiting.Submission.Rule is { } rule)
        {
            _pending.Add(rule, new PendingAcknowledgement(index, waiting.Origin, waiting.Submission.Sequence));
        }
    }

    public void Acknowledge(ReplicaOutput output)
    {
        _rollbacks.ForgetCommitted();
        if (_pending.Count == 0)
        {
            return;
        }

        _pending.TakeReached(_reachedIndex, _reached);
        if (_reached.Count == 0)
        {
            return;
        }

        SortedDictionary<MemberId, List<(long, long)>>? others = null;
        foreach (PendingAcknowledgement reached in _reached)
        {
            _rollbacks.NoteAcknowledged(reached.Index);
            if (reached.Origin == Id)
            {
                Report(new AcknowledgedSubmission(reached.Sequence, new LogPosition(reached.Index, _core.Term)), output);
                continue;
            }

            others ??= [];
            if (!others.TryGetValue(reached.Origin, out List<(long, long)>? theirs))
            {
                others.Add(reached.Origin, theirs = []);
            }

            theirs.Add((reached.Sequence, reached.Index));
        }

        _reached.Clear();
        foreach ((MemberId origin, List<(long, long)> commands) in others ?? [])
        {
            output.Sends.Add(PeerMessage.Of(Id, origin, new AcknowledgedCommands(_core.Term, commands)));
        }
    }

    public void OnAcknowledged(AcknowledgedCommands acknowledged, ReplicaOutput output)
    {
        foreach ((long sequence, long index) in acknowledged.Commands)
        {
            Report(new AcknowledgedSubmission(sequence, new LogPosition(index, acknowledged.Term)), output);
        }
    }

    private void Report(AcknowledgedSubmission acknowledged, ReplicaOutput output)
    {
        _poll.Acknowledged(acknowledged);
        output.Acknowledged.Add(acknowledged);
    }

    /// <summary>A leader wants to hear when its entries are applied here.</summary>
    public void NoteAppliedAsked(AppendRequest append, ReplicaOutput output)
    {
        if ((append.Reports & AppendReports.Applied) == 0 || append.Term != _core.Term || append.From != _core.Leader)
        {
            return;
        }

        long through = append.Term == _appliedAsked.Term ? Math.Max(_appliedAsked.Through, append.LastIndex) : append.LastIndex;
        _appliedAsked = (append.From, append.Term, through);
        if (_state.Applied.Index >= append.LastIndex)
        {
            TellApplied(output);
        }
    }

    /// <summary>To be called when more has been applied.</summary>
    public void TellAppliedIfAsked(long appliedBefore, ReplicaOutput output)
    {
        if (_appliedAsked.Through > appliedBefore && _appliedAsked.Term == _core.Term && _appliedAsked.Leader == _core.Leader)
        {
            TellApplied(output);
        }
    }

    private void TellApplied(ReplicaOutput output) =>
        output.Sends.Add(PeerMessage.Of(Id, _appliedAsked.Leader, new AppliedThrough(_core.Term, _state.Applied.Index)));

    public void OnAppliedThrough(MemberId from, AppliedThrough applied)
    {
        if (_core.Role == Role.Leader && applied.Term == _core.Term)
        {
            _appliedAt[from] = Math.Max(_appliedAt.GetValueOrDefault(from), applied.Index);
        }
    }

    public void EndLeadership()
    {
        _pending.Clear();
        _appliedAt.Clear();
    }
}
