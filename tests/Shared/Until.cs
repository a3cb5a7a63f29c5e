using System.Runtime.CompilerServices;

namespace Veche.Tests;

/// <summary>The one way to poll. It has no deadline of its own: <see cref="TimeLimit"/> ends a test that hangs, and names the condition.</summary>
internal static class Until
{
    /// <summary>For a timeout or a time to live that a test is not about. No test lives to see it.</summary>
    public static readonly TimeSpan Never = TimeSpan.FromDays(1);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    public static Task UntilAsync(
        Func<bool> holds,
        [CallerArgumentExpression(nameof(holds))] string condition = "", [CallerFilePath] string file = "", [CallerLineNumber] int line = 0) =>
        UntilAsync(() => Task.FromResult(holds()), condition, file, line);

    public static async Task UntilAsync(
        Func<Task<bool>> holds,
        [CallerArgumentExpression(nameof(holds))] string condition = "", [CallerFilePath] string file = "", [CallerLineNumber] int line = 0)
    {
        using IDisposable waiting = TimeLimit.Report(() => $"waits at {Path.GetFileName(file)}:{line} until {condition}");
        while (!await holds())
        {
            // From the end of the check: one that takes longer than the interval would otherwise keep a core busy.
            using var ticks = new PeriodicTimer(Interval);
            await ticks.WaitForNextTickAsync();
        }
    }
}
