using System.Runtime.InteropServices;
using Google.Protobuf;
using Veche.Api;
using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store.Watching;

/// <summary>A change, shared by everybody who is told of it.</summary>
/// <param name="type">Put or delete.</param>
/// <param name="kv">What it led to.</param>
/// <param name="previous">What was there before, or null.</param>
internal sealed class StoredEvent(Event.Types.EventType type, KeyValue kv, KeyValue? previous)
{
    /// <summary>Room for what a key-value has beside key and value.</summary>
    private const int OverheadBytes = 32;

    private Event? _plain;
    private Event? _withPrevious;

    /// <summary>An event whose previous value may still be in the engine alone: see <see cref="ReadPrevious"/>.</summary>
    internal StoredEvent(Event.Types.EventType type, KeyValue kv, CurrentRecord before)
        : this(type, kv, before.Kv) => Before = before;

    /// <summary>Put or delete.</summary>
    public Event.Types.EventType Type => type;

    /// <summary>What it led to.</summary>
    public KeyValue Kv => kv;

    /// <summary>What was there before, or null.</summary>
    public KeyValue? Previous => Before.Reference is null ? Before.Kv : throw new InvalidOperationException("The previous value was not read.");

    internal CurrentRecord Before { get; private set; } = new(previous);

    /// <summary>The streams in whose queues it waits. Under the hub's lock.</summary>
    internal int Queues { get; set; }

    /// <summary>The previous value has not been read.</summary>
    internal bool LacksPrevious => Before.Reference is not null;

    /// <summary>Bytes of what it led to and, on demand, of what was there before, roughly.</summary>
    public long Bytes(bool withPrevious) => BytesOf(kv) + (withPrevious ? BytesOf(Before.Kv) : 0);

    /// <summary>Bytes of an event, roughly.</summary>
    public static long BytesOf(Event told) => BytesOf(told.Kv) + BytesOf(told.PrevKv);

    /// <summary>Reads the previous values that are not in memory. On the thread that applies, before it publishes the events.</summary>
    internal static void ReadPrevious(IReadOnlyList<StoredEvent> events, IKeyValueEngine engine, RecentValues? values)
    {
        for (int i = 0; i < events.Count; i++)
        {
            if (events[i].Before is { Reference: not null } before)
            {
                events[i].Before = new CurrentRecord(values?.Find(before.Reference) ?? before.Resolve(engine));
            }
        }
    }

    /// <summary>
    /// Copies the values that are still part of a log entry. An event that waits for a slow watcher would keep the whole entry in memory, beyond what its
    /// queue counts. On the thread that applies, before a watcher gets the event.
    /// </summary>
    internal void CopyBorrowedValues()
    {
        CopyIfBorrowed(kv);
        CopyIfBorrowed(Before.Kv);
    }

    private static void CopyIfBorrowed(KeyValue? one)
    {
        if (one is not null && MemoryMarshal.TryGetArray(one.Value.Memory, out ArraySegment<byte> value) && value.Count < value.Array!.Length)
        {
            one.Value = ByteString.CopyFrom(value.AsSpan());
        }
    }

    private static long BytesOf(KeyValue? one) => one is null ? 0 : one.Key.Length + one.Value.Length + OverheadBytes;

    /// <summary>As a watcher gets it. Made once, whoever comes first.</summary>
    public Event ToEvent(bool withPrevious) => withPrevious
        ? _withPrevious ??= new Event { Type = type, Kv = kv, PrevKv = Previous }
        : _plain ??= new Event { Type = type, Kv = kv };
}
