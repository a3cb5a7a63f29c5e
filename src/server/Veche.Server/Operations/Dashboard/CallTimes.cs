using System.Numerics;

namespace Veche.Server.Dashboard;

/// <summary>
/// How long calls took, counted by microseconds: one by one up to 8, then in eight equal steps between a power of two and the next. So a share of the calls
/// is known to an eighth of its time, and a call costs one interlocked addition.
/// </summary>
internal sealed class CallTimes
{
    private const int Steps = 8;
    private const int StepsLog = 3;

    /// <summary>More than a minute; longer calls count as that.</summary>
    private const int LongestLog = 26;

    private readonly int[] _counts = new int[Steps * (LongestLog - StepsLog + 2)];

    /// <summary>Counts one more. Called from any thread.</summary>
    public void Observe(TimeSpan time)
    {
        uint microseconds = (uint)Math.Clamp(time.Ticks / TimeSpan.TicksPerMicrosecond, 0, (1L << (LongestLog + 1)) - 1);
        int log = BitOperations.Log2(microseconds);
        int step = microseconds < Steps ? (int)microseconds : (Steps * (log - StepsLog + 1)) + (int)((microseconds >> (log - StepsLog)) - Steps);
        Interlocked.Increment(ref _counts[step]);
    }

    /// <summary>All that was counted until now.</summary>
    public int[] Read() => (int[])_counts.Clone();

    /// <summary>What was counted between two readings.</summary>
    public static CallLoad Between(int[] before, int[] now)
    {
        // Counts wrap around, and their difference does not mind.
        int[] counts = [.. now.Zip(before, static (later, earlier) => unchecked(later - earlier))];
        int calls = counts.Sum();
        return new CallLoad(calls, Within(counts, calls, 0.5), Within(counts, calls, 0.99));
    }

    /// <summary>How many microseconds a share of the calls took at most; 0 without calls. Within a step they count as evenly spread.</summary>
    private static int Within(int[] counts, int calls, double share)
    {
        double left = calls * share;
        for (int step = 0; step < counts.Length; step++)
        {
            if (counts[step] > 0 && counts[step] >= left)
            {
                return (int)Math.Ceiling(BeginOf(step) + ((BeginOf(step + 1) - BeginOf(step)) * left / counts[step]));
            }

            left -= counts[step];
        }

        return 0;
    }

    private static long BeginOf(int step) => step < Steps ? step : (long)(Steps + (step % Steps)) << ((step / Steps) - 1);
}

/// <summary>Calls of a stretch of time.</summary>
/// <param name="Calls">How many ended.</param>
/// <param name="HalfUs">Half of them took at most so many microseconds.</param>
/// <param name="MostUs">99 of 100 took at most so many microseconds.</param>
internal readonly record struct CallLoad(int Calls, int HalfUs, int MostUs);
