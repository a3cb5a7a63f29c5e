using Veche.Raft;

namespace Veche.Replica;

/// <summary>Asks a member for a <see cref="ProgressReply"/>.</summary>
internal sealed record ProgressRequest;

/// <summary>Both indexes are committed, so they name the same entries under any leader.</summary>
internal sealed record ProgressReply(long Term, long DurableIndex, long AppliedIndex);

/// <summary>
/// Checks the rules of this member's committed commands by asking the other members. A leader's acknowledgement is faster, but it can be lost, and the next
/// leader knows nothing of the rule.
/// </summary>
internal sealed class ProgressPoll(RaftCore core, StateProgress state, long intervalNs)
{
    private readonly Dictionary<long, Awaited> _awaited = [];
    private readonly Dictionary<MemberId, ProgressReply> _replies = [];
    private long _dueNs;

    public long DeadlineNs => _awaited.Count > 0 ? _dueNs : long.MaxValue;

    public ProgressReply Own => new(core.Term, Math.Min(core.CommitIndex, core.PersistedIndex), state.Applied.Index);

    public void Dispatched(in Submission submission, long nowNs)
    {
        if (submission.Rule is { } rule)
        {
            _dueNs = _awaited.Count > 0 ? _dueNs : nowNs + intervalNs;
            _awaited[submission.Sequence] = new Awaited(rule, submission.DeadlineNs, core.Term, Committed: null);
        }
    }

    /// <summary>An acknowledgement from an earlier term is of a copy that was lost.</summary>
    public void Acknowledged(AcknowledgedSubmission acknowledged)
    {
        if (_awaited.TryGetValue(acknowledged.Sequence, out Awaited awaited) && acknowledged.Position.Term >= awaited.Term)
        {
            _awaited.Remove(acknowledged.Sequence);
        }
    }

    /// <summary>Takes the entries that are applied next.</summary>
    public void Committed(List<Entry> entries)
    {
        for (int i = 0; i < entries.Count && _awaited.Count > 0; i++)
        {
            if (entries[i].Kind == EntryKind.Command && CommandHeader.TryRead(entries[i].Data, out MemberId origin, out long sequence, out _)
                && origin == core.Id && _awaited.TryGetValue(sequence, out Awaited awaited))
            {
                _awaited[sequence] = awaited with { Committed = entries[i].Position };
            }
        }
    }

    public void AskAtOnce() => _dueNs = 0;

    public void AskIfDue(long nowNs, ReplicaOutput output)
    {
        if (nowNs < DeadlineNs)
        {
            return;
        }

        _dueNs = nowNs + intervalNs;
        if (Check(nowNs, output))
        {
            output.Sends.AddRange(core.Configuration.AllMembers
                .Where(member => member != core.Id && !core.Configuration.IsWitness(member))
                .Select(member => PeerMessage.Of(core.Id, member, new ProgressRequest())));
        }
    }

    public void OnReply(MemberId from, ProgressReply reply, long nowNs, ReplicaOutput output)
    {
        // A member in another term may have been forced into a history of its own.
        if (reply.Term == core.Term)
        {
            _replies[from] = reply;
            Check(nowNs, output);
        }
    }

    /// <summary>Acknowledges the commands whose rules hold, and forgets expired ones. True when a committed one is left.</summary>
    private bool Check(long nowNs, ReplicaOutput output)
    {
        _replies[core.Id] = Own;
        Dictionary<AckRule, long> reachedByRule = [];
        bool isAnyLeft = false;
        foreach ((long sequence, Awaited awaited) in _awaited)
        {
            if (awaited.DeadlineNs <= nowNs)
            {
                _awaited.Remove(sequence);
            }
            else if (awaited.Committed is { } position)
            {
                long reached = reachedByRule.TryGetValue(awaited.Rule, out long known) ? known : reachedByRule[awaited.Rule] = ReachedIndex(awaited.Rule);
                isAnyLeft |= position.Index > reached;
                if (position.Index <= reached)
                {
                    _awaited.Remove(sequence);
                    output.Acknowledged.Add(new AcknowledgedSubmission(sequence, position));
                }
            }
        }

        if (!isAnyLeft)
        {
            _replies.Clear();
        }

        return isAnyLeft;
    }

    private long ReachedIndex(AckRule rule) => rule.ReachedIndex(core.Configuration, core.Leader, member =>
        _replies.GetValueOrDefault(member) is not { } reply ? 0 : rule.Stage == AckStage.Applied ? reply.AppliedIndex : reply.DurableIndex);

    private readonly record struct Awaited(AckRule Rule, long DeadlineNs, long Term, LogPosition? Committed);
}
