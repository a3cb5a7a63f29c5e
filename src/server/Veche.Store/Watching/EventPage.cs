using Google.Protobuf;
using Veche.Api;
using Veche.Store.Mvcc;

namespace Veche.Store.Watching;

/// <summary>One response to a watcher that reads the history. It has whole revisions, or a part of a large one.</summary>
/// <param name="watcher">Gets the response.</param>
/// <param name="maxEvents">No further revision is begun with so many events.</param>
/// <param name="maxRevisionBytes">The memory that the events of one revision may take.</param>
internal sealed class EventPage(Watcher watcher, int maxEvents, long maxRevisionBytes)
{
    private long _bytes;
    private long _revision;
    private long _revisionBytes;
    private int _revisionStart;

    public List<Event> Events { get; } = [];

    /// <summary>The memory that the page may take, unless its first revision alone takes more. Default: any.</summary>
    public long MaxBytes { get; init; } = long.MaxValue;

    /// <summary>Holds the large values. Default: each has an array of its own.</summary>
    public PageBuffers? Buffers { get; init; }

    /// <summary>The memory that the events take.</summary>
    public long Bytes { get; private set; }

    /// <summary>Where the next page begins, when this one is full.</summary>
    public Revision? Next { get; private set; }

    /// <summary>The page ends within its only revision.</summary>
    public bool IsPartial { get; private set; }

    /// <summary>Adds the next event; false when the page is full.</summary>
    public bool TryAdd(Revision at, Event found, int unreadPreviousBytes = 0)
    {
        long bytes = StoredEvent.BytesOf(found) + unreadPreviousBytes;
        if (at.Main != _revision)
        {
            if (Events.Count > 0 && (Events.Count >= maxEvents || _bytes + bytes > WatchStream.MaxMergedBytes))
            {
                Next = at with { Sub = 0 };
                return false;
            }

            _revision = at.Main;
            _revisionBytes = 0;
            _revisionStart = Events.Count;
        }

        _bytes += bytes;
        bytes += (found.PrevKv is null && unreadPreviousBytes == 0 ? 1 : 2) * AnswerBudget.OverheadBytes;
        if ((Events.Count == _revisionStart || _revisionBytes + bytes <= maxRevisionBytes) && (_revisionStart == 0 || Bytes + bytes <= MaxBytes))
        {
            _revisionBytes += bytes;
            Bytes += bytes;
            Events.Add(found);
            return true;
        }

        if (_revisionStart > 0)
        {
            // The large revision begins a page of its own.
            Bytes -= _revisionBytes;
            Events.RemoveRange(_revisionStart, Events.Count - _revisionStart);
            Next = at with { Sub = 0 };
            return false;
        }

        IsPartial = true;
        Next = at;
        return false;
    }

    /// <summary>Adds the next events of a state, with a bounded effort. Returns where the next page begins.</summary>
    public Revision Fill(OpenState state, Revision from, long throughRevision)
    {
        var range = new KeyRange(watcher.Key, watcher.RangeEnd);
        var until = new Revision(Math.Min(throughRevision, state.Revision) + 1, 0);
        using PreviousValues? previous = watcher.WantsPrevious ? new(state, range) : null;
        Dictionary<ByteString, KeyValue> lastPuts = new(KeyComparer.Instance);
        long begun = from.Main;
        List<(int Event, IndexedVersion Version)> unread = [];

        // Returns the length of a previous key-value that is read later, together with the others.
        int AddPrevious(Revision at, Event found)
        {
            if (lastPuts.TryGetValue(found.Kv.Key, out KeyValue? last) && last.ModRevision < at.Main)
            {
                found.PrevKv = last;
                return 0;
            }

            IndexedVersion version = previous!.Find(at, found.Kv.Key.Span);
            if (version.Length > 0)
            {
                unread.Add((Events.Count, version));
            }
            else if (previous.Read(version) is { IsEmpty: false } stored)
            {
                found.PrevKv = UsualMessages.ParseKeyValue(stored);
            }

            return version.Length;
        }

        bool Take(Revision at, bool isDeletion, ReadOnlySpan<byte> keyValue)
        {
            if (!watcher.Wants(isDeletion ? Event.Types.EventType.Delete : Event.Types.EventType.Put))
            {
                return true;
            }

            Event found = isDeletion ? ToEvent(at, isDeletion, keyValue) : new() { Kv = Parse(keyValue) };
            int unreadBytes = previous?.MayHave(at, found.Kv.CreateRevision) == true ? AddPrevious(at, found) : 0;
            if (previous is not null && !isDeletion)
            {
                lastPuts[found.Kv.Key] = found.Kv;
            }

            begun = at.Main;
            return TryAdd(at, found, unreadBytes);
        }

        // A scan may end anywhere. The revision that the page has begun is completed.
        Revision next = ChangeScan.Run(state, range, from, until, Take);
        while (Next is null && next.Main == begun && next.Main < until.Main)
        {
            next = ChangeScan.Run(state, range, next, new Revision(begun + 1, 0), Take);
        }

        // Only fragments are made of a partial page.
        ReadPrevious(state, unread.Where(one => one.Event < Events.Count && (!IsPartial || watcher.WantsFragments)));
        return Next ?? next with { Sub = 0 };
    }

    private void ReadPrevious(in OpenState state, IEnumerable<(int Event, IndexedVersion Version)> unread)
    {
        var values = new PendingValues(state.View);
        List<(Event Event, Memory<byte> Stored)> targets = [];
        foreach ((int number, IndexedVersion version) in unread)
        {
            targets.Add((Events[number], Allocate(version.Length)));
            values.Add(version.At, targets[^1].Stored);
        }

        values.Resolve();
        targets.ForEach(static target => target.Event.PrevKv = UsualMessages.ParseKeyValue(target.Stored.Span, owner: target.Stored));
    }

    private KeyValue Parse(ReadOnlySpan<byte> stored)
    {
        if (stored.Length < UsualMessages.MinBorrowedBytes)
        {
            return UsualMessages.ParseKeyValue(stored);
        }

        Memory<byte> copy = Allocate(stored.Length);
        stored.CopyTo(copy.Span);
        return UsualMessages.ParseKeyValue(copy.Span, owner: copy);
    }

    private Memory<byte> Allocate(int bytes) =>
        Buffers is null || bytes < UsualMessages.MinBorrowedBytes ? GC.AllocateUninitializedArray<byte>(bytes) : Buffers.Take(bytes);

    public static Event ToEvent(Revision at, bool isDeletion, ReadOnlySpan<byte> keyValue)
    {
        KeyValue kv = UsualMessages.ParseKeyValue(keyValue);
        return isDeletion
            ? new Event { Type = Event.Types.EventType.Delete, Kv = new KeyValue { Key = kv.Key, ModRevision = at.Main } }
            : new Event { Type = Event.Types.EventType.Put, Kv = kv };
    }
}
