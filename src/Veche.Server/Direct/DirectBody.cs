using System.IO.Pipelines;
using Veche.Server.Http2;
using Veche.Server.Limits;

namespace Veche.Server.Direct;

/// <summary>Sends an answer as it is made, no faster than the client takes it.</summary>
internal sealed class DirectBody(ClientStreams streams, ClientStream stream, bool hasBegun = false) : PipeWriter
{
    private const int MinBufferBytes = 64 << 10;

    private byte[] _buffer = [];
    private int _length;

    /// <summary>The headers before the message have been sent.</summary>
    public bool HasBegun { get; private set; } = hasBegun;

    public override void Advance(int bytes) => _length += bytes;

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (_buffer.Length - _length < Math.Max(1, sizeHint))
        {
            byte[] larger = ResponseBuffers.Rent(Math.Max(MinBufferBytes, _length + Math.Max(_length, sizeHint)));
            _buffer.AsSpan(0, _length).CopyTo(larger);
            ResponseBuffers.Return(_buffer);
            _buffer = larger;
        }

        return _buffer.AsMemory(_length);
    }

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <exception cref="OperationCanceledException">The client is gone, or the token says so.</exception>
    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        WriteFrames();
        await streams.DrainAsync(stream, cancellationToken).ConfigureAwait(false);
        return default;
    }

    public override void CancelPendingFlush() => throw new NotSupportedException("The token of a flush cancels it.");

    /// <summary>What is not flushed leaves with the call's trailers.</summary>
    public override void Complete(Exception? exception = null) => WriteFrames();

    private void WriteFrames()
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
