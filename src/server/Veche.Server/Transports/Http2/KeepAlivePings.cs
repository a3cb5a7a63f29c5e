namespace Veche.Server.Http2;

/// <summary>Finds out with a PING whether a silent client is still there.</summary>
/// <param name="after">Silence after which a PING is due; infinite for never.</param>
/// <param name="timeout">How long the client may then take to send anything.</param>
/// <param name="nowMs">When the connection began.</param>
internal sealed class KeepAlivePings(TimeSpan after, TimeSpan timeout, long nowMs)
{
    private const long NotSent = long.MaxValue;

    private long _receivedAtMs = nowMs;
    private long _sentAtMs = NotSent;

    /// <summary>The client has sent something.</summary>
    public void Received(long nowMs)
    {
        Volatile.Write(ref _receivedAtMs, nowMs);
        Volatile.Write(ref _sentAtMs, NotSent);
    }

    /// <summary>Whether to send a PING now. True once for each silence.</summary>
    public bool IsDue(long nowMs)
    {
        if (after == Timeout.InfiniteTimeSpan || Volatile.Read(ref _sentAtMs) != NotSent || nowMs - Volatile.Read(ref _receivedAtMs) < after.TotalMilliseconds)
        {
            return false;
        }

        Volatile.Write(ref _sentAtMs, nowMs);
        return true;
    }

    public bool IsOverdue(long nowMs) => Volatile.Read(ref _sentAtMs) is var sentAtMs and not NotSent && nowMs - sentAtMs > timeout.TotalMilliseconds;
}
