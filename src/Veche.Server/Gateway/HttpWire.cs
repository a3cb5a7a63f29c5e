using System.Buffers;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Veche.Server.Gateway;

/// <summary>A call whose requests are in the body of an HTTP request; its answers are in the body of the response, one a line.</summary>
internal sealed class HttpWire(HttpContext http, int maxBodyBytes)
    : GatewayWire(http, new JsonMessages(http.Request.BodyReader, maxBodyBytes), http.RequestAborted)
{
    protected override async Task SendWholeAsync(ReadOnlyMemory<byte> text)
    {
        Http.Response.ContentLength = text.Length;
        for (; text.Length > SliceBytes; text = text[SliceBytes..])
        {
            await WriteAsync(text[..SliceBytes], Aborted).ConfigureAwait(false);
        }

        await WriteAsync(text, Aborted).ConfigureAwait(false);
    }

    /// <summary>One write is one chunk, however long it is; what is written bit by bit is cut where a buffer ends.</summary>
    protected override async Task SendPieceAsync(PooledText text, CancellationToken cancellationToken)
    {
        text.Write("\n"u8);
        await WriteAsync(text.Written, cancellationToken).ConfigureAwait(false);
    }

    protected override Task SendFailureAsync(Status status, ReadOnlyMemory<byte> text)
    {
        if (!Http.Response.HasStarted)
        {
            Http.Response.StatusCode = MessageToJson.HttpStatusOf(status.StatusCode);
            Http.Response.ContentLength = text.Length;
        }

        return WriteAsync(text, Aborted);
    }

    private async Task WriteAsync(ReadOnlyMemory<byte> text, CancellationToken cancellationToken) =>
        await Http.Response.BodyWriter.WriteAsync(text, cancellationToken).ConfigureAwait(false);
}
