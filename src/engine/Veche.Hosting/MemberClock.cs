namespace Veche.Hosting;

/// <summary>
/// The time that a member's decisions depend on: deadlines, expiries and ages. What decides only how soon something happens (the pause before a retry, a
/// polling interval) and what only measures uses the system's clock, so a member keeps working while this one stands still.
/// </summary>
internal sealed class MemberClock
{
    /// <summary>Where a clock other than the system's starts. Its own timestamps may overflow as nanoseconds, and 0 means "never".</summary>
    private const long FirstNs = TimeSpan.TicksPerDay * TimeSpan.NanosecondsPerTick;

    private readonly long _origin;
    private long _firstNs = FirstNs;

    public MemberClock(TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(time);
        Time = time;
        IsSystem = time == TimeProvider.System;
        _origin = time.GetTimestamp();
    }

    public static MemberClock System { get; } = new(TimeProvider.System);

    public TimeProvider Time { get; }

    public bool IsSystem { get; }

    /// <summary>Nanoseconds that never go back.</summary>
    public long NowNs => IsSystem ? MonotonicClock.Read() : Volatile.Read(ref _firstNs) + (Time.GetElapsedTime(_origin).Ticks * TimeSpan.NanosecondsPerTick);

    public long NowMs => NowNs / 1_000_000;

    /// <summary>
    /// The time, to tell what happens from now on from what has happened. A clock that stands still cannot, so it moves on to its next millisecond.
    /// </summary>
    public long MarkNs()
    {
        if (!IsSystem)
        {
            Interlocked.Add(ref _firstNs, 1_000_000 - (NowNs % 1_000_000));
        }

        return NowNs;
    }

    /// <summary>For a timeout of a library that knows only the system's clock: there is none when the member has another.</summary>
    public TimeSpan InRealTime(TimeSpan timeout) => IsSystem ? timeout : Timeout.InfiniteTimeSpan;

    /// <summary>A token source that is cancelled after so long, or with one of the tokens.</summary>
    public Deadline Limit(TimeSpan after, CancellationToken first = default, CancellationToken second = default) => new(Time, after, first, second);

    /// <inheritdoc cref="Limit(TimeSpan, CancellationToken, CancellationToken)"/>
    public Deadline Limit(long afterMs, CancellationToken first = default, CancellationToken second = default) =>
        Limit(TimeSpan.FromMilliseconds(afterMs), first, second);
}
