namespace Veche.Hosting.Threads;

/// <summary>
/// Rings at a time that may be put off again and again. It has an urgent thread of its own, which does what is due by itself: a timer of the framework would
/// wake two threads for that, and the second one waits behind everything else that the pool has to do.
/// </summary>
internal sealed class Alarm : IDisposable
{
    /// <summary>Left to the collector: who sets an alarm that is being stopped must not fail for it.</summary>
    private readonly AutoResetEvent _earlier = new(false);
    private readonly MemberClock _clock;
    private readonly Action<long> _ring;
    private readonly Thread _thread;
    private long _dueNs = long.MaxValue;

    /// <summary>Until when the thread sleeps; 0 while it is awake, and looks by itself when to ring next.</summary>
    private long _sleepsUntilNs;
    private volatile bool _stopping;

    /// <param name="name">Of its thread.</param>
    /// <param name="clock">Of the times that are set.</param>
    /// <param name="ring">Called with the time that was set, never before it. To ring again, it is set again.</param>
    public Alarm(string name, MemberClock clock, Action<long> ring)
    {
        _clock = clock;
        _ring = ring;
        _thread = UrgentThread.Start(name, Run);
    }

    /// <summary>Sets when to ring next. A later time costs nothing: the thread wakes at the earlier one, looks, and sleeps on.</summary>
    public void Set(long dueNs)
    {
        Interlocked.Exchange(ref _dueNs, dueNs);
        if (dueNs < Interlocked.Read(ref _sleepsUntilNs))
        {
            _earlier.Set();
        }
    }

    /// <summary>Waits for the thread, unless it is the one that calls.</summary>
    public void Dispose()
    {
        _stopping = true;
        _earlier.Set();
        if (Environment.CurrentManagedThreadId != _thread.ManagedThreadId)
        {
            _thread.Join();
        }
    }

    private void Run()
    {
        while (!_stopping)
        {
            long dueNs = Interlocked.Read(ref _dueNs);
            long leftNs = dueNs - _clock.NowNs;
            if (leftNs <= 0)
            {
                // Forgotten before it rings: what is set from then on is the next time, even if it is the same.
                if (Interlocked.CompareExchange(ref _dueNs, long.MaxValue, dueNs) == dueNs)
                {
                    _ring(dueNs);
                }

                continue;
            }

            Interlocked.Exchange(ref _sleepsUntilNs, dueNs);
            if (Interlocked.Read(ref _dueNs) >= dueNs)
            {
                int leftMs = dueNs == long.MaxValue ? Timeout.Infinite : (int)Math.Min((leftNs + 999_999) / 1_000_000, int.MaxValue);
                long begunNs = MonotonicClock.Read();
                if (!_earlier.WaitOne(leftMs))
                {
                    UrgentThread.Woke(begunNs + (leftMs * 1_000_000L));
                }
            }

            Interlocked.Exchange(ref _sleepsUntilNs, 0);
        }
    }
}
