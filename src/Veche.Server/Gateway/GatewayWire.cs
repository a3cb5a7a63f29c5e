using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Veche.Server.Limits;

namespace Veche.Server.Gateway;

/// <summary>Where the JSON of one call comes from and goes to: the bodies of an HTTP request and its response, or the messages of a WebSocket.</summary>
internal abstract class GatewayWire(HttpContext http, JsonMessages requests, CancellationToken aborted)
{
    /// <summary>What is written at once is copied whole.</summary>
    protected const int SliceBytes = 256 << 10;

    public HttpContext Http => http;

    public JsonMessages Requests => requests;

    /// <summary>Ends when the client is gone.</summary>
    public CancellationToken Aborted => aborted;

    /// <summary>The answer of a call that has one.</summary>
    public async Task AnswerAsync(IMessage message)
    {
        using PooledText text = TextOf(message, asResult: false);

        // It is sent in slices, and those are all that the connection would be charged for.
        ConnectionMemory connection = http.Features.GetRequiredFeature<CallMemory>().Connection;
        long chargedBytes = text.Written.Length > SliceBytes ? text.Written.Length : 0;
        connection.Add(0, unreadBytes: chargedBytes);
        try
        {
            await SendWholeAsync(text.Written).ConfigureAwait(false);
        }
        finally
        {
            connection.Add(0, unreadBytes: -chargedBytes);
        }
    }

    /// <summary>One of the answers of a stream. Each goes out by itself, and as one piece: there are clients that take each piece for an answer.</summary>
    public async Task SendAsync(IMessage message, CancellationToken cancellationToken)
    {
        using PooledText text = TextOf(message, asResult: true);
        await SendPieceAsync(text, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Why the call ends without an answer.</summary>
    public async Task FailAsync(Status status, bool inStream)
    {
        using var text = new PooledText();
        MessageToJson.WriteError(text, status, inStream);
        await SendFailureAsync(status, text.Written).ConfigureAwait(false);
    }

    protected abstract Task SendWholeAsync(ReadOnlyMemory<byte> text);

    protected abstract Task SendPieceAsync(PooledText text, CancellationToken cancellationToken);

    protected abstract Task SendFailureAsync(Status status, ReadOnlyMemory<byte> text);

    private static PooledText TextOf(IMessage message, bool asResult)
    {
        // Base64, and some more for the names.
        var text = new PooledText((int)Math.Min(message.CalculateSize() * 3L / 2, Array.MaxLength));
        MessageToJson.Write(text, message, asResult);
        return text;
    }
}
