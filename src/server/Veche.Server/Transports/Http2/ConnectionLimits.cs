using Veche.Server.Limits;

namespace Veche.Server.Http2;

/// <summary>The limits of one HTTP/2 connection that are not about memory.</summary>
/// <param name="MaxStreams">SETTINGS_MAX_CONCURRENT_STREAMS.</param>
/// <param name="PingAfter">Silence after which the member sends a PING; infinite for never.</param>
/// <param name="PingTimeout">How long the client may take to answer it.</param>
internal sealed record ConnectionLimits(int MaxStreams, TimeSpan PingAfter, TimeSpan PingTimeout)
{
    /// <summary>The flow-control window for requests on a connection. It is returned at once, so that one stream cannot stall the others.</summary>
    public const int ConnectionWindow = 4 << 20;

    /// <summary>A stream's window is returned in steps of this size.</summary>
    public const int WindowStepBytes = 128 << 10;

    /// <summary>Calls that are open, or reset and still running. The margin is for handlers that end a moment after their response.</summary>
    public long MaxCalls => (long)MaxStreams + Math.Max(MaxStreams, 16);

    /// <summary>The flow-control window for requests on a stream. The largest request always fits, so none waits for the member to read it.</summary>
    public static int StreamWindow(MemoryBudget budget) => budget.MaxJsonBytes + (2 * WindowStepBytes);
}
