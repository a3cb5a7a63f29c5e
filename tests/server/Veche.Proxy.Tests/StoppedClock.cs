namespace Veche.Proxy.Tests;

/// <summary>A clock that moves only on command, and whose timers never fire by themselves.</summary>
internal sealed class StoppedClock : TimeProvider
{
    public TimeSpan Elapsed { get; set; }

    /// <summary>Runs on the thread that begins a timed wait, so a test can act at exactly that point. Its argument fires the timer.</summary>
    public Action<Action> TimerCreated { get; set; } = static _ => { };

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Elapsed.Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        TimerCreated(() => callback(state));
        return System.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }
}
