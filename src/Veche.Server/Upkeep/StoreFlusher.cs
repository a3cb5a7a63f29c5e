using Veche.Hosting;
using Veche.Hosting.Threads;
using Veche.Store;

namespace Veche.Server.Upkeep;

/// <summary>
/// Writes out what the store keeps in memory before its files, when that is much and there is no hurry: a store that little is written to takes little memory,
/// and one that much is written to is flushed in large pieces. At a crash nothing is lost by not having flushed, which the log has.
/// </summary>
/// <param name="store">What to write out.</param>
/// <param name="log">Told what fails.</param>
/// <param name="host">Refuses commands when the store has no room.</param>
/// <param name="observer">Told when the store has to be opened anew.</param>
/// <param name="directory">The data directory.</param>
/// <param name="minFreeBytes">What has to be free there. 0 when the log is on the same volume: then the host looks.</param>
internal sealed class StoreFlusher(KeyValueStore store, ServerLog log, ReplicaHost host, IReplicaObserver observer, string directory, long minFreeBytes)
    : IAsyncDisposable
{
    private const long MuchBytes = 4 << 20;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _isDue = new(0);
    private Task _running = Task.CompletedTask;
    private IOException? _givenUp;

    public void Start()
    {
        store.FlushIsDue = () =>
        {
            if (_isDue.CurrentCount == 0)
            {
                _isDue.Release();
            }
        };
        _running = Task.Run(RunAsync);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        store.FlushIsDue = null;
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        try
        {
            while (true)
            {
                await _isDue.WaitAsync(Interval, _stop.Token).ConfigureAwait(false);
                await FlushIfMuchAsync().ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // The member stops.
        }
    }

    private async Task FlushIfMuchAsync()
    {
        if (_givenUp is { } reason)
        {
            // The engine still reads, and writes nothing more before it is opened again.
            if (UsedUpQuota.HasRoom(directory))
            {
                observer.Failed(reason);
            }

            return;
        }

        try
        {
            if (minFreeBytes > 0)
            {
                host.StateHasRoom = new DriveInfo(Path.GetFullPath(directory)).AvailableFreeSpace >= minFreeBytes;
            }

            if (store.UnflushedBytes >= MuchBytes)
            {
                await LongWork.RunAsync(store.Flush).ConfigureAwait(false);
            }
        }
        catch (IOException exception)
        {
            // Whoever needs it flushed, to shorten the log, finds out by themselves and acts on it.
            log.FlushFailed(exception.Message);
            if (UsedUpQuota.IsReason(exception))
            {
                _givenUp = exception;
                host.StateHasRoom = false;
            }
        }
    }
}
