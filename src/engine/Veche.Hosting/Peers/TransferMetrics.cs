namespace Veche.Hosting;

/// <summary>Counters of snapshot transfers in one direction between this member and a peer. May be read from any thread.</summary>
public sealed class TransferMetrics
{
    private long _inFlight;
    private long _succeeded;
    private long _failed;

    /// <summary>Transfers in progress.</summary>
    public long InFlight => Interlocked.Read(ref _inFlight);

    /// <summary>Completed transfers.</summary>
    public long Succeeded => Interlocked.Read(ref _succeeded);

    /// <summary>Failed transfers.</summary>
    public long Failed => Interlocked.Read(ref _failed);

    /// <summary>Durations of completed transfers, in etcd's buckets from 0.1 to 51.2 seconds.</summary>
    public DurationHistogram Seconds { get; } = new(100_000_000, 10);

    /// <summary>One begins; returns when, for <see cref="End"/>.</summary>
    internal long Begin()
    {
        Interlocked.Increment(ref _inFlight);
        return MonotonicClock.Read();
    }

    internal void End(long begunNs, bool arrived)
    {
        Interlocked.Decrement(ref _inFlight);
        Interlocked.Increment(ref arrived ? ref _succeeded : ref _failed);
        if (arrived)
        {
            Seconds.Observe(MonotonicClock.Read() - begunNs);
        }
    }
}
