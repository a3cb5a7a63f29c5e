namespace Veche.Simulation;

/// <summary>What is to happen when.</summary>
internal enum EventKind : byte
{
    /// <summary>A message reaches a member.</summary>
    Deliver,

    /// <summary>A member's timer rings.</summary>
    Tick,

    /// <summary>A member's disk has done what it was given.</summary>
    LogDone,

    /// <summary>A snapshot reaches the member it is for.</summary>
    SnapshotArrives,

    /// <summary>A request reaches a member.</summary>
    Request,

    /// <summary>A call between members, or its reply, arrives.</summary>
    Call,

    /// <summary>A member looks at its leases and its disk.</summary>
    Sweep,

    /// <summary>An answer reaches a client.</summary>
    Reply,

    /// <summary>A client does its next thing, or stops waiting for an answer.</summary>
    ClientWakes,

    /// <summary>A member hears that its connection to another broke.</summary>
    Unreachable,

    /// <summary>A member does something of its own: <see cref="ScheduledEvent.Payload"/> is what.</summary>
    Own,

    /// <summary>Anything rare: <see cref="ScheduledEvent.Payload"/> is what to do.</summary>
    Action,
}

/// <summary>Something that will happen.</summary>
/// <param name="TimeNs">When.</param>
/// <param name="Kind">What.</param>
/// <param name="Target">To which member or client; -1 to nobody.</param>
/// <param name="Incarnation">Of the target: what was on its way to an earlier one is lost.</param>
/// <param name="Number">A number that belongs to it.</param>
/// <param name="Payload">An object that belongs to it.</param>
internal readonly record struct ScheduledEvent(long TimeNs, EventKind Kind, int Target, int Incarnation, long Number, object? Payload);

/// <summary>
/// Events in order of time, and of scheduling at one time. A heap, four children to a node, of no more than what decides the order: the events
/// themselves stay where they are. This is the hottest place of a simulation.
/// </summary>
internal sealed class EventQueue
{
    private const int Children = 4;

    /// <summary>Bits of a tag that say where an event is kept; a world that does not come to rest ends long before there are so many.</summary>
    private const int SlotBits = 23;

    private Key[] _heap = new Key[1024];
    private ScheduledEvent[] _events = new ScheduledEvent[1024];

    /// <summary>Places where no event is kept, the last of them to be used first.</summary>
    private int[] _free = new int[1024];

    private int _freeCount;
    private int _count;
    private long _order;

    /// <summary>When an event is due; and its tag: which it was in the order of scheduling, and in the lowest bits where it is kept.</summary>
    private readonly record struct Key(long TimeNs, long Tag)
    {
        public static bool operator <(in Key left, in Key right) => left.TimeNs < right.TimeNs || (left.TimeNs == right.TimeNs && left.Tag < right.Tag);

        public static bool operator >(in Key left, in Key right) => right < left;
    }

    public int Count => _count;

    public long NextTimeNs => _heap[0].TimeNs;

    public void Add(long timeNs, EventKind kind, int target, int incarnation, long number, object? payload)
    {
        // Those that are free are as many as were taken, so without one the next was never used.
        int slot = _freeCount > 0 ? _free[--_freeCount] : NewSlot();
        _events[slot] = new ScheduledEvent(timeNs, kind, target, incarnation, number, payload);
        Key[] heap = _heap;
        var key = new Key(timeNs, (_order++ << SlotBits) | (long)slot);
        int hole = _count++;
        while (hole > 0 && (hole - 1) / Children is var parent && key < heap[parent])
        {
            heap[hole] = heap[parent];
            hole = parent;
        }

        heap[hole] = key;
    }

    /// <summary>Puts an event off, to a later time and behind what is already there.</summary>
    public void Postpone(in ScheduledEvent scheduled, long timeNs) => Add(timeNs, scheduled.Kind, scheduled.Target, scheduled.Incarnation, scheduled.Number, scheduled.Payload);

    public ScheduledEvent Take()
    {
        Key[] heap = _heap;
        int slot = (int)(heap[0].Tag & ((1L << SlotBits) - 1));
        ScheduledEvent first = _events[slot];
        _events[slot] = default;
        _free[_freeCount++] = slot;
        int count = --_count;
        Key last = heap[count];
        int hole = 0;
        for (int child = 1; child < count; child = (Children * hole) + 1)
        {
            int end = Math.Min(child + Children, count);
            for (int other = child + 1; other < end; other++)
            {
                if (heap[other] < heap[child])
                {
                    child = other;
                }
            }

            if (!(heap[child] < last))
            {
                break;
            }

            heap[hole] = heap[child];
            hole = child;
        }

        heap[hole] = last;
        return first;
    }

    private int NewSlot()
    {
        if (_count == _heap.Length)
        {
            if (_count >= 1 << SlotBits)
            {
                throw new InvalidOperationException($"More than {1 << SlotBits} events wait.");
            }

            Array.Resize(ref _heap, _heap.Length * 2);
            Array.Resize(ref _events, _events.Length * 2);
            Array.Resize(ref _free, _free.Length * 2);
        }

        return _count;
    }
}
