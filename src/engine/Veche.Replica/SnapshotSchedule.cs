using Veche.Raft;

namespace Veche.Replica;

/// <summary>Decides when the state is saved, and how much of the log is dropped afterwards.</summary>
internal sealed class SnapshotSchedule(ReplicaOptions options, RaftCore core, StateProgress state)
{
    /// <summary>A snapshot below this size costs too little to be put off.</summary>
    private const long LargeSnapshotBytes = 16 << 20;

    private long _lastSnapshotBytes;
    private long _savedIndex = options.SavedIndex ?? state.Applied.Index;
    private long _saveRequestedAt;
    private bool _isSaveWanted;
    private long _dropThrough;

    /// <summary>Applied index at the last check that found too little to save. There is no new check until it advances.</summary>
    private long _tooLittleAt = -1;

    /// <summary>Set at the start too: a member that restarts before each save is due would otherwise never trim its log.</summary>
    private bool _compactDue = state.Applied.Index >= core.FirstIndex && core.BytesBetween(core.FirstIndex - 1, state.Applied.Index) >= options.SnapshotBytes;

    /// <summary>With <see cref="ReplicaOptions.LogIsRead"/>, later entries stay in the log.</summary>
    private long _takenThrough;
    private bool _waitsForReader;

    /// <summary>The index of each snapshot that is being sent, by receiver.</summary>
    public SortedDictionary<MemberId, long> InFlight { get; } = [];

    public void RequestSave(long dropThrough) => (_isSaveWanted, _tooLittleAt, _dropThrough) = (true, -1, Math.Max(_dropThrough, dropThrough));

    public void OnInstalled(long index)
    {
        _savedIndex = index;
        _saveRequestedAt = Math.Min(_saveRequestedAt, index);
        _tooLittleAt = -1;
    }

    public void SaveIfDue(ReplicaOutput output)
    {
        if (state.Applied.Index == _tooLittleAt || state.IsSaving || state.IsBeingReplaced)
        {
            return;
        }

        if (!_isSaveWanted && !IsSaveDue())
        {
            _tooLittleAt = state.Applied.Index;
            return;
        }

        state.BeginSaving();
        _isSaveWanted = false;
        _saveRequestedAt = state.Applied.Index;
        output.SaveState = true;
    }

    private bool IsSaveDue()
    {
        long saved = Math.Max(_savedIndex, _saveRequestedAt);
        long entries = state.Applied.Index - saved;
        long bytes = entries > 0 ? core.BytesBetween(saved, state.Applied.Index) : 0;

        // Thesis §5.1.2: a large state is written again only when the log has grown by its size, which bounds the write amplification.
        bool isWorthIt = _lastSnapshotBytes < LargeSnapshotBytes || bytes >= _lastSnapshotBytes;
        return isWorthIt && (entries >= options.SnapshotEntries || (entries > 0 && bytes >= options.SnapshotBytes));
    }

    public void OnStateSaved(ReplicaInput.StateSaved saved)
    {
        if (state.EndSaving())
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
        long low = core.FirstIndex - 1;
        if (low >= saved || core.BytesBetween(low, saved) <= bytes)
        {
            return low;
        }

        long high = saved;
        while (high - low > 1)
        {
            long middle = low + ((high - low) / 2);
            (low, high) = core.BytesBetween(middle, saved) <= bytes ? (low, middle) : (middle, high);
        }

        return high;
    }

    public void OnLogTaken(long throughIndex)
    {
        _takenThrough = Math.Max(_takenThrough, throughIndex);
        _compactDue |= _waitsForReader;
    }

    /// <summary>The point through which the log is to be dropped now; null for none.</summary>
    public SnapshotPoint? TakeCompaction()
    {
        if (!_compactDue || state.IsBeingReplaced)
        {
            return null;
        }

        _compactDue = false;
        long saved = Math.Min(_savedIndex, state.Applied.Index);
        long through = Math.Max(saved - options.TrailingEntries, FirstWithin(options.TrailingBytes, saved));
        through = Math.Max(through, Math.Min(saved, _dropThrough));
        foreach ((_, long index) in InFlight)
        {
            // A follower that is being sent a snapshot needs the entries after it next; dropping them now would start it all over.
            through = Math.Min(through, index);
        }

        _waitsForReader = options.LogIsRead && _takenThrough < through;
        if (_waitsForReader)
        {
            through = _takenThrough;
        }

        return through < core.FirstIndex ? null : new SnapshotPoint(new LogPosition(through, core.TermAt(through)), core.ConfigurationAt(through));
    }
}
