using Google.Protobuf;
using Veche.Api;
using Veche.Store.Auth;
using Veche.Store.Mvcc;

namespace Veche.Store.Watching;

/// <summary>Reads the past. Safe beside applies.</summary>
internal interface IEventHistory
{
    /// <summary>The last revision whose events were published.</summary>
    long CurrentRevision { get; }

    /// <summary>Revisions before this one may be incomplete.</summary>
    long CompactRevision { get; }

    /// <summary>Who may watch what.</summary>
    AuthView Auth { get; }

    /// <summary>Adds the events of keys in a range, from one revision through another, in order and whole revisions only.</summary>
    /// <param name="key">First key, or the only one.</param>
    /// <param name="rangeEnd">As in a range request: empty for one key, a zero byte for all from <paramref name="key"/> on.</param>
    /// <param name="fromRevision">First revision.</param>
    /// <param name="throughRevision">Last revision.</param>
    /// <param name="maxEvents">Stop after the revision in which so many were reached.</param>
    /// <param name="maxBytes">Stop after the revision in which so many bytes of them were reached.</param>
    /// <param name="into">Gets the events.</param>
    /// <returns>The last revision whose events are all in <paramref name="into"/>.</returns>
    /// <exception cref="StoreException">The history was compacted.</exception>
    long ReadEvents(ByteString key, ByteString rangeEnd, long fromRevision, long throughRevision, int maxEvents, long maxBytes, List<Event> into);

    /// <summary>The key-value right before a revision; null when there was none, or it was compacted.</summary>
    KeyValue? Previous(ByteString key, long beforeRevision);

    /// <summary>The memory that one revision's events may take in a response.</summary>
    internal long MaxRevisionBytes => long.MaxValue;

    /// <summary>A watcher's events of one revision as a message that is made piece by piece; null when there can be none.</summary>
    /// <exception cref="StoreException">The history was compacted.</exception>
    internal RevisionMessage? OpenRevision(Watcher watcher, long revision, long maxWholeBytes) => null;

    /// <summary>Gives a page a watcher's next events, with a bounded effort. Returns where the next page begins.</summary>
    /// <exception cref="StoreException">The history was compacted.</exception>
    internal Revision Fill(EventPage page, Watcher watcher, Revision from, long throughRevision)
    {
        // Another implementation than the store has only whole revisions, so the place of an event is its number in the list.
        List<Event> events = [];
        long complete = ReadEvents(watcher.Key, watcher.RangeEnd, from.Main, throughRevision, maxEvents: 1, maxBytes: 1, events);
        for (int i = (int)from.Sub; i < events.Count && page.Next is null; i++)
        {
            Event found = events[i];
            if (watcher.Wants(found.Type))
            {
                bool hasPrevious = watcher.WantsPrevious && found.Kv.CreateRevision != found.Kv.ModRevision;
                found.PrevKv = hasPrevious ? Previous(found.Kv.Key, found.Kv.ModRevision) : null;
                page.TryAdd(new Revision(found.Kv.ModRevision, i), found);
            }
        }

        return page.Next ?? new Revision(complete + 1, 0);
    }
}

/// <summary>Is told what happens. Called on the thread that applies, so it must be quick.</summary>
internal interface IEventSink
{
    /// <summary>The changes of one revision, which is now visible. Called for every revision, in order. The events may be kept, the list only looked at during the call.</summary>
    void Publish(long revision, IReadOnlyList<StoredEvent> events);

    /// <summary>The whole state was replaced.</summary>
    void Reset();
}
