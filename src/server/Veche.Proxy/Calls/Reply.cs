using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Veche.Proxy.Calls;

/// <summary>Requests and responses between the two sides of a call that is passed on.</summary>
internal static class Reply
{
    private const string StatusHeader = "grpc-status";
    private const string MessageHeader = "grpc-message";
    private const int PieceBytes = 64 << 10;

    /// <summary>Every open call has one, also while it waits for its member.</summary>
    private const int FirstPieceBytes = 2 << 10;

    /// <summary>The request for a member.</summary>
    public static HttpRequestMessage RequestOf(HttpRequest request, Uri member, byte[] message, bool isReadHere)
    {
        var passed = new HttpRequestMessage(HttpMethod.Post, new Uri(member, request.Path.ToUriComponent()))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(message),
        };
        CopyHeaders(request, passed);
        if (isReadHere)
        {
            passed.Headers.Remove("grpc-accept-encoding");
        }

        return passed;
    }

    /// <summary>What belongs to the connection stays behind.</summary>
    public static void CopyHeaders(HttpRequest request, HttpRequestMessage passed)
    {
        foreach ((string name, Microsoft.Extensions.Primitives.StringValues values) in request.Headers)
        {
            string lower = name.ToLowerInvariant();
            if (lower is not ("host" or "connection" or "content-length" or "transfer-encoding" or "expect" or "upgrade") && lower[0] != ':')
            {
                HttpHeaders headers = lower.StartsWith("content-", StringComparison.Ordinal) ? passed.Content!.Headers : passed.Headers;
                headers.TryAddWithoutValidation(name, (IEnumerable<string?>)values);
            }
        }
    }

    public static void CopyHeaders(HttpResponseMessage response, HttpResponse passed)
    {
        passed.StatusCode = (int)response.StatusCode;
        foreach ((string name, HeaderStringValues values) in response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated))
        {
            if (name.ToLowerInvariant() is not ("connection" or "content-length" or "transfer-encoding" or "date" or "server"))
            {
                passed.Headers[name] = values.ToArray();
            }
        }
    }

    /// <summary>Kestrel has none in HTTP/1.1, where etcd's repeat what the body says.</summary>
    public static void CopyTrailers(HttpResponseMessage response, HttpResponse passed)
    {
        if (passed.SupportsTrailers())
        {
            foreach ((string name, HeaderStringValues values) in response.TrailingHeaders.NonValidated)
            {
                passed.AppendTrailer(name, values.ToArray());
            }
        }
    }

    /// <summary>The member will not do it, but another one may.</summary>
    public static bool SaysUnavailable(HttpResponseMessage response) =>
        (response.Headers.NonValidated.TryGetValues(StatusHeader, out HeaderStringValues status)
            && status.ToString() == ((int)StatusCode.Unavailable).ToString(CultureInfo.InvariantCulture))
        || (response.Headers.NonValidated.TryGetValues(MessageHeader, out HeaderStringValues message)
            && message.ToString() == "etcdserver: rpc not supported for learner");

    /// <summary>In JSON the status is that of any exhausted resource.</summary>
    public static bool SaysNoSpace(HttpResponseMessage response) => response.StatusCode == System.Net.HttpStatusCode.TooManyRequests
        || (response.Headers.NonValidated.TryGetValues("grpc-message", out HeaderStringValues message)
            && message.ToString().EndsWith("database space exceeded", StringComparison.Ordinal));

    public static async Task PassOnAsync(HttpContext context, HttpResponseMessage response, Translation? translation, int mostBytes, RelayMemory.Claim claim)
    {
        CopyHeaders(response, context.Response);
        Stream body = await response.Content.ReadAsStreamAsync(context.RequestAborted).ConfigureAwait(false);
        await using (body.ConfigureAwait(false))
        {
            await (translation is null && mostBytes == int.MaxValue
                ? CopyAsync(body, context, claim)
                : CopyMessagesAsync(body, context, translation, mostBytes, claim)).ConfigureAwait(false);
        }

        CopyTrailers(response, context.Response);
    }

    /// <summary>Ends the call with an error of the proxy's own.</summary>
    public static void Refuse(HttpContext context, Status status)
    {
        string code = ((int)status.StatusCode).ToString(CultureInfo.InvariantCulture);
        if (context.Response.HasStarted)
        {
            context.Response.AppendTrailer(StatusHeader, code);
            context.Response.AppendTrailer(MessageHeader, Encode(status.Detail));
            return;
        }

        context.Response.Clear();
        context.Response.ContentType = "application/grpc";
        context.Response.Headers[StatusHeader] = code;
        context.Response.Headers[MessageHeader] = Encode(status.Detail);
    }

    /// <summary>Each piece goes out before the next is read, so no answer is in memory as a whole.</summary>
    private static async Task CopyAsync(Stream body, HttpContext context, RelayMemory.Claim claim)
    {
        // Only gRPC announces a length. Any other response is judged by how much of it comes at once.
        byte[] piece = ArrayPool<byte>.Shared.Rent(Forwarder.IsCall(context.Request) ? FirstPieceBytes : PieceBytes);
        try
        {
            int read = await body.ReadAtLeastAsync(piece, Frames.HeaderBytes, throwOnEndOfStream: false, context.RequestAborted).ConfigureAwait(false);
            long length = Forwarder.IsCall(context.Request) && read >= Frames.HeaderBytes ? BinaryPrimitives.ReadUInt32BigEndian(piece.AsSpan(1)) : read;

            // The member's window, this piece, and one that waits for the client.
            claim.Hold(length > RelayMemory.SmallBytes ? Math.Min(length, RelayMemory.WindowBytes) + (2 * Math.Min(length, PieceBytes)) : 0);
            for (; read > 0; read = await body.ReadAsync(piece, context.RequestAborted).ConfigureAwait(false))
            {
                await claim.AwaitClientAsync(context.Response.BodyWriter.WriteAsync(piece.AsMemory(0, read), context.RequestAborted)).ConfigureAwait(false);
                if (read == piece.Length && read < PieceBytes)
                {
                    byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Min(4 * read, PieceBytes));
                    ArrayPool<byte>.Shared.Return(piece);
                    piece = larger;
                }
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(piece);
        }
    }

    private static async Task CopyMessagesAsync(Stream body, HttpContext context, Translation? translation, int mostBytes, RelayMemory.Claim claim)
    {
        const string TooLarge = "grpc: received message larger than max";
        while (await Frames.ReadAsync(body, mostBytes, TooLarge, context.RequestAborted, claim).ConfigureAwait(false) is { } frame)
        {
            claim.MayRefuse = false;
            byte[] message = translation?.Response(frame) ?? frame;
            for (int start = 0; start < message.Length; start += PieceBytes)
            {
                Memory<byte> piece = message.AsMemory(start, Math.Min(PieceBytes, message.Length - start));
                await claim.AwaitClientAsync(context.Response.BodyWriter.WriteAsync(piece, context.RequestAborted)).ConfigureAwait(false);
            }

            claim.EndMessage();
        }
    }

    /// <summary>Percent-encoded, as gRPC has it.</summary>
    private static string Encode(string text)
    {
        var encoded = new StringBuilder(text.Length);
        foreach (byte one in Encoding.UTF8.GetBytes(text))
        {
            _ = one is >= 0x20 and <= 0x7e and not (byte)'%' ? encoded.Append((char)one) : encoded.Append(CultureInfo.InvariantCulture, $"%{one:X2}");
        }

        return encoded.ToString();
    }
}
