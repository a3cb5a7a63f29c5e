using Veche.Replica;

namespace Veche.Hosting.Threads;

/// <summary>Logs each piece of one thread's work that took over half a second, with the part of it that took longest.</summary>
internal sealed class StallWatch(MemberClock clock, HostLog log)
{
    private const long StallNs = 500_000_000;

    private StallCause _work;
    private (StallCause Cause, long Ns) _wait;
    private long _beganNs;
    private long _waitBeganNs;
    private TimeSpan _pausedBefore;

    public void Begin(StallCause work) => (_work, _wait, _beganNs, _pausedBefore) = (work, default, clock.NowNs, GC.GetTotalPauseDuration());

    /// <summary>See <see cref="IReportsWaits.WaitsFor"/>.</summary>
    public void WaitsFor(StallCause? cause)
    {
        if (cause is { } begun)
        {
            (_wait.Cause, _waitBeganNs) = (begun, clock.NowNs);
        }
        else
        {
            _wait.Ns += clock.NowNs - _waitBeganNs;
        }
    }

    public void End()
    {
        long tookNs = clock.NowNs - _beganNs;
        if (tookNs > StallNs)
        {
            long pausedMs = (long)(GC.GetTotalPauseDuration() - _pausedBefore).TotalMilliseconds;
            log.Stalled(tookNs / 1_000_000, Describe(2 * _wait.Ns > tookNs ? _wait.Cause : _work), pausedMs);
        }
    }

    private static string Describe(StallCause cause) => cause switch
    {
        StallCause.Sync => "sync (writing the log to its disk)",
        StallCause.Flush => "flush (writing recent changes to the store's files)",
        StallCause.Merge => "merge (the store's files are written faster than they are merged)",
        StallCause.Collection => "collection (removing compacted history, or defragmenting)",
        StallCause.Scheduling => "scheduling (the process or its thread pool did not run)",
        _ => "apply (running committed commands)",
    };
}
