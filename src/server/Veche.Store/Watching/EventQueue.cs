using System.Runtime.InteropServices;

namespace Veche.Store.Watching;

/// <summary>An event that waits for a watcher.</summary>
internal readonly record struct QueuedEvent(Watcher Watcher, long Revision, StoredEvent Event);

/// <summary>The events that wait in one stream, in the order of their revisions. Under the hub's lock.</summary>
internal sealed class EventQueue(EventMemory memory)
{
    /// <summary>The size of a <see cref="QueuedEvent"/>.</summary>
    private const int SlotBytes = 24;

    /// <summary>About what the objects of a response take for each of its events.</summary>
    private const int ResponseOverheadBytes = 160;

    private List<QueuedEvent> _entries = [];
    private List<QueuedEvent>? _spare;
    private long _listBytes;

    public int Count => _entries.Count;

    public ReadOnlySpan<QueuedEvent> Entries => CollectionsMarshal.AsSpan(_entries);

    /// <summary>The keys and values of the events.</summary>
    public long PayloadBytes { get; private set; }

    /// <summary>What it keeps alive, with the events that other queues share.</summary>
    public long HeldBytes => PayloadBytes + _listBytes + ((long)Count * ResponseOverheadBytes);

    public void Add(QueuedEvent entry)
    {
        _entries.Add(entry);
        if (BeginsEvent(Count - 1))
        {
            PayloadBytes += entry.Event.Bytes(withPrevious: true);
            memory.Hold(entry.Event);
        }

        ChargeLists();
    }

    /// <summary>Takes the first revisions that fit a bound as responses. The caller gives the list to <see cref="Reuse"/>.</summary>
    /// <param name="maxBytes">The bound.</param>
    /// <param name="bytes">What they take; if not even the first fits, what that one would take.</param>
    public List<QueuedEvent> Take(long maxBytes, out long bytes)
    {
        int count = CountWithin(maxBytes, out bytes);
        Release(count);
        List<QueuedEvent> taken = _spare ?? [];
        _spare = null;
        if (count == Count)
        {
            (taken, _entries) = (_entries, taken);
        }
        else
        {
            taken.AddRange(Entries[..count]);
            _entries.RemoveRange(0, count);
        }

        ChargeLists();
        return taken;
    }

    /// <summary>Keeps an empty list for the next events.</summary>
    public void Reuse(List<QueuedEvent> list)
    {
        _spare = list;
        ChargeLists();
    }

    /// <summary>Frees all its memory.</summary>
    public void Clear()
    {
        Release(Count);
        _entries = [];
        _spare = null;
        ChargeLists();
    }

    /// <summary>All watchers share an event, and get it one after the other.</summary>
    private bool BeginsEvent(int index) => index == 0 || !ReferenceEquals(_entries[index - 1].Event, _entries[index].Event);

    private int CountWithin(long maxBytes, out long bytes)
    {
        bytes = PayloadBytes + ((long)Count * ResponseOverheadBytes);
        if (bytes <= maxBytes)
        {
            return Count;
        }

        int count = 0;
        long sum = 0;
        for (int i = 0; ; i++)
        {
            sum += ResponseOverheadBytes + (BeginsEvent(i) ? _entries[i].Event.Bytes(withPrevious: true) : 0);
            if (i + 1 < Count && _entries[i + 1].Revision == _entries[i].Revision)
            {
                continue;
            }

            if (sum > maxBytes)
            {
                bytes = count == 0 ? sum : bytes;
                return count;
            }

            (count, bytes) = (i + 1, sum);
        }
    }

    private void Release(int count)
    {
        for (int i = 0; i < count; i++)
        {
            if (BeginsEvent(i))
            {
                PayloadBytes -= _entries[i].Event.Bytes(withPrevious: true);
                memory.Release(_entries[i].Event);
            }
        }
    }

    private void ChargeLists()
    {
        long bytes = (long)SlotBytes * (_entries.Capacity + (_spare?.Capacity ?? 0));
        memory.Add(bytes - _listBytes);
        _listBytes = bytes;
    }
}
