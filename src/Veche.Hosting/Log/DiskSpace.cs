using Veche.Log;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>
/// A disk that fills up. First commands are refused, while there is room for what keeps a cluster alive; later a follower writes none,
/// and a leader hands over. Commands that free space are exempt from both, since the log's segments are allocated ahead.
/// What is not written is not acknowledged, so nothing is lost; when there is room, everything goes on where it stopped.
/// The sweep looks how much is free; the log's thread writes, and waits here for room; any thread asks whether there is some.
/// </summary>
internal sealed class DiskSpace(
    ReplicaHostOptions options,
    IStateMachine stateMachine,
    WriteAheadLog wal,
    IDisk disk,
    StatusBoard status,
    Lifetime life,
    ReplicaMetrics metrics,
    HostLog log,
    Func<CancellationToken, Task> handOver)
    : IDisposable
{
    private const long PrepareIntervalNs = 1_000_000_000;

    private readonly ManualResetEventSlim _roomForEntries = new(initialState: true);
    private volatile bool _isLow;
    private volatile bool _isOut;
    private volatile bool _logIsFull;
    private volatile bool _isAwaited;
    private bool _hasProposedLate;
    private int _isLeaving;
    private long _prepareAgainNs;
    private long _currentWrite;
    private long _admittedWrite;

    /// <summary>Bytes of ordinary commands that were queued since the disk ran out of space.</summary>
    private long _lateBytes;

    /// <summary>The volume of the state, which may be another one.</summary>
    public StateSpace State { get; } = new(life, log, wal.ReleaseNextSegment);

    /// <summary>False while commands are refused.</summary>
    public bool HasRoom => wal.HasRoom && !_isLow && StateHasRoom && !State.IsFull;

    /// <summary>See <see cref="ReplicaHost.StateHasRoom"/>.</summary>
    public bool StateHasRoom { get; set; } = true;

    /// <summary>True while it matters to notice soon that there is room again.</summary>
    public bool IsShort => _isLow || _isAwaited;

    /// <summary>How much must be free for entries. Half of what commands need: other members' commands, and the cluster's own entries, end later.</summary>
    private long MinFreeBytesForEntries => options.MinFreeDiskBytes / 2;

    private bool IsHeldBack => _isOut && _currentWrite > Volatile.Read(ref _admittedWrite);

    public bool MayUseReserve(ReadOnlyMemory<byte> command) => stateMachine.MayUseReserve(command);

    /// <summary>Gives the log's spare segment back when the volume is nearly full: what frees space has to write a little first.</summary>
    public void ReleaseBallast() => wal.ReleaseNextSegment();

    /// <summary>For work that writes much, and can wait.</summary>
    /// <exception cref="IOException">It has reached the space that entries need.</exception>
    public void ThrowIfInReserve()
    {
        if (disk.FreeBytes < MinFreeBytesForEntries)
        {
            throw new LogFullException($"it does not fit beside this member's data: {MinFreeBytesForEntries >> 20} MiB have to stay free");
        }
    }

    /// <summary>
    /// The log is written in order, so a command that waits for space would block what frees it: a later command, a vote for the leader that
    /// proposes one, or a snapshot that replaces log and state. Those take the waiting writes along. A leader's write does not wait, because it proposes
    /// nothing more until that is durable. All but the snapshot have a bound, or a full member of a busy cluster would use up its reserve. Called by the loop.
    /// </summary>
    public void Queued(LogWrite write, bool leads)
    {
        if (!_isOut)
        {
            _lateBytes = 0;
            Volatile.Write(ref _admittedWrite, write.WriteId);
            return;
        }

        long late = write.Entries.Where(NeedsRoom).Sum(static entry => (long)entry.SizeBytes);
        _lateBytes += late;
        if (leads && late > 0)
        {
            Volatile.Write(ref _hasProposedLate, true);
        }

        bool mustNotWait = leads || write.HardState is not null || !write.Entries.All(NeedsRoom);
        if (write.Reset is not null || (_lateBytes <= MinFreeBytesForEntries / 4 && mustNotWait))
        {
            Volatile.Write(ref _admittedWrite, write.WriteId);
            _roomForEntries.Set();
        }
    }

    /// <summary>Writes into the log, or says that it has to wait for room; then nothing of it is in the log. Called by the log's thread.</summary>
    public bool TryWrite(LogWrite write)
    {
        _currentWrite = write.WriteId;
        if (IsHeldBack && write.Entries.Any(NeedsRoom))
        {
            return false;
        }

        try
        {
            wal.Write(write);
            return true;
        }
        catch (LogFullException)
        {
            _logIsFull = true;
            return false;
        }
    }

    /// <summary>The same of dropping what the state holds. Called by the log's thread.</summary>
    public bool TryCompact(SnapshotPoint point)
    {
        try
        {
            wal.Forget(point.Position, point.Configuration);
            return true;
        }
        catch (LogFullException)
        {
            _logIsFull = true;
            return false;
        }
    }

    /// <summary>Blocks the thread of the log until there is room, or its write is taken along.</summary>
    /// <returns>False when the member stops first.</returns>
    public bool WaitForRoom()
    {
        _roomForEntries.Reset();
        if (!IsHeldBack && !_logIsFull)
        {
            // There was room again in between, and nobody would say so twice.
            return true;
        }

        log.WaitsForSpace();
        _isAwaited = true;
        try
        {
            _roomForEntries.Wait(life.Stopping);
        }
        catch (OperationCanceledException)
        {
            return false;
        }

        _isAwaited = false;
        log.HasSpaceForEntries();
        return true;
    }

    /// <summary>Looks how full the disk is, and tells who waits for room. Called by the sweep.</summary>
    public void Sweep()
    {
        long free;
        try
        {
            if (!wal.HasRoom && MonotonicClock.Read() >= _prepareAgainNs)
            {
                // Nothing else would notice that there is room again. Where a quota is used up, each attempt writes until it fails.
                wal.PrepareNextSegment();
                _prepareAgainNs = MonotonicClock.Read() + PrepareIntervalNs;
            }

            free = disk.FreeBytes;
        }
        catch (IOException exception)
        {
            life.Fail(exception);
            return;
        }

        metrics.DiskSeen(free);
        _isOut = free < MinFreeBytesForEntries;
        bool isLow = free < options.MinFreeDiskBytes;
        if (isLow != _isLow)
        {
            _isLow = isLow;
            if (isLow)
            {
                log.LowOnSpace(options.MinFreeDiskBytes >> 20);
            }
            else
            {
                log.SpaceAgain();
            }
        }

        if (wal.HasRoom)
        {
            _logIsFull = false;
        }

        bool needsRelief = Interlocked.Exchange(ref _hasProposedLate, false) || _isAwaited;
        if (!_isOut && !_logIsFull)
        {
            _roomForEntries.Set();
        }
        else if (needsRelief && status.Current is { Role: Role.Leader, Configuration.Voters.Count: > 1 } && Interlocked.Exchange(ref _isLeaving, 1) == 0)
        {
            _ = LeaveAsync();
        }
    }

    /// <summary>Without its own entries a cluster could elect no leader, and so commit nothing that frees space.</summary>
    private bool NeedsRoom(Entry entry) =>
        entry.Kind == EntryKind.Command && CommandHeader.TryRead(entry.Data, out _, out _, out ReadOnlyMemory<byte> command) && !MayUseReserve(command);

    /// <summary>
    /// A leader that cannot write gathers in memory what the others commit, so it lets one lead that can. Where nobody can, nobody catches up
    /// with it either, and it stays; one that has nothing to write stays too, and serves reads.
    /// </summary>
    private async Task LeaveAsync()
    {
        await handOver(life.Stopping).ConfigureAwait(false);
        Volatile.Write(ref _isLeaving, 0);
    }

    public void Dispose() => _roomForEntries.Dispose();
}
