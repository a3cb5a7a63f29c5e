using System.Globalization;

namespace Veche.Store.Tests.Engine;

/// <summary>What a call costs its own thread. Tests on other threads do not change it.</summary>
internal static class ThreadCosts
{
    public static long Allocated(Action call)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        call();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    /// <summary>The bytes that a call allocates once its pools and buffers are filled.</summary>
    public static long AllocatedWhenWarm(Action call) => Enumerable.Range(0, 4).Min(_ => Allocated(call));

    /// <summary>The bytes that a call reads from files, and the system calls that it takes for them.</summary>
    public static (long Bytes, long Calls) Reads(Action call)
    {
        Platform.NeedsLinux("/proc");
        static long Counter(string name) => long.Parse(
            File.ReadLines("/proc/thread-self/io").First(line => line.StartsWith(name, StringComparison.Ordinal))[name.Length..],
            CultureInfo.InvariantCulture);

        (long bytes, long calls) = (Counter("rchar:"), Counter("syscr:"));
        call();
        return (Counter("rchar:") - bytes, Counter("syscr:") - calls);
    }
}
