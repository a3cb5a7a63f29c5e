namespace Veche.Server.Admission;

/// <summary>
/// Whether a committed entry has waited for longer than the bound to be applied. A count cannot tell: a busy cluster commits thousands of entries while one
/// member pauses for a fraction of a second. It times one entry at a time, from the call that first sees it. Safe to use from any thread.
/// </summary>
/// <param name="boundMs">What is too long, in milliseconds.</param>
internal sealed class ApplyLag(int boundMs)
{
    private readonly Lock _lock = new();
    private long _timedIndex;
    private long _sinceMs;

    public bool IsOverBound(long commitIndex, long appliedIndex, long nowMs)
    {
        lock (_lock)
        {
            if (appliedIndex >= _timedIndex)
            {
                (_timedIndex, _sinceMs) = (commitIndex, nowMs);
            }

            return nowMs - _sinceMs >= boundMs;
        }
    }
}
