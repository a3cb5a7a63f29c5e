using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Veche.Server.Http2;

namespace Veche.Server.Direct;

/// <summary>Answers to direct calls, as gRPC has them.</summary>
internal static class DirectAnswer
{
    public const string ContentType = "application/grpc";

    /// <summary>The headers before a message.</summary>
    public static readonly byte[] First = HeaderWriter.Block((":status", "200"), ("content-type", ContentType));

    /// <summary>The refusal of a call for which there is no memory. Clients know the text, and that the call has not begun.</summary>
    public static readonly byte[] TooManyRequests = TrailersOnly(Errors.TooManyRequests().Status, trailers: null);

    public static readonly byte[] HeadersTooLarge = TrailersOnly(
        new Status(StatusCode.ResourceExhausted, $"veche: the metadata of the call is larger than {HeaderDecoder.MaxListBytes} bytes"), trailers: null);

    private static readonly byte[] OkTrailers = HeaderWriter.Block(("grpc-status", "0"));

    /// <summary>The headers of an HTTP response that has only a status code.</summary>
    public static byte[] HttpStatus(int code) => HeaderWriter.Block((":status", code.ToString(CultureInfo.InvariantCulture)));

    /// <summary>Sends a message, and how the call has ended.</summary>
    /// <param name="streams">The connection's.</param>
    /// <param name="stream">Where the call came in.</param>
    /// <param name="message">Null when it was sent already.</param>
    /// <param name="status">How it ended.</param>
    /// <param name="trailers">What else there is to say, or null.</param>
    public static void Send(ClientStreams streams, ClientStream stream, IMessage? message, Status status, Metadata? trailers) => streams.SendResponse(
        stream,
        message is null ? default : First,
        message is null ? 0 : DirectCall.PrefixBytes + message.CalculateSize(),
        message!,
        Write,
        status.StatusCode == StatusCode.OK && string.IsNullOrEmpty(status.Detail) && trailers is null ? OkTrailers : HeaderWriter.Block(Last(status, trailers)));

    /// <summary>Sends one message of many. False when the next has to wait.</summary>
    public static bool SendOne(ClientStreams streams, ClientStream stream, IMessage message) =>
        streams.SendMessage(stream, DirectCall.PrefixBytes + message.CalculateSize(), message, Write);

    /// <summary>Says why there is no message.</summary>
    public static void Refuse(ClientStreams streams, ClientStream stream, RpcException refusal, Metadata? trailers) =>
        streams.SendHeaders(stream, TrailersOnly(refusal.Status, [.. trailers ?? [], .. refusal.Trailers]), isLast: true);

    private static byte[] TrailersOnly(Status status, IEnumerable<Metadata.Entry>? trailers) =>
        HeaderWriter.Block([(":status", "200"), ("content-type", ContentType), .. Last(status, trailers)]);

    private static void Write(IMessage message, Span<byte> into)
    {
        into[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(into[1..], into.Length - DirectCall.PrefixBytes);
        message.WriteTo(into[DirectCall.PrefixBytes..]);
    }

    private static IEnumerable<(string Name, string Value)> Last(Status status, IEnumerable<Metadata.Entry>? trailers)
    {
        foreach (Metadata.Entry entry in trailers ?? [])
        {
            yield return (entry.Key, entry.IsBinary ? Convert.ToBase64String(entry.ValueBytes) : entry.Value);
        }

        yield return ("grpc-status", ((int)status.StatusCode).ToString(CultureInfo.InvariantCulture));
        if (!string.IsNullOrEmpty(status.Detail))
        {
            yield return ("grpc-message", Escape(status.Detail));
        }
    }

    /// <summary>Percent signs, and what is not printable ASCII, as the percent-encoded bytes of UTF-8.</summary>
    private static string Escape(string text) => !text.AsSpan().ContainsAnyExceptInRange(' ', '~') && !text.Contains('%', StringComparison.Ordinal)
        ? text
        : string.Concat(Encoding.UTF8
            .GetBytes(text)
            .Select(static letter => letter is >= (byte)' ' and <= (byte)'~' and not (byte)'%' ? ((char)letter).ToString() : $"%{letter:X2}"));
}
