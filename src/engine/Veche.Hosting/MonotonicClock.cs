using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Veche.Hosting;

/// <summary>The system's clock in nanoseconds that never go back, for measuring and pacing. Decisions use <see cref="MemberClock"/>.</summary>
internal static partial class MonotonicClock
{
    /// <summary>Linux: CLOCK_BOOTTIME. The clock of <see cref="Stopwatch"/> stops while the machine is suspended, so a lease would outlast its time.</summary>
    private const int BootTime = 7;

    public static long Read() => OperatingSystem.IsLinux() && GetTime(BootTime, out TimeSpec now) == 0
        ? (now.Seconds * 1_000_000_000L) + now.Nanoseconds
        : (long)(Stopwatch.GetTimestamp() * (1_000_000_000.0 / Stopwatch.Frequency));

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    [SuppressGCTransition]
    private static partial int GetTime(int clock, out TimeSpec time);

    private readonly record struct TimeSpec(nint Seconds, nint Nanoseconds);
}
