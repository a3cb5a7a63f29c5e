using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using Grpc.Core;
using Veche.Server.Limits;
using Veche.Server.Services;

namespace Veche.Server.Direct;

/// <summary>Reads the messages of a streaming call from its DATA frames.</summary>
internal sealed class DirectRequests : IAsyncStreamReader<object>
{
    /// <summary>The stream's window bounds what waits.</summary>
    private static readonly PipeOptions Unbounded = new(pauseWriterThreshold: 0, minimumSegmentSize: 512, useSynchronizationContext: false);

    private readonly Pipe _pipe = new(Unbounded);
    private readonly MeteredRequestBody _body;
    private readonly MessageParser _parser;
    private readonly int _maxBytes;

    public DirectRequests(MessageParser parser, DirectCall call, Action<long> openWindow)
    {
        _parser = parser;
        _body = new MeteredRequestBody(_pipe.Reader, call.Memory, openWindow);
        _maxBytes = DirectCall.PrefixBytes + call.Memory.Connection.Budget.MaxMessageBytes;
    }

    public object Current { get; private set; } = null!;

    /// <summary>Only for the connection's reader.</summary>
    public void Receive(ReadOnlySpan<byte> data, bool isLast)
    {
        _pipe.Writer.Write(data);
        if (isLast || _pipe.Writer.FlushAsync() is { IsCompleted: true, Result.IsCompleted: true })
        {
            _pipe.Writer.Complete();
        }
    }

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        while (true)
        {
            ReadResult read = await _body.ReadAsync(cancellationToken).ConfigureAwait(false);
            ReadOnlySequence<byte> buffer = read.Buffer;
            long length = buffer.Length < DirectCall.PrefixBytes ? DirectCall.PrefixBytes : DirectCall.FramedLengthOf(buffer);
            if (length > _maxBytes)
            {
                throw new RpcException(new Status(StatusCode.ResourceExhausted, "Received message exceeds the maximum configured message size."));
            }

            if (buffer.Length >= length)
            {
                Current = Parse(buffer.Slice(0, length));
                _body.AdvanceTo(buffer.GetPosition(length));
                return true;
            }

            if (read.IsCompleted)
            {
                return buffer.IsEmpty ? false : throw new RpcException(new Status(StatusCode.Internal, "Incomplete message."));
            }

            _body.AdvanceTo(buffer.Start, buffer.End);
        }
    }

    private IMessage Parse(ReadOnlySequence<byte> framed)
    {
        try
        {
            return new SequenceReader<byte>(framed).IsNext(0)
                ? _parser.ParseFrom(framed.Slice(DirectCall.PrefixBytes))
                : throw new RpcException(new Status(StatusCode.Internal, "Request did not include grpc-encoding value with compressed message."));
        }
        catch (InvalidProtocolBufferException exception)
        {
            throw ServiceMethods.Unreadable(exception);
        }
    }
}
