using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;

namespace Veche.Server.Limits;

/// <summary>Charges a call for its buffered request body, and reads no more of a large request until there is memory for all of it.</summary>
/// <param name="body">The body.</param>
/// <param name="call">The call.</param>
/// <param name="openWindow">Lets the client of the HTTP/2 front send so much more; the front charges each DATA frame. Null without the front.</param>
/// <param name="lengthOf">Gets a request's length from its beginning. Null for a call that may last, whose reservation would hold up others.</param>
internal sealed class MeteredRequestBody(PipeReader body, CallMemory call, Action<long>? openWindow = null, Func<ReadOnlySequence<byte>, long>? lengthOf = null)
    : PipeReader, IRequestBodyPipeFeature
{
    private ReadOnlySequence<byte> _buffer;

    /// <summary>Bytes that an earlier read has returned, and that are not consumed.</summary>
    private long _seenBytes;

    /// <summary>What the reader needs in one piece, at least.</summary>
    private long _neededBytes;

    /// <summary>Ends the wait for memory.</summary>
    public CancellationToken Aborted { get; init; }

    PipeReader IRequestBodyPipeFeature.Reader => this;

    /// <exception cref="Grpc.Core.RpcException">There is no memory for more of the request.</exception>
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (_neededBytes > _seenBytes && call.ReservedRequestBytes == 0)
        {
            await call.ReserveRequestAsync(_neededBytes, Aborted).ConfigureAwait(false);
        }

        openWindow?.Invoke(call.Connection.Budget.WindowBytes + _neededBytes - call.UnconsumedBytes);
        return Charge(await body.ReadAsync(cancellationToken).ConfigureAwait(false));
    }

    public override bool TryRead(out ReadResult result)
    {
        if (!body.TryRead(out result))
        {
            return false;
        }

        Charge(result);
        return true;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        long bytes = _buffer.Slice(0, consumed).Length;
        _seenBytes -= bytes;
        _neededBytes = _buffer.Slice(consumed, examined).Length;
        if (lengthOf is not null && _neededBytes >= call.Connection.Budget.WindowBytes / 2)
        {
            _neededBytes = Math.Max(_neededBytes, Math.Min(lengthOf(_buffer.Slice(consumed)), call.Connection.Budget.MaxJsonBytes));
        }

        _buffer = default;
        call.Arrived(0, isWhole: bytes > 0 && call.ReservedRequestBytes > 0);
        call.Consume(bytes);
        body.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => body.CancelPendingRead();

    public override void Complete(Exception? exception = null) => body.Complete(exception);

    private ReadResult Charge(ReadResult result)
    {
        _buffer = result.Buffer;
        long arrived = _buffer.Length - _seenBytes;
        _seenBytes = _buffer.Length;
        call.Arrived(arrived, result.IsCompleted);
        if (openWindow is null && !call.TryReceive(arrived))
        {
            AdvanceTo(_buffer.End);
            throw Errors.TooManyRequests();
        }

        return result;
    }
}
