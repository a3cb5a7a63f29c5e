using Veche.Archive;

namespace Veche.Hosting.Archiving;

/// <summary>The wall clock, checked against the monotonic one.</summary>
internal sealed class ArchiveClock(TimeProvider time)
{
    private long? _offsetMs;
    private long? _provenOffsetMs;

    public long WallMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    public long MonotonicMs => (long)time.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>By how many milliseconds the wall clock was set since the last call; 0 for too few to matter. For one thread.</summary>
    public long TakeStep()
    {
        long now = WallMs - MonotonicMs;
        long before = _offsetMs ?? now;
        _offsetMs = now;
        return ClockSteps.RunsBackwards(before, now) || ClockSteps.RunsBackwards(now, before) ? now - before : 0;
    }

    /// <summary>
    /// A time that has surely come, for deleting: the end of the archive at the first call, plus what has passed since. No step forward adds to it, not even
    /// one before the start. For one thread.
    /// </summary>
    public long ProvenMs(ArchiveCatalog catalog)
    {
        _provenOffsetMs ??= Math.Min(WallMs, catalog.Latest?.EndTimeMs ?? long.MaxValue) - MonotonicMs;
        return Math.Min(WallMs, _provenOffsetMs.Value + MonotonicMs);
    }
}
