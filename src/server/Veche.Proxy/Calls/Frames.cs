using System.Buffers.Binary;
using Google.Protobuf;
using Grpc.Core;

namespace Veche.Proxy.Calls;

/// <summary>gRPC's messages as they are on the wire: a byte that says whether it is compressed, its length in four bytes, and itself.</summary>
internal static class Frames
{
    public const int HeaderBytes = 5;
    private const int FirstBytes = 64 << 10;

    /// <summary>The next message with what is before it; null at the end.</summary>
    /// <param name="body">Where it comes from.</param>
    /// <param name="most">Bytes it may have.</param>
    /// <param name="tooLarge">The text of the refusal otherwise: etcd's, with the two numbers.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <param name="claim">Is charged its length, and as much again for its copies.</param>
    /// <exception cref="RpcException">It is larger, or cut off, or there is no memory for it.</exception>
    public static async ValueTask<byte[]?> ReadAsync(
        Stream body, int most, string tooLarge, CancellationToken cancellationToken, RelayMemory.Claim? claim = null)
    {
        byte[] header = new byte[HeaderBytes];
        int read = await body.ReadAtLeastAsync(header, HeaderBytes, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false);
        if (read == 0)
        {
            return null;
        }

        uint length = read < HeaderBytes ? throw Incomplete() : BinaryPrimitives.ReadUInt32BigEndian(header.AsSpan(1));
        if (length > most || length > Array.MaxLength - HeaderBytes)
        {
            throw new RpcException(new Status(StatusCode.ResourceExhausted, $"{tooLarge} ({length} vs. {most})"));
        }

        await (claim?.HoldWholeAsync(2L * length, cancellationToken) ?? default).ConfigureAwait(false);
        int whole = HeaderBytes + (int)length;
        byte[] frame = new byte[Math.Min(whole, FirstBytes)];
        header.CopyTo(frame, 0);
        while (read < whole)
        {
            if (read == frame.Length)
            {
                // Memory grows with what has come, not with what was announced.
                Array.Resize(ref frame, (int)Math.Min(whole, 2L * read));
            }

            int more = await body.ReadAsync(frame.AsMemory(read), cancellationToken).ConfigureAwait(false);
            read += more > 0 ? more : throw Incomplete();
        }

        return frame;
    }

    public static byte[] Of(IMessage message)
    {
        int length = message.CalculateSize();
        byte[] frame = new byte[HeaderBytes + length];
        BinaryPrimitives.WriteUInt32BigEndian(frame.AsSpan(1), (uint)length);
        message.WriteTo(frame.AsSpan(HeaderBytes));
        return frame;
    }

    /// <exception cref="RpcException">It cannot be read.</exception>
    public static T Parse<T>(MessageParser<T> parser, byte[] frame)
        where T : IMessage<T>
    {
        if (frame[0] != 0)
        {
            throw new RpcException(new Status(StatusCode.Unimplemented, "veche: the proxy has to read this message, and it is compressed"));
        }

        try
        {
            return parser.ParseFrom(frame, HeaderBytes, frame.Length - HeaderBytes);
        }
        catch (InvalidProtocolBufferException exception)
        {
            throw new RpcException(new Status(StatusCode.Internal, $"veche: the message cannot be read: {exception.Message}"));
        }
    }

    private static RpcException Incomplete() => new(new Status(StatusCode.Internal, "veche: the message was truncated"));
}
