namespace Veche.Proxy.Tests;

/// <summary>A clock whose timers ring when a test says so.</summary>
internal sealed class ManualTime : TimeProvider
{
    private readonly Lock _lock = new();
    private readonly List<Ringer> _timers = [];

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Ringer(this, () => callback(state));
        lock (_lock)
        {
            _timers.Add(timer);
        }

        return timer;
    }

    /// <summary>Every timer rings once.</summary>
    public void Ring()
    {
        Ringer[] timers;
        lock (_lock)
        {
            timers = [.. _timers];
        }

        foreach (Ringer timer in timers)
        {
            timer.Callback();
        }
    }

    private sealed class Ringer(ManualTime time, Action callback) : ITimer
    {
        public Action Callback => callback;

        public bool Change(TimeSpan dueTime, TimeSpan period) => true;

        public void Dispose()
        {
            lock (time._lock)
            {
                time._timers.Remove(this);
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
