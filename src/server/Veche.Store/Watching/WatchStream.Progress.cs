using Veche.Api;

namespace Veche.Store.Watching;

/// <summary>How far a stream is, for clients that want to know when nothing happens.</summary>
internal sealed partial class WatchStream
{
    /// <summary>Of the watches that have asked for a start revision.</summary>
    private readonly SortedSet<(long Revision, long Id)> _starts = [];

    private bool AllHaveBegunAndAreSynced => _behind.Count == 0 && _starts.Max.Revision <= _hub.Published;

    /// <summary>
    /// Asks how far the stream is. Answered for all its watches at once, behind everything that they are to be given before. As in etcd 3.5, there is no
    /// answer while a watch still reads what was before or begins at a later revision, nor without a watch: nothing could be said of them, and who needs
    /// to know asks again.
    /// </summary>
    public void RequestProgress()
    {
        lock (_hub.Lock)
        {
            if (_watchers.Count > 0 && AllHaveBegunAndAreSynced)
            {
                _progressRequested = true;
                Wake();
            }
        }
    }

    /// <summary>Time for idle watches that asked for it to hear how far they are.</summary>
    public void NotifyIdle() => NotifyProgress(onlyIdle: true);

    internal void NotifyProgress(bool onlyIdle)
    {
        lock (_hub.Lock)
        {
            foreach (Watcher watcher in _watchers.Values)
            {
                if ((!onlyIdle || (watcher.WantsProgress && !watcher.WasTold)) && HasBegunAndIsSynced(watcher) && _queue.Count == 0)
                {
                    _control.Enqueue(new WatchResponse { Header = Header(_hub.Published), WatchId = watcher.Id });
                    Wake();
                }

                watcher.WasTold = false;
            }
        }
    }

    /// <summary>
    /// A client that hears of progress takes it as the place to go on from: one that waits for a later revision would go back to what it did not ask for.
    /// </summary>
    private bool HasBegunAndIsSynced(Watcher watcher) => watcher.IsSynced && watcher.StartRevision <= _hub.Published;
}
