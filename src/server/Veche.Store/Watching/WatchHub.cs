using Google.Protobuf;
using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store.Watching;

/// <summary>
/// Gives every change to those who watch. The thread that applies only puts shared events into the queues of streams that have a synced watcher for
/// them; everything else is done by whoever pumps a stream. A stream that does not keep up loses its queue and reads the history instead, so
/// memory is bounded and a slow stream delays no other.
/// </summary>
internal sealed class WatchHub(IEventHistory history) : IEventSink
{
    /// <summary>The previous values that are read for one revision. A stream that wants more reads them from the history.</summary>
    private const long MaxPreviousBytes = 8 << 20;

    private readonly System.Threading.Lock _lock = new();

    /// <summary>Synced watchers by what they watch: any number of them may share a group.</summary>
    private readonly Dictionary<ByteString, List<Watcher>> _singles = [];
    private readonly RangeGroups _ranges = new();
    private readonly HashSet<WatchStream> _streams = [];
    private readonly List<WatchStream> _overfull = [];
    private readonly List<StoredEvent> _needingPrevious = [];
    private long _published = history.CurrentRevision;

    /// <summary>Synced watchers that want previous values. Changed under the lock.</summary>
    private int _wantingPrevious;

    /// <summary>Streams that are open.</summary>
    public int StreamCount
    {
        get
        {
            lock (_lock)
            {
                return _streams.Count;
            }
        }
    }

    /// <summary>Watches on all streams.</summary>
    public int WatcherCount
    {
        get
        {
            lock (_lock)
            {
                return _streams.Sum(static stream => stream.WatcherCount);
            }
        }
    }

    /// <summary>Watches that are reading what was before, and are not given events as they happen.</summary>
    public int SlowWatcherCount
    {
        get
        {
            lock (_lock)
            {
                return _streams.Sum(static stream => stream.BehindCount);
            }
        }
    }

    /// <summary>Events that wait to be sent.</summary>
    public int PendingEventCount
    {
        get
        {
            lock (_lock)
            {
                return _streams.Sum(static stream => stream.QueuedCount);
            }
        }
    }

    /// <summary>Bounds the queues of all streams together. Default: no bound.</summary>
    internal EventMemory Memory { get; init; } = new(long.MaxValue);

    internal IEventHistory History => history;

    internal System.Threading.Lock Lock => _lock;

    /// <summary>The last revision that was given out; to be read under the lock.</summary>
    internal long Published => _published;

    /// <summary>All events through this revision have been put into the queues; to be read under the lock.</summary>
    internal long GivenThrough { get; private set; }

    /// <summary>Opens a stream.</summary>
    /// <param name="wake">Called, from any thread, when there may be something to pump; at most once until the next pump.</param>
    /// <param name="maxResponseBytes">Size at which responses to watchers that allow it are cut into fragments.</param>
    public WatchStream OpenStream(Action wake, int maxResponseBytes)
    {
        var stream = new WatchStream(this, wake, maxResponseBytes);
        lock (_lock)
        {
            _streams.Add(stream);
        }

        return stream;
    }

    /// <inheritdoc/>
    public void Publish(long revision, IReadOnlyList<StoredEvent> events)
    {
        lock (_lock)
        {
            _published = revision;
            for (int i = 0; i < events.Count; i++)
            {
                StoredEvent stored = events[i];
                if (_singles.Count > 0 && _singles.TryGetValue(stored.Kv.Key, out List<Watcher>? watchers))
                {
                    Give(watchers, revision, stored);
                }

                _ranges.ForEach(stored.Kv.Key.Span, (revision, stored), static (group, given) => Give(group, given.revision, given.stored));
            }

            EndRevision(revision);
        }
    }

    /// <inheritdoc/>
    public void Reset()
    {
        lock (_lock)
        {
            _published = history.CurrentRevision;
            foreach (WatchStream stream in _streams)
            {
                stream.FallBehind(includesUnaffected: true);
            }
        }
    }

    /// <summary>Publishes events whose previous values may be in the engine alone, and reads those that a watcher wants.</summary>
    internal void Publish(long revision, IReadOnlyList<StoredEvent> events, IKeyValueEngine engine, RecentValues? values = null)
    {
        lock (_lock)
        {
            FindNeedingPrevious(events);
            if (_needingPrevious.Count == 0)
            {
                Publish(revision, events);
                return;
            }
        }

        // Outside the lock, so that no stream waits for the disk.
        try
        {
            StoredEvent.ReadPrevious(_needingPrevious, engine, values);
        }
        finally
        {
            _needingPrevious.Clear();
        }

        Publish(revision, events);
    }

