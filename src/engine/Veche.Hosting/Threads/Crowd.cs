namespace Veche.Hosting.Threads;

/// <summary>
/// Whether others want the processor so much that this process gets it late. Judged by threads that sleep until a time and wake after it. Then urgent threads
/// go first for a while; whether that is still needed shows only without it, so it ends by itself, and lasts longer each time that it is needed again soon.
/// </summary>
/// <param name="startedNs">When the process began. It is taken for crowded at first: a member that starts has no time to lose.</param>
internal sealed class Crowd(long startedNs)
{
    /// <summary>So late a thread wakes only where many wait for their turn: a member's own load makes it wait for a few milliseconds.</summary>
    private const long LateNs = 50_000_000;

    /// <summary>Enough for a member that starts to be heard; its first seconds of work should not pay for more.</summary>
    private const long AtStartNs = 2_000_000_000;

    private const long ShortestNs = 10_000_000_000;
    private const long LongestNs = 600_000_000_000;

    private long _lastsNs = ShortestNs;
    private long _untilNs = startedNs + AtStartNs;

    /// <summary>To be called by each thread that has slept until a time.</summary>
    /// <param name="wantedNs">The time.</param>
    /// <param name="nowNs">When it woke.</param>
    /// <returns>Whether it is crowded.</returns>
    public bool Judge(long wantedNs, long nowNs)
    {
        if (nowNs >= _untilNs && nowNs - wantedNs > LateNs)
        {
            _lastsNs = nowNs - _untilNs < _lastsNs ? Math.Min(2 * _lastsNs, LongestNs) : ShortestNs;
            _untilNs = nowNs + _lastsNs;
        }

        return nowNs < _untilNs;
    }
}
