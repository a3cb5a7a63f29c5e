using Google.Protobuf;
using Veche.Api;
using Veche.Store.Mvcc;
using Veche.Store.Watching;

namespace Veche.Store;

/// <summary>The history as watchers read it.</summary>
internal sealed partial class KeyValueStore
{
    long IEventHistory.MaxRevisionBytes => MaxAnswerBytes;

    /// <inheritdoc/>
    public long ReadEvents(ByteString key, ByteString rangeEnd, long fromRevision, long throughRevision, int maxEvents, long maxBytes, List<Event> into)
    {
        using OpenState state = OpenReading();
        Refuse(fromRevision < state.CompactRevision ? StoreErrors.Compacted : null);
        var range = new KeyRange(key, rangeEnd);
        long complete = Math.Min(throughRevision, state.Revision);
        int before = into.Count;
        long reached = 0;
        long read = 0;
        bool Take(Revision at, bool isDeletion, ReadOnlySpan<byte> keyValue)
        {
            if (at.Main != reached && (into.Count - before >= maxEvents || read >= maxBytes))
            {
                complete = at.Main - 1;
                return false;
            }

            reached = at.Main;
            read += keyValue.Length;
            into.Add(EventPage.ToEvent(at, isDeletion, keyValue));
            return true;
        }

        for (var next = new Revision(fromRevision, 0); next.Main <= complete && !range.IsEmpty;)
        {
            next = ChangeScan.Run(state, range, next, new Revision(complete + 1, 0), Take);
        }

        return complete;
    }

    /// <inheritdoc/>
    public KeyValue? Previous(ByteString key, long beforeRevision)
    {
        using OpenState state = OpenReading();
        return beforeRevision - 1 < state.CompactRevision ? null : MvccReader.At(state.View, key.Span, beforeRevision - 1, withValue: true);
    }

    /// <summary>Whether the revocation of a lease, answered at a revision, has deleted keys of a range. True when a compaction has hidden that.</summary>
    internal bool MayHaveRevoked(long lease, long revision, KeyRange range)
    {
        using OpenState state = OpenReading();
        if (revision <= state.CompactRevision)
        {
            return true;
        }

        Event? first = null;
        for (var next = new Revision(revision, 0); first is null && next.Main <= revision;)
        {
            next = ChangeScan.Run(state, range, next, new Revision(revision + 1, 0), (at, isDeletion, keyValue) =>
            {
                first = EventPage.ToEvent(at, isDeletion, keyValue);
                return false;
            });
        }

        // A lease without keys makes no revision, so this one may be another write's.
        return first is { Type: Event.Types.EventType.Delete } && MvccReader.At(state.View, first.Kv.Key.Span, revision - 1, withValue: false)?.Lease == lease;
    }

    Revision IEventHistory.Fill(EventPage page, Watcher watcher, Revision from, long throughRevision)
    {
        using OpenState state = OpenReading();
        Refuse(from.Main < state.CompactRevision ? StoreErrors.Compacted : null);
        return page.Fill(state, from, throughRevision);
    }

    RevisionMessage? IEventHistory.OpenRevision(Watcher watcher, long revision, long maxWholeBytes)
    {
        OpenState state = OpenReading();
        RevisionMessage? message = null;
        try
        {
            Refuse(revision < state.CompactRevision ? StoreErrors.Compacted : null);
            return message = RevisionMessage.TryOpen(state, watcher, revision, maxWholeBytes);
        }
        finally
        {
            if (message is null)
            {
                state.Dispose();
            }
        }
    }
}
