namespace Veche.Server.Services;

/// <summary>
/// Recognizes a call that etcd's Go client retries at this member, because it has no better one. A retry has the same request, and a timeout that
/// is shorter by at least its backoff of 25 ms. Behind a proxy it comes on another connection, and after any delay. Thread-safe.
/// </summary>
internal sealed class RedirectedCalls
{
    private const int MaxCalls = 16 << 10;

    private static readonly TimeSpan MinBackoff = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MinTimeLeft = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Retention = TimeSpan.FromSeconds(10);

    private readonly Dictionary<int, TimeSpan> _longestTimeouts = [];
    private DateTime _clearedAt;

    /// <summary>False when the call must be served here: it has come back, or has no time for a retry.</summary>
    public bool TryRedirect(object request, DateTime deadline, DateTime now)
    {
        (int hash, TimeSpan timeout) = (request.GetHashCode(), deadline - now);
        lock (_longestTimeouts)
        {
            if ((now - _clearedAt).Duration() > Retention)
            {
                _longestTimeouts.Clear();
                _clearedAt = now;
            }

            TimeSpan longest = _longestTimeouts.GetValueOrDefault(hash);
            if (timeout < MinTimeLeft || _longestTimeouts.Count == MaxCalls || timeout <= longest - MinBackoff)
            {
                return false;
            }

            _longestTimeouts[hash] = timeout > longest ? timeout : longest;
            return true;
        }
    }
}
