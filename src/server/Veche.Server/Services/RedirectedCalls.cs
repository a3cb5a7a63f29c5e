namespace Veche.Server.Services;

/// <summary>
/// Recognizes a call that etcd's Go client retries at this member, because it has no better one. A retry has the same request and deadline, and comes after
/// a backoff of 25 ms. Behind a proxy it comes on another connection. Thread-safe.
/// </summary>
internal sealed class RedirectedCalls
{
    /// <summary>Deadlines of one call differ by the network's jitter. Those in neighbouring slots count as equal.</summary>
    private const long SlotTicks = 8 * TimeSpan.TicksPerMillisecond;
    private const int MaxShift = 128;
    private const int MaxCalls = 16 << 10;

    private static readonly TimeSpan MinTimeLeft = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Retention = TimeSpan.FromSeconds(10);

    private readonly Dictionary<(int Request, long Slot), DateTime> _redirectedAt = [];
    private DateTime _clearedAt;

    /// <summary>False when the call must be served here: it has come back, or has no time for a retry.</summary>
    public bool TryRedirect(object request, DateTime deadline, DateTime now)
    {
        (int hash, long slot) = (request.GetHashCode(), deadline.Ticks / SlotTicks);
        bool CameBefore(int shift) => _redirectedAt.TryGetValue((hash, slot - shift), out DateTime first) && IsRetry((now - first).Ticks / SlotTicks, shift);
        lock (_redirectedAt)
        {
            if ((now - _clearedAt).Duration() > Retention)
            {
                _redirectedAt.Clear();
                _clearedAt = now;
            }

            if (deadline - now < MinTimeLeft || _redirectedAt.Count == MaxCalls || Enumerable.Range(-MaxShift, 2 * MaxShift).Any(CameBefore))
            {
                return false;
            }

            _redirectedAt.TryAdd((hash, slot), now);
            return true;
        }
    }

    /// <summary>In slots. A slow proxy shifts the deadline, by a part of the time that the client has spent. An equal new call has spent none.</summary>
    private static bool IsRetry(long elapsed, int shift) =>
        Math.Abs(shift) <= 1 ? elapsed >= 2 : elapsed - shift is var spent && spent >= 3 + (2 * Math.Abs(shift)) && spent <= 3 * MaxShift;
}
