namespace Veche.Archive;

/// <summary>
/// An archive keeps the times that its writers' clocks showed. Where they run backwards, a clock was wrong before that place or after it, and nothing says which.
/// </summary>
internal static class ClockSteps
{
    /// <summary>Members' clocks may differ by so much, and a follower may apply so much later than the leader.</summary>
    private const long ToleranceMs = 5000;

    /// <summary>Whether a clock was set back between two readings, in milliseconds.</summary>
    public static bool RunsBackwards(long firstMs, long thenMs) => thenMs < firstMs - ToleranceMs;

    /// <summary>The time of what comes later. It never falls by a small difference, and does not stay ahead with a clock that was corrected.</summary>
    public static long Next(long firstMs, long thenMs) => RunsBackwards(firstMs, thenMs) ? thenMs : Math.Max(firstMs, thenMs);
}
