using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;
using Veche.Server.Direct;
using Veche.Server.Limits;

namespace Veche.Server.Http;

/// <summary>Gives gRPC the messages of a <see cref="RequestBody"/>, each when it is whole.</summary>
internal sealed class GrpcRequestReader(CallMemory call) : PipeReader, IRequestBodyPipeFeature
{
    private ReadOnlySequence<byte> _buffer;

    PipeReader IRequestBodyPipeFeature.Reader => this;

    /// <summary>The length of the first message, with its prefix. The body must have the prefix.</summary>
    public static long FramedLengthOf(RequestBody body)
    {
        Span<byte> prefix = stackalloc byte[DirectCall.PrefixBytes];
        for (int filled = 0, bytes; filled < prefix.Length; filled += bytes)
        {
            ReadOnlySpan<byte> part = body.Peek(filled);
            bytes = Math.Min(part.Length, prefix.Length - filled);
            part[..bytes].CopyTo(prefix[filled..]);
        }

        return prefix.Length + (long)BinaryPrimitives.ReadUInt32BigEndian(prefix[1..]);
    }

    /// <summary>The next message with its prefix. Only the prefix of one that is too long, and whatever is left of one that the body's end cuts short.</summary>
    public static async ValueTask<byte[]> NextAsync(CallMemory call, CancellationToken cancellationToken)
    {
        long length = DirectCall.PrefixBytes;
        long arrived = await call.Body.WaitAsync(length, cancellationToken).ConfigureAwait(false);
        if (arrived >= length && FramedLengthOf(call.Body) is var framed && framed - length <= call.Connection.Budget.MaxMessageBytes)
        {
            // gRPC waits for the end of a unary call's body. That wait must come before the reservation.
            length = framed + (call.IsBrief ? 1 : 0);
            arrived = await call.Body.WaitAsync(length, cancellationToken).ConfigureAwait(false);
        }

        return await call.Body.TakeAsync((int)Math.Min(arrived, length), cancellationToken).ConfigureAwait(false);
    }

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        _buffer = _buffer.IsEmpty ? new(await NextAsync(call, cancellationToken).ConfigureAwait(false)) : _buffer;
        return new ReadResult(_buffer, isCanceled: false, call.Body.IsAtEnd);
    }

    public override bool TryRead(out ReadResult result)
    {
        result = new ReadResult(_buffer, isCanceled: false, call.Body.IsAtEnd);
        return !_buffer.IsEmpty || result.IsCompleted;
    }

    public override void AdvanceTo(SequencePosition consumed) => _buffer = _buffer.Slice(consumed) is { IsEmpty: false } rest ? rest : default;

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => AdvanceTo(consumed);

    public override void CancelPendingRead() => throw new NotSupportedException("The token of a read cancels it.");

    public override void Complete(Exception? exception = null) => _buffer = default;
}