    /// <summary>Publishes a revision that was too large to keep its events. Streams that watch any of its keys read it from the history.</summary>
    internal void PublishWithoutEvents(long revision, KeyRange keys)
    {
        lock (_lock)
        {
            _published = revision;
            foreach (WatchStream stream in _streams)
            {
                stream.Miss(keys);
            }

            EndRevision(revision);
        }
    }

    /// <summary>Its queue is to be dropped when the revision that is being given out is complete. Under the lock.</summary>
    internal void AddOverfull(WatchStream stream) => _overfull.Add(stream);

    /// <summary>From now on it is given events as they happen. Under the lock.</summary>
    internal void AddSynced(Watcher watcher)
    {
        watcher.IsSynced = true;
        _wantingPrevious += watcher.WantsPrevious ? 1 : 0;
        if (watcher.RangeEnd.IsEmpty)
        {
            if (!_singles.TryGetValue(watcher.Key, out List<Watcher>? group))
            {
                _singles.Add(watcher.Key, group = new List<Watcher>(1));
            }

            watcher.Join(group);
        }
        else
        {
            _ranges.Add(watcher);
        }
    }

    /// <summary>Under the lock.</summary>
    internal void RemoveSynced(Watcher watcher)
    {
        if (!watcher.IsSynced)
        {
            return;
        }

        watcher.IsSynced = false;
        _wantingPrevious -= watcher.WantsPrevious ? 1 : 0;
        if (watcher.RangeEnd.IsEmpty)
        {
            List<Watcher> group = _singles[watcher.Key];
            watcher.Leave(group);
            if (group.Count == 0)
            {
                _singles.Remove(watcher.Key);
            }
        }
        else
        {
            _ranges.Remove(watcher);
        }
    }

    internal void Close(WatchStream stream)
    {
        lock (_lock)
        {
            _streams.Remove(stream);
            stream.DropAll();
        }
    }

    /// <summary>Only here, between revisions, may a queue be dropped. An overfull one has not taken all of this revision.</summary>
    private void EndRevision(long revision)
    {
        GivenThrough = revision - 1;
        foreach (WatchStream stream in _overfull)
        {
            stream.FallBehind(includesUnaffected: false);
        }

        _overfull.Clear();
        GivenThrough = revision;
        if (Memory.Bytes > Memory.MaxBytes / 4 * 3)
        {
            DropLargestQueues();
        }
    }

    /// <summary>Makes space before the next revision needs it, so that streams that keep up do not pay for those that do not.</summary>
    private void DropLargestQueues()
    {
        foreach (WatchStream stream in _streams.OrderByDescending(static stream => stream.HeldBytes).TakeWhile(_ => Memory.Bytes > Memory.MaxBytes / 2))
        {
            stream.FallBehind(includesUnaffected: false);
        }
    }

    private void FindNeedingPrevious(IReadOnlyList<StoredEvent> events)
    {
        long bytes = 0;
        for (int i = 0; i < events.Count && _wantingPrevious > 0 && bytes < MaxPreviousBytes; i++)
        {
            if (events[i].LacksPrevious && IsPreviousWanted(events[i]))
            {
                _needingPrevious.Add(events[i]);
                bytes += events[i].Before.FullLength;
            }
        }
    }

    private bool IsPreviousWanted(StoredEvent stored)
    {
        Predicate<Watcher> wantsIt = watcher => watcher.WantsPrevious && watcher.Wants(stored.Type);
        bool isWanted = _singles.TryGetValue(stored.Kv.Key, out List<Watcher>? watchers) && watchers.Exists(wantsIt);
        _ranges.ForEach(stored.Kv.Key.Span, wantsIt, (group, wants) => isWanted = isWanted || group.Exists(wants));
        return isWanted;
    }

    private static void Give(List<Watcher> watchers, long revision, StoredEvent stored)
    {
        stored.CopyBorrowedValues();
        foreach (Watcher watcher in watchers)
        {
            if (revision >= watcher.NextRevision && watcher.Wants(stored.Type))
            {
                watcher.Stream.Enqueue(watcher, revision, stored);
            }
        }
    }
}
