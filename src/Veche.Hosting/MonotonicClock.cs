using System.Diagnostics;

namespace Veche.Hosting;

/// <summary>The system's clock in nanoseconds that never go back, for measuring and pacing. Decisions use <see cref="MemberClock"/>.</summary>
internal static class MonotonicClock
{
    public static long Read() =>
        Stopwatch.Frequency == 1_000_000_000 ? Stopwatch.GetTimestamp() : (long)(Stopwatch.GetTimestamp() * (1_000_000_000.0 / Stopwatch.Frequency));
}
