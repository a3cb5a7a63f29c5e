using System.Buffers.Binary;
using Google.Protobuf;
using Grpc.Core;
using Veche.Server.Http;
using Veche.Server.Limits;
using Veche.Server.Services;

namespace Veche.Server.Direct;

/// <summary>Parses the messages of a streaming call.</summary>
internal sealed class DirectRequests(MessageParser parser, CallMemory call) : IAsyncStreamReader<object>
{
    public object Current { get; private set; } = null!;

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        byte[] framed = await GrpcRequestReader.NextAsync(call, cancellationToken).ConfigureAwait(false);
        if (framed.Length == 0)
        {
            return false;
        }

        long length = framed.Length < DirectCall.PrefixBytes ? 0 : BinaryPrimitives.ReadUInt32BigEndian(framed.AsSpan(1));
        if (length > call.Connection.Budget.MaxMessageBytes)
        {
            throw new RpcException(new Status(StatusCode.ResourceExhausted, "Received message exceeds the maximum configured message size."));
        }

        try
        {
            Current = framed.Length < DirectCall.PrefixBytes + length ? throw Malformed("Incomplete message.")
                : framed[0] != 0 ? throw Malformed("Request did not include grpc-encoding value with compressed message.")
                : parser.ParseFrom(framed.AsSpan(DirectCall.PrefixBytes));
            return true;
        }
        catch (InvalidProtocolBufferException exception)
        {
            throw ServiceMethods.Unreadable(exception);
        }
    }

    private static RpcException Malformed(string why) => new(new Status(StatusCode.Internal, why));
}
