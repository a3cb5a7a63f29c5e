using Veche.Raft;

namespace Veche.Replica;

/// <summary>When the state is saved, and how much of the log may go after that.</summary>
public sealed partial class Replica
{
    /// <summary>A snapshot below this size costs too little to be put off.</summary>
    private const long LargeSnapshotBytes = 16 << 20;

    private readonly SortedDictionary<MemberId, long> _snapshotsInFlight = [];
    private long _lastSnapshotBytes;
    private long _savedIndex;
    private long _saveRequestedAt;
    private bool _isSaveWanted;

    /// <summary>Applied index at the last check that found too little to save. There is no new check until it advances.</summary>
    private long _tooLittleAt = -1;

    private void SaveAndCompact(ReplicaOutput output)
    {
        if (_state.Applied.Index == _tooLittleAt || _state.IsSaving || _state.IsBeingReplaced)
        {
            return;
        }

        if (!_isSaveWanted && !IsSaveDue())
        {
            _tooLittleAt = _state.Applied.Index;
            return;
        }

        _state.BeginSaving();
        _isSaveWanted = false;
        _saveRequestedAt = _state.Applied.Index;
        output.SaveState = true;
    }

    private bool IsSaveDue()
    {
        long saved = Math.Max(_savedIndex, _saveRequestedAt);
        long entries = _state.Applied.Index - saved;
        long bytes = entries > 0 ? _core.BytesBetween(saved, _state.Applied.Index) : 0;

        // Thesis §5.1.2: a large state is written again only when the log has grown by its size, which bounds the write amplification.
        bool isWorthIt = _lastSnapshotBytes < LargeSnapshotBytes || bytes >= _lastSnapshotBytes;
        return isWorthIt && (entries >= _options.SnapshotEntries || (entries > 0 && bytes >= _options.SnapshotBytes));
    }

    private void OnStateSaved(ReplicaInput.StateSaved saved)
    {
        if (_state.EndSaving())
        {
            _savedIndex = Math.Max(_savedIndex, saved.DurableIndex);
            _compactDue = saved.DurableIndex > 0;
            _lastSnapshotBytes = saved.SnapshotBytes;
        }
    }

    /// <summary>
    /// The first index after which there are no more than so many bytes of entries up to another one; right before the log when all of it fits.
    /// </summary>
    private long FirstWithin(long bytes, long saved)
    {
        long low = _core.FirstIndex - 1;
        if (low >= saved || _core.BytesBetween(low, saved) <= bytes)
        {
            return low;
        }

        long high = saved;
        while (high - low > 1)
        {
            long middle = low + ((high - low) / 2);
            (low, high) = _core.BytesBetween(middle, saved) <= bytes ? (low, middle) : (middle, high);
        }

        return high;
    }

    private bool _compactDue;

    /// <summary>What is read by somebody outside stays in the log until they have it.</summary>
    private long _takenThrough;
    private bool _waitsForReader;

    private void OnLogTaken(long throughIndex)
    {
        _takenThrough = Math.Max(_takenThrough, throughIndex);
        _compactDue |= _waitsForReader;
    }

    private void CompactIfDue(ReplicaOutput output)
    {
        if (!_compactDue || _state.IsBeingReplaced)
        {
            return;
        }

        _compactDue = false;
        long saved = Math.Min(_savedIndex, _state.Applied.Index);
        long through = Math.Max(saved - _options.TrailingEntries, FirstWithin(_options.TrailingBytes, saved));
        foreach ((_, long index) in _snapshotsInFlight)
        {
            // A follower that is being sent a snapshot needs the entries after it next; dropping them now would start it all over.
            through = Math.Min(through, index);
        }

        _waitsForReader = _options.LogIsRead && _takenThrough < through;
        if (_waitsForReader)
        {
            through = _takenThrough;
        }

        if (through < _core.FirstIndex)
        {
            return;
        }

        var point = new SnapshotPoint(new LogPosition(through, _core.TermAt(through)), _core.ConfigurationAt(through));
        Advance(new RaftInput.Compacted(point.Position), output);
        output.Compact = point;
    }
}
