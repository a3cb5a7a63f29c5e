using Veche.Raft;

namespace Veche.Replica;

/// <summary>What a <see cref="SpaceDriver"/> has its owner do.</summary>
internal enum SpaceEffect
{
    None,

    /// <summary>Let the log try again what waits.</summary>
    Resume,

    /// <summary>Hand leadership over, then call <see cref="SpaceDriver.HandOverEnded"/>.</summary>
    HandOver,
}

/// <summary>
/// Decides about a disk that fills up. First commands are refused, while there is space for what keeps a cluster alive; later a follower writes none, and a
/// leader hands over. Commands that free space are exempt from both, since the log's segments are allocated ahead. What is not written is not acknowledged, so
/// nothing is lost. Not thread-safe.
/// </summary>
internal sealed class SpaceDriver(long minFreeBytes, Func<ReadOnlyMemory<byte>, bool> mayUseReserve)
{
    private bool _isOut;
    private bool _logIsFull;
    private bool _hasProposedLate;
    private bool _isHandingOver;
    private long _queuedWrite;
    private long _currentWrite;
    private long _admittedWrite;

    /// <summary>Bytes of ordinary commands that were queued since the disk ran out of space.</summary>
    private long _lateBytes;

    /// <summary>Ordinary commands are refused.</summary>
    public bool IsLow { get; private set; }

    /// <summary>Half of what commands need: other members' commands, and the cluster's own entries, end later.</summary>
    public long MinFreeBytesForEntries => minFreeBytes / 2;

    /// <summary>What the log could not write still has to wait for <see cref="SpaceEffect.Resume"/>.</summary>
    public bool MustWait => IsHeldBack || _logIsFull;

    private bool IsHeldBack => _isOut && _currentWrite > _admittedWrite;

    /// <summary>
    /// The log is written in order, so a command that waits for space would block what frees it: a later command, a vote for the leader that
    /// proposes one, or a snapshot that replaces log and state. Those take the waiting writes along. A leader's write does not wait, because it proposes
    /// nothing more until that is durable. All but the snapshot have a bound, or a full member of a busy cluster would use up its reserve.
    /// </summary>
    public SpaceEffect Queued(LogWrite write, bool leads)
    {
        _queuedWrite = write.WriteId;
        if (!_isOut)
        {
            _lateBytes = 0;
            _admittedWrite = write.WriteId;
            return SpaceEffect.None;
        }

        long late = write.Entries.Where(NeedsSpace).Sum(static entry => (long)entry.SizeBytes);
        _lateBytes += late;
        _hasProposedLate |= leads && late > 0;
        bool mustNotWait = leads || write.HardState is not null || !write.Entries.All(NeedsSpace);
        if (write.Reset is not null || (_lateBytes <= MinFreeBytesForEntries / 4 && mustNotWait))
        {
            _admittedWrite = write.WriteId;
            return SpaceEffect.Resume;
        }

        return SpaceEffect.None;
    }

    /// <summary>The log has come to this write. False when it has to wait.</summary>
    public bool Admits(LogWrite write)
    {
        if (write.WriteId < _currentWrite || write.WriteId > _queuedWrite)
        {
            throw new InvariantBrokenException($"Write {write.WriteId} comes after {_currentWrite}, and the last one queued is {_queuedWrite}.");
        }

        _currentWrite = write.WriteId;
        return !IsHeldBack || !write.Entries.Any(NeedsSpace);
    }

    /// <summary>The log could not allocate its next segment.</summary>
    public void LogFull() => _logIsFull = true;

    /// <summary>
    /// The free space was measured. A leader that cannot write gathers in memory what the others commit, so it lets one lead that can. Where none can, none
    /// catches up with it either, and it stays. One that has nothing to write stays too, and serves reads.
    /// </summary>
    public SpaceEffect Measured(long freeBytes, bool logHasRoom, bool logWaits, StepContext context)
    {
        bool needsRelief = _hasProposedLate || logWaits;
        _hasProposedLate = false;
        _isOut = freeBytes < MinFreeBytesForEntries;
        _logIsFull &= !logHasRoom;
        IsLow = freeBytes < minFreeBytes;
        if (!_isOut && !_logIsFull)
        {
            return SpaceEffect.Resume;
        }

        bool handsOver = needsRelief && context.Leads && context.Members.Voters.Count > 1 && !_isHandingOver;
        _isHandingOver |= handsOver;
        return handsOver ? SpaceEffect.HandOver : SpaceEffect.None;
    }

    public void HandOverEnded() => _isHandingOver = false;

    /// <summary>Without its own entries a cluster could elect no leader, and so commit nothing that frees space.</summary>
    private bool NeedsSpace(Entry entry) =>
        entry.Kind == EntryKind.Command && CommandHeader.TryRead(entry.Data, out _, out _, out ReadOnlyMemory<byte> command) && !mayUseReserve(command);
}
