using Veche.Hosting;
using Veche.Hosting.Threads;
using Veche.Log;
using Veche.Replica;
using Veche.Store;

namespace Veche.Server.Upkeep;

/// <summary>
/// Writes out what the store keeps in memory before its files, when that is much and there is no hurry: a store that little is written to takes little memory,
/// and one that much is written to is flushed in large pieces. At a crash nothing is lost by not having flushed, which the log has.
/// </summary>
/// <param name="store">What to write out.</param>
/// <param name="log">Told what fails.</param>
/// <param name="host">Refuses commands when the store has no room.</param>
/// <param name="directory">The data directory.</param>
/// <param name="minFreeBytes">What has to be free there. 0 when the log is on the same volume: then the host looks.</param>
internal sealed class StoreFlusher(KeyValueStore store, ServerLog log, ReplicaHost host, string directory, long minFreeBytes) : IAsyncDisposable
{
    private const long MuchBytes = 4 << 20;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _isDue = new(0);
    private Task _running = Task.CompletedTask;
    private bool _isLow;

    /// <summary>The store's list of members at the last flush; it makes a new list at each change. Null when that is not known.</summary>
    private object? _flushedMembers;

    /// <summary>Why the last flush failed; null when it did not.</summary>
    private IOException? _failure;

    public void Start()
    {
        // The host applies entries already, and one of them may have changed the members.
        object members = store.Members;
        _flushedMembers = store.UnflushedBytes == 0 ? members : null;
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
                store.Engine.ReleaseFiles();
                await FlushIfMuchAsync().ConfigureAwait(false);

                // After a failure every commit says that a flush is due, and each attempt would fill the volume again.
                await (_failure is null ? _isDue.WaitAsync(Interval, _stop.Token) : Pause.ForAsync(Interval, _stop.Token)).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // The member stops.
        }
    }

    private async Task FlushIfMuchAsync()
    {
        try
        {
            if (minFreeBytes > 0)
            {
                bool isLow = Volume.FreeBytes(directory) < minFreeBytes;
                if (isLow != _isLow)
                {
                    log.DataVolumeChanged(isLow, directory, minFreeBytes >> 20);
                }

                _isLow = isLow;
                TellHost();
            }

            // A member whose log is damaged, and the check for a copied directory, know the members from the store alone.
            object members = store.Members;
            if (store.UnflushedBytes >= MuchBytes || !ReferenceEquals(members, _flushedMembers))
            {
                await LongWork.RunAsync(store.Flush).ConfigureAwait(false);
                _flushedMembers = members;
            }

            if (_failure is not null)
            {
                log.FlushRecovered();
                _failure = null;
            }
        }
        catch (IOException exception)
        {
            // Whoever needs it flushed, to shorten the log or to apply more, finds out by themselves and acts on it.
            if (_failure?.GetType() != exception.GetType())
            {
                log.FlushFailed(exception.Message);
            }

            _failure = exception;
        }

        TellHost();
    }

    private void TellHost() => host.StateHasRoom = !_isLow && _failure is not StateFullException;
}
