using System.Buffers;
using System.IO.Pipelines;
using Veche.Server.Http2;

namespace Veche.Server.Direct;

/// <summary>Sends an answer as it is made, no faster than the client takes it.</summary>
internal sealed class DirectBody(ClientStreams streams, ClientStream stream, bool hasBegun = false) : PipeWriter
{
    private readonly ArrayBufferWriter<byte> _made = new();

    /// <summary>The headers before the message have been sent.</summary>
    public bool HasBegun { get; private set; } = hasBegun;

    public override void Advance(int bytes) => _made.Advance(bytes);

    public override Memory<byte> GetMemory(int sizeHint = 0) => _made.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _made.GetSpan(sizeHint);

    /// <exception cref="OperationCanceledException">The client is gone, or the token says so.</exception>
    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        if (!HasBegun)
        {
            HasBegun = true;
            streams.SendHeaders(stream, DirectAnswer.First, isLast: false);
        }

        streams.SendData(stream, _made.WrittenSpan, isLast: false);
        await streams.DrainAsync(stream, cancellationToken).ConfigureAwait(false);
        _made.ResetWrittenCount();
        return default;
    }

    public override void CancelPendingFlush() => throw new NotSupportedException("The token of a flush cancels it.");

    public override void Complete(Exception? exception = null)
    {
        // The call ends its answer.
    }
}
