using System.IO.Pipelines;
using Veche.Server.Http2;
using Veche.Server.Limits;

namespace Veche.Server.Direct;

/// <summary>Passes an answer to its stream as it is made. What the client cannot take yet is spooled; a flush waits until it has.</summary>
internal sealed class DirectBody(ClientStreams streams, ClientStream stream, bool hasBegun = false) : PipeWriter
{
    /// <summary>With the heads of its frames it stays below 64 KiB: the most that Linux sends as one packet, and a size of the pool's buffers.</summary>
    public const int PieceBytes = 63 << 10;

    private byte[] _buffer = [];
    private int _length;

    /// <summary>The headers before the message have been sent.</summary>
    public bool HasBegun { get; private set; } = hasBegun;

    public override void Advance(int bytes)
    {
        _length += bytes;
        if (_length >= PieceBytes)
        {
            Complete();
            streams.Flush();
        }
    }

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (_buffer.Length - _length < Math.Max(1, sizeHint))
        {
            Complete();
            _buffer = ResponseBuffers.Rent(Math.Max(PieceBytes, sizeHint));
        }

        return _buffer.AsMemory(_length);
    }

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <exception cref="OperationCanceledException">The client is gone, or the token says so.</exception>
    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        Complete();
        await streams.DrainAsync(stream, cancellationToken).ConfigureAwait(false);
        return default;
    }

    public override void CancelPendingFlush() => throw new NotSupportedException("The token of a flush cancels it.");

    /// <summary>Writes the frames. They leave with the next flush, or with the call's trailers.</summary>
    public override void Complete(Exception? exception = null)
    {
        if (!HasBegun)
        {
            HasBegun = true;
            streams.SendHeaders(stream, DirectAnswer.First, isLast: false);
        }

        streams.SendData(stream, _buffer.AsSpan(0, _length), isLast: false);
        ResponseBuffers.Return(_buffer);
        (_buffer, _length) = ([], 0);
    }
}
