using Veche.Server.Direct;
using Veche.Server.Limits;

namespace Veche.Server.Http2;

/// <summary>One stream of a client's connection (RFC 9113, 5.1). What concerns sending belongs to <see cref="ClientStreams"/>, under its lock.</summary>
internal sealed class ClientStream(int id, CallMemory memory)
{
    private int _receiveWindow = ConnectionLimits.StreamWindow(memory.Connection.Budget);

    public int Id => id;

    /// <summary>The stream owns a reference until it is closed.</summary>
    public CallMemory Memory => memory;

    /// <summary>What the request's content-length still announces; null without one.</summary>
    public long? AnnouncedBytes { get; set; }

    /// <summary>Bytes of the request that were consumed, and not yet returned to the client's window.</summary>
    public int ConsumedBytes { get; set; }

    /// <summary>The call, when it is answered directly; null when Kestrel has it.</summary>
    public DirectCall? Call { get; set; }

    /// <summary>The stream's identifier on the fallback connection; 0 when it is not there.</summary>
    public int FallbackId { get; set; }

    /// <summary>Completes when Kestrel's response headers have been written; null unless <see cref="DirectResponses"/> writes the stream's DATA.</summary>
    public TaskCompletionSource? HeadersSent { get; set; }

    /// <summary>Bytes of Kestrel's DATA that were not yet returned to its window for the stream.</summary>
    public int RelayedBytes { get; set; }

    /// <summary>Its DATA comes from Kestrel.</summary>
    public bool IsRelayed => FallbackId != 0 && HeadersSent is null;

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

    /// <summary>DATA that waits for a window or for the socket; null when none ever did.</summary>
    public Spool? Queued { get; set; }

    /// <summary>The field block that follows <see cref="Queued"/>.</summary>
    public byte[]? QueuedTrailers { get; set; }

    public bool HasQueued => Queued is { Length: > 0 };

    /// <summary>It is in the queue for the connection's window and socket.</summary>
    public bool WaitsForConnection { get; set; }

    /// <summary>Completes when nothing is queued any more.</summary>
    public TaskCompletionSource? Drained { get; set; }

    /// <summary>Changes what the client may still send on the stream, and returns it. Thread-safe.</summary>
    public int AddReceiveWindow(int bytes) => Interlocked.Add(ref _receiveWindow, bytes);
}
