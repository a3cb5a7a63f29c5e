using System.Diagnostics;
using System.Threading.Channels;
using Veche.Hosting.Threads;
using Veche.Store;

namespace Veche.Server.Upkeep;

/// <summary>Gives the space of compacted history back to the disk, after each compaction and once at the start.</summary>
internal sealed class StoreCollector(KeyValueStore store, ServerLog log) : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Channel<bool> _due = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private Task _running = Task.CompletedTask;

    public void Start()
    {
        if (store.IsDurable)
        {
            // The last process may have ended between a compaction and its collection.
            if (store.ReclaimedRevision > 0)
            {
                Request();
            }

            _running = Task.Run(RunAsync);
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

    private async Task RunAsync()
    {
        try
        {
            while (true)
            {
                await _due.Reader.ReadAsync(_stop.Token).ConfigureAwait(false);
                await CollectAsync().ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // The member stops.
        }
    }

    private async Task CollectAsync()
    {
        var pace = new RewritePace();
        long started = Stopwatch.GetTimestamp();
        void Pause() => _stop.Token.WaitHandle.WaitOne(pace.PauseBeforeNext(Stopwatch.GetElapsedTime(started), store.CurrentRevision));
        try
        {
            await LongWork.RunAsync(() => store.CollectGarbage(Pause, _stop.Token)).ConfigureAwait(false);
        }
        catch (IOException exception)
        {
            // Damage that it has found is reported by the store.
            log.CollectionFailed(exception.Message);
        }
    }
}
