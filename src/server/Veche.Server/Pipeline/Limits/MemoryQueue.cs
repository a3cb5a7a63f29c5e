namespace Veche.Server.Limits;

/// <summary>Memory that a <see cref="MemoryQueue"/> has handed out. The default holds none.</summary>
internal readonly record struct Reservation(MemoryQueue? Queue, long Bytes) : IDisposable
{
    public void Dispose() => Queue?.Resize(this, 0);
}

/// <summary>
/// Hands out memory, and lets callers wait for it. Demands of about one size are served in order, and the size that holds least goes next. So neither large
/// nor small demands starve. Thread-safe.
/// </summary>
/// <param name="fits">Gets what is taken, a demand, and whether no other of its size holds memory. Called under the queue's lock.</param>
/// <param name="parent">Must have the memory too.</param>
internal sealed class MemoryQueue(Func<long, long, bool, bool> fits, MemoryQueue? parent = null)
{
    private readonly Dictionary<long, SizeClass> _sizes = [];
    private long _bytes;
    private long _turns;
    private int _waiting;

    /// <summary>What is taken, or waits for the parent.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    public int Waiters => Volatile.Read(ref _waiting);

    /// <summary>A queue with a limit. The first demand of each size passes as long as anything is left.</summary>
    public static MemoryQueue Within(Func<long> maxBytes) => new((taken, bytes, isFirst) => taken + (isFirst ? 0 : bytes) < maxBytes());

    /// <summary>False when the caller would have to wait.</summary>
    public bool TryTake(long bytes, out Reservation taken)
    {
        lock (_sizes)
        {
            bool isFirst = SizeOf(bytes) is { Bytes: 0, Waiters.Count: 0 };
            bool isTaken = (_waiting == 0 || isFirst) && fits(_bytes, bytes, isFirst) && parent?.TryTake(bytes, out _) != false;
            Move(0, isTaken ? bytes : 0);
            taken = isTaken ? new Reservation(this, bytes) : default;
            return isTaken;
        }
    }

    /// <exception cref="OperationCanceledException">Nothing is taken.</exception>
    public async ValueTask<Reservation> TakeAsync(long bytes, CancellationToken cancellationToken)
    {
        if (TryTake(bytes, out Reservation taken))
        {
            return taken;
        }

        LinkedListNode<(long, TaskCompletionSource Taken)> waiter = new((bytes, new(TaskCreationOptions.RunContinuationsAsynchronously)));
        lock (_sizes)
        {
            SizeOf(bytes).Waiters.AddLast(waiter);
            Interlocked.Increment(ref _waiting);
        }

        Serve();
        try
        {
            await waiter.Value.Taken.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
            if (parent is not null && bytes > 0)
            {
                await parent.TakeAsync(bytes, cancellationToken).ConfigureAwait(false);
            }

            return new Reservation(this, bytes);
        }
        catch (OperationCanceledException)
        {
            lock (_sizes)
            {
                Move(waiter.List is null ? bytes : 0, 0);
                _waiting -= waiter.List is null ? 0 : 1;
                waiter.List?.Remove(waiter);
            }

            Serve();
            throw;
        }
    }

    /// <summary>Changes what a holder has, whether that fits or not.</summary>
    public Reservation Resize(Reservation held, long bytes)
    {
        parent?.Resize(held, bytes);
        lock (_sizes)
        {
            Move(held.Bytes, bytes);
        }

        Serve();
        return new Reservation(this, bytes);
    }

    /// <summary>More may fit now.</summary>
    public void Serve()
    {
        if (Waiters == 0)
        {
            return;
        }

        lock (_sizes)
        {
            while (_sizes.Values.Where(static size => size.Waiters.Count > 0).MinBy(static size => (size.Bytes, size.LastTurn)) is { } next
                && next.Waiters.First!.Value is var (bytes, taken) && fits(_bytes, bytes, next.Bytes == 0))
            {
                Move(0, bytes);
                next.LastTurn = ++_turns;
                next.Waiters.RemoveFirst();
                _waiting--;
                taken.SetResult();
            }
        }
    }

    private SizeClass SizeOf(long bytes) => _sizes.GetValueOrDefault(long.Log2(bytes)) ?? (_sizes[long.Log2(bytes)] = new());

    private void Move(long from, long to)
    {
        SizeOf(from).Bytes -= from;
        SizeOf(to).Bytes += to;
        Interlocked.Add(ref _bytes, to - from);
    }

    private sealed class SizeClass
    {
        public long Bytes { get; set; }

        public long LastTurn { get; set; }

        public LinkedList<(long Bytes, TaskCompletionSource Taken)> Waiters { get; } = new();
    }
}
