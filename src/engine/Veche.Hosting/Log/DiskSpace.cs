using Veche.Log;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>
/// Runs the <see cref="SpaceDriver"/> on a real disk.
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
    private readonly Lock _lock = new();
    private readonly SpaceDriver _driver = new(options.MinFreeDiskBytes, stateMachine.MayUseReserve);
    private volatile bool _isLow;
    private volatile bool _isAwaited;
    private long _prepareAgainNs;

    /// <summary>The volume of the state, which may be another one.</summary>
    public StateSpace State { get; } = new(life, log, wal.ReleaseNextSegment);

    /// <summary>False while commands are refused.</summary>
    public bool HasRoom => wal.HasRoom && !_isLow && StateHasRoom && !State.IsFull;

    /// <summary>See <see cref="ReplicaHost.StateHasRoom"/>.</summary>
    public bool StateHasRoom { get; set; } = true;

    /// <summary>True while it matters to notice soon that there is room again.</summary>
    public bool IsShort => _isLow || _isAwaited;

    public bool MayUseReserve(ReadOnlyMemory<byte> command) => stateMachine.MayUseReserve(command);

    /// <summary>Gives the log's spare segment back when the volume is nearly full: what frees space has to write a little first.</summary>
    public void ReleaseBallast() => wal.ReleaseNextSegment();

    /// <summary>For work that writes much, and can wait.</summary>
    /// <exception cref="IOException">It has reached the space that entries need.</exception>
    public void ThrowIfInReserve()
    {
        if (disk.FreeBytes < _driver.MinFreeBytesForEntries)
        {
            throw new LogFullException($"it does not fit beside this member's data: {_driver.MinFreeBytesForEntries >> 20} MiB have to stay free");
        }
    }

    /// <summary>Called by the loop.</summary>
    public void Queued(LogWrite write, bool leads)
    {
        using Lock.Scope locked = _lock.EnterScope();
        CarryOut(_driver.Queued(write, leads));
    }

    /// <summary>Writes into the log, or says that it has to wait for room; then nothing of it is in the log. Called by the log's thread.</summary>
    public bool TryWrite(LogWrite write)
    {
        lock (_lock)
        {
            if (!_driver.Admits(write))
            {
                return false;
            }
        }

        return TryChange(write, static (wal, write) => wal.Write(write));
    }

    /// <summary>The same of dropping what the state holds. Called by the log's thread.</summary>
    public bool TryCompact(SnapshotPoint point) => TryChange(point, static (wal, point) => wal.Forget(point.Position, point.Configuration));

    /// <summary>Blocks the thread of the log until there is room, or its write is taken along.</summary>
    /// <returns>False when the member stops first.</returns>
    public bool WaitForRoom()
    {
        lock (_lock)
        {
            if (!_driver.MustWait)
            {
                return true;
            }

            _roomForEntries.Reset();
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
        lock (_lock)
        {
            CarryOut(_driver.Measured(free, wal.HasRoom, _isAwaited, status.Current.ContextOf(options.Id, options.Clock.NowNs)));
        }

        if (_driver.IsLow != _isLow)
        {
            _isLow = _driver.IsLow;
            if (_isLow)
            {
                log.LowOnSpace(options.MinFreeDiskBytes >> 20);
            }
            else
            {
                log.SpaceAgain();
            }
        }
    }

    private bool TryChange<T>(T argument, Action<WriteAheadLog, T> change)
    {
        try
        {
            change(wal, argument);
            return true;
        }
        catch (LogFullException)
        {
            using Lock.Scope locked = _lock.EnterScope();
            _driver.LogFull();
            return false;
        }
    }

    private void CarryOut(SpaceEffect effect)
    {
        if (effect == SpaceEffect.Resume)
        {
            _roomForEntries.Set();
        }
        else if (effect == SpaceEffect.HandOver)
        {
            _ = Task.Run(HandOverAsync);
        }
    }

    private async Task HandOverAsync()
    {
        await handOver(life.Stopping).ConfigureAwait(false);
        using Lock.Scope locked = _lock.EnterScope();
        _driver.HandOverEnded();
    }

    public void Dispose() => _roomForEntries.Dispose();
}
