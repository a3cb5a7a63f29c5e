namespace Veche.Server.Limits;

/// <summary>
/// Hands out memory, and lets callers wait for it. They are served by fair queueing (Demers, Keshav and Shenker): a small demand overtakes large ones, and a large
/// one moves up with every byte that is handed out. Thread-safe.
/// </summary>
/// <param name="fits">Whether, with the first number of bytes taken, the second may be taken too. Called under the queue's lock.</param>
internal sealed class MemoryQueue(Func<long, long, bool> fits)
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<(long Finish, long Arrival), (long Bytes, TaskCompletionSource Taken)> _waiters = [];
    private long _bytes;
    private long _arrivals;
    private int _waiting;

    /// <summary>What each waiter would have got so far, if all were served a byte at a time.</summary>
    private long _round;

    /// <summary>What is taken.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    public int Waiters => Volatile.Read(ref _waiting);

    /// <summary>False when the caller would have to wait.</summary>
    public bool TryTake(long bytes)
    {
        lock (_lock)
        {
            bool isTaken = _waiting == 0 && fits(Bytes, bytes);
            Interlocked.Add(ref _bytes, isTaken ? bytes : 0);
            return isTaken;
        }
    }

    /// <exception cref="OperationCanceledException">Nothing is taken.</exception>
    public async Task TakeAsync(long bytes, CancellationToken cancellationToken)
    {
        var taken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        (long, long) place;
        lock (_lock)
        {
            place = (_round + bytes, _arrivals++);
            _waiters.Add(place, (bytes, taken));
            Interlocked.Increment(ref _waiting);
        }

        Serve();
        using (cancellationToken.UnsafeRegister(_ => Withdraw(place, taken), null))
        {
            await taken.Task.ConfigureAwait(false);
        }
    }

    /// <summary>Takes bytes whether they fit or not, or gives them back with a negative number.</summary>
    public void Add(long bytes)
    {
        Interlocked.Add(ref _bytes, bytes);
        if (bytes < 0)
        {
            Serve();
        }
    }

    /// <summary>More may fit now.</summary>
    public void Serve()
    {
        if (Waiters == 0)
        {
            return;
        }

        lock (_lock)
        {
            while (_waiting > 0 && _waiters.First() is var (place, (bytes, taken)) && fits(Bytes, bytes))
            {
                Interlocked.Add(ref _bytes, bytes);
                _round += (bytes / _waiting) + 1;
                _waiters.Remove(place);
                _waiting--;
                taken.SetResult();
            }
        }
    }

    private void Withdraw((long, long) place, TaskCompletionSource taken)
    {
        lock (_lock)
        {
            if (_waiters.Remove(place))
            {
                _waiting--;
                taken.SetCanceled();
            }
        }

        Serve();
    }
}
