namespace Veche.Server.Http2;

/// <summary>
/// A token bucket for the frames that cost work and carry no request: resets, refused streams, PING, SETTINGS, PRIORITY, WINDOW_UPDATE, empty and unknown frames
/// (RFC 9113, 10.5). A connection with an empty bucket is not read until it has tokens again. Only the connection's reader uses it.
/// </summary>
internal sealed class ControlFrameBudget
{
    /// <summary>Enough to reset every stream of a full connection twice.</summary>
    public const int Burst = 20_000;

    public const int TokensPerSecond = 2_000;

    /// <summary>gRPC clients answer data with PING and WINDOW_UPDATE, as fast as the data comes.</summary>
    public const int TokensPerFrameSent = 4;

    private long _tokens = Burst;
    private long _refilledAtMs;
    private long _framesSent;

    public bool IsEmpty => _tokens <= 0;

    public void Spend(int tokens = 1) => _tokens -= tokens;

    /// <param name="nowMs">A monotonic clock.</param>
    /// <param name="framesSent">DATA and HEADERS frames sent on the connection so far.</param>
    public void Refill(long nowMs, long framesSent)
    {
        long earned = ((nowMs - _refilledAtMs) * TokensPerSecond / 1000) + ((framesSent - _framesSent) * TokensPerFrameSent);
        _tokens = Math.Min(_tokens + earned, Burst);
        _refilledAtMs = nowMs;
        _framesSent = framesSent;
    }
}
