using Veche.Server.Direct;
using Veche.Server.Limits;

namespace Veche.Server.Http2;

/// <summary>One stream of a client's connection (RFC 9113, 5.1). What concerns sending belongs to <see cref="ClientStreams"/>, under its lock.</summary>
internal sealed class ClientStream(int id, CallMemory memory)
{
    private int _receiveWindow = memory.Connection.Budget.WindowBytes;

    public int Id => id;

    /// <summary>The stream owns a reference until it is closed.</summary>
    public CallMemory Memory => memory;

    /// <summary>The request has gRPC's content type.</summary>
    public bool IsGrpc { get; set; }

    /// <summary>The call, when it is answered directly; null when Kestrel has it.</summary>
    public DirectCall? Call { get; set; }

    /// <summary>Takes the DATA of a direct call that streams.</summary>
    public DirectRequests? Requests { get; set; }

    /// <summary>The stream's identifier on the fallback connection; 0 when it is not there.</summary>
    public int FallbackId { get; set; }

    /// <summary>Completes when Kestrel's response headers have been written; null unless <see cref="DirectResponses"/> writes the stream's DATA.</summary>
    public TaskCompletionSource? HeadersSent { get; set; }

    /// <summary>Its DATA comes from Kestrel, which must be told of the client's window.</summary>
    public bool IsRelayed => FallbackId != 0 && HeadersSent is null;

    /// <summary>The response headers are sent or queued.</summary>
    public bool HasResponseHeaders { get; set; }

    /// <summary>END_STREAM is sent or queued.</summary>
    public bool IsResponseComplete { get; set; }

    public bool TakesNoMoreData => IsClosed || IsResponseComplete;

    /// <summary>Half-closed (remote).</summary>
    public bool HasReceivedEnd { get; set; }

    /// <summary>Half-closed (local).</summary>
    public bool HasSentEnd { get; set; }

    public bool IsClosed { get; set; }

    /// <summary>The RST_STREAM that follows the queued response.</summary>
    public Http2Error? ResetAfterResponse { get; set; }

    /// <summary>The client's flow-control window for the stream. SETTINGS can make it negative.</summary>
    public long SendWindow { get; set; }

    /// <summary>Frames that wait for a window, in order; null when none ever did.</summary>
    public Queue<QueuedFrame>? Queued { get; set; }

    public bool HasQueued => Queued is { Count: > 0 };

    /// <summary>It is in the queue for the connection's window.</summary>
    public bool WaitsForConnectionWindow { get; set; }

    /// <summary>Seconds in which other calls waited for memory while this stream sent nothing.</summary>
    public int StalledSeconds { get; set; }

    /// <summary>Completes when nothing is queued any more.</summary>
    public TaskCompletionSource? Drained { get; set; }

    /// <summary>Changes what the client may still send on the stream, and returns it. Thread-safe.</summary>
    public int AddReceiveWindow(int bytes) => Interlocked.Add(ref _receiveWindow, bytes);
}
