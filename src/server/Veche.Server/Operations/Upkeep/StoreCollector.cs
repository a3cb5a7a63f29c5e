using System.Diagnostics;
using System.Threading.Channels;
using Veche.Hosting.Threads;
using Veche.Replica;
using Veche.Store;

namespace Veche.Server.Upkeep;

/// <summary>Frees the space of compacted history: after each compaction, once at the start, and again after a failure or a long reader.</summary>
internal sealed class StoreCollector(KeyValueStore store, ServerLog log) : IAsyncDisposable
{
    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(10);

    /// <summary>Ordinary reads end sooner. A backup or a hash may not.</summary>
    private static readonly TimeSpan MaxWaitForReaders = TimeSpan.FromMilliseconds(200);

    private readonly CancellationTokenSource _stop = new();
    private readonly Channel<bool> _due = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private Task _running = Task.CompletedTask;
    private bool _wasHeld;

    public void Start(Action releaseBallast)
    {
        if (store.IsDurable)
        {
            // The last process may have ended between a compaction and its collection.
            if (store.ReclaimedRevision > 0)
            {
                Request();
            }

            _running = Task.Run(() => RunAsync(releaseBallast));
        }
    }

    /// <summary>From any thread. Requests that come during a collection share the next one.</summary>
    public void Request() => _due.Writer.TryWrite(true);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        _stop.Dispose();
    }

    private async Task RunAsync(Action releaseBallast)
    {
        try
        {
            while (true)
            {
                await _due.Reader.ReadAsync(_stop.Token).ConfigureAwait(false);
                TimeSpan backoff = FirstBackoff;
                while (await LacksSpaceAsync(isRetry: backoff > FirstBackoff).ConfigureAwait(false))
                {
                    releaseBallast();
                    await Hosting.Pause.ForAsync(backoff, _stop.Token).ConfigureAwait(false);
                    backoff = backoff < MaxBackoff ? 2 * backoff : backoff;
                }

                while (_wasHeld && _due.Reader.Count == 0 && store.IsGarbageHeld)
                {
                    await Hosting.Pause.ForAsync(MaxWaitForReaders, _stop.Token).ConfigureAwait(false);
                }

                // A collection that comes first may rewrite nothing, so the repeat stays due until the readers have gone.
                if (_wasHeld && !store.IsGarbageHeld)
                {
                    _wasHeld = false;
                    Request();
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The member stops.
        }
    }

    /// <summary>Collects; true when that has failed for lack of space.</summary>
    private async Task<bool> LacksSpaceAsync(bool isRetry)
    {
        var pace = new RewritePace();
        long started = Stopwatch.GetTimestamp();
        void Pause()
        {
            _wasHeld = _wasHeld || (store.IsGarbageHeld && !_stop.Token.WaitHandle.WaitOne(MaxWaitForReaders) && store.IsGarbageHeld);
            _stop.Token.WaitHandle.WaitOne(pace.PauseBeforeNext(Stopwatch.GetElapsedTime(started), store.CurrentRevision));
        }

        try
        {
            await LongWork.RunAsync(() => store.CollectGarbage(Pause, _stop.Token)).ConfigureAwait(false);
            return false;
        }
        catch (IOException exception)
        {
            // Damage that it has found is reported by the store.
            if (!isRetry)
            {
                log.CollectionFailed(exception.Message);
            }

            return OutOfSpace.IsCauseOf(exception);
        }
    }
}
