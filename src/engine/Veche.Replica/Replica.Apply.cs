using Veche.Raft;
using Veche.Replica.Integrity;

namespace Veche.Replica;

/// <summary>Committed entries to the state machine, one batch at a time, so that each batch is as large as what gathered during the last.</summary>
internal sealed partial class Replica
{
    /// <summary>The batch that is applied. There is one at a time, so all of them are in the same list.</summary>
    private readonly List<Entry> _toApply = [];
    private long _applyingSinceNs;
    private bool _isApplyStalled;
    private bool _isCapturing;

    private void ApplyMore(ReplicaOutput output)
    {
        if (_state.IsApplying || _state.IsBeingReplaced)
        {
            return;
        }

        // Only what is durable here too: after a crash the state machine must never be ahead of its own log.
        long limit = Math.Min(_core.CommitIndex, _core.PersistedIndex);
        long first = _state.Applied.Index + 1;
        if (limit < first)
        {
            return;
        }

        _applyingSinceNs = _nowNs;
        if (first < _cache.FirstIndex)
        {
            var read = new LogRead(
                first, Math.Min(Math.Min(limit, _cache.FirstIndex - 1), first + _options.MaxEntriesPerApply - 1), _options.MaxBytesPerApply, MemberId.None);
            _state.BeginApplying(read);
            output.LogReads.Add(read);
            return;
        }

        _state.BeginApplying();
        long bytes = 0;
        _toApply.Clear();
        for (long index = first; index <= limit && _toApply.Count < _options.MaxEntriesPerApply; index++)
        {
            Entry entry = _cache[index];
            bytes += entry.SizeBytes;
            if (_toApply.Count > 0 && bytes > _options.MaxBytesPerApply)
            {
                break;
            }

            _toApply.Add(entry);
            if (StateHasher.IsCheck(entry))
            {
                // All members hash their states at exactly this index.
                break;
            }
        }

        HandToStateMachine(_toApply, output);
    }

    private void HandToStateMachine(List<Entry> entries, ReplicaOutput output)
    {
        output.Apply = entries;
        _forwarder.InFlight?.Committed(entries, output.Lost);
        _poll.Committed(entries);
    }

    /// <summary>Tells the protocol when a batch takes longer than a member may be ill; it is small enough to be done in a fraction of that.</summary>
    private void ReportApplyStall(ReplicaOutput output)
    {
        bool isStalled = _state.IsApplying && !_isCapturing && _options.Raft.StallBoundMs is { } boundMs && _nowNs - _applyingSinceNs > boundMs * 1_000_000L;
        if (isStalled != _isApplyStalled)
        {
            _isApplyStalled = isStalled;
            Advance(new RaftInput.ApplyStalled(isStalled), output);
        }
    }

    private void OnApplyRead(ReplicaInput.LogReadDone done, ReplicaOutput output)
    {
        if (!_state.EndReading(done.Request))
        {
            return;
        }

        if (done.Entries.Count == 0)
        {
            throw new InvalidOperationException($"The log no longer has entry {done.Request.FirstIndex}, which the state machine needs next.");
        }

        HandToStateMachine([.. done.Entries], output);
    }

    private void OnApplied(LogPosition through, ReplicaOutput output)
    {
        long before = _state.Applied.Index;
        _state.EndApplying(through);
        _toApply.Clear();
        TrimCache();
        _acknowledger.TellAppliedIfAsked(before, output);
    }

    private void OnInstalled(SnapshotPoint point, ReplicaOutput output)
    {
        _forwarder.InFlight?.Skipped(point.Position.Term, output.Lost);
        _forwarder.DoubtInFlight(_nowNs);
        _state.EndInstall(point);
        _snapshots.OnInstalled(point.Position.Index);
    }
}
