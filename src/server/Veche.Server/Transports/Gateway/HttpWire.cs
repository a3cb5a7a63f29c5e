using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Veche.Server.Http;
using Veche.Server.Limits;

namespace Veche.Server.Gateway;

/// <summary>A call whose requests are in the body of an HTTP request; its answers are in the body of the response, one a line.</summary>
internal sealed class HttpWire(HttpContext http, int maxBodyBytes) : GatewayWire(http, maxBodyBytes, http.RequestAborted)
{
    private readonly PipeWriter _output = http.Features.GetRequiredFeature<SpooledResponseBody>().Transport;

    /// <summary>Kestrel would end a chunk with each piece of a message. It leaves the chunks to a handler that names the encoding itself.</summary>
    private bool _writesChunks;
    private bool _isInChunk;
    private bool _isWhole = true;

    public override void WriteError(Status status, bool inStream)
    {
        if (!Http.Response.HasStarted)
        {
            Http.Response.StatusCode = MessageToJson.HttpStatusOf(status.StatusCode);
        }

        base.WriteError(status, inStream);
    }

    public override async Task EndAsync()
    {
        if (_isWhole)
        {
            Http.Response.ContentLength = OnlyLength;
        }

        await base.EndAsync().ConfigureAwait(false);
        if (_writesChunks)
        {
            await _output.WriteAsync("0\r\n\r\n"u8.ToArray(), Aborted).ConfigureAwait(false);
        }
    }

    protected override void EndResult(Spool text)
    {
        text.Append("\n"u8);
        _isWhole = false;
    }

    protected override async Task SendAsync(Spool text, CancellationToken cancellationToken)
    {
        if (!Http.Response.HasStarted)
        {
            _writesChunks = !_isWhole && HttpProtocol.IsHttp11(Http.Request.Protocol);
            Http.Response.Headers.TransferEncoding = _writesChunks ? "chunked" : null;
            await Http.Response.StartAsync(cancellationToken).ConfigureAwait(false);
        }

        if (_writesChunks && !_isInChunk && text.Length > 0)
        {
            _output.Write(Encoding.ASCII.GetBytes(FormattableString.Invariant($"{text.Length:x}\r\n")));
            text.Append("\r\n"u8);
            _isInChunk = true;
        }

        await text.DrainAsync(async (piece, isLast) =>
        {
            _isInChunk = !isLast;
            _output.Write(piece.Span);
            await _output.FlushAsync(cancellationToken).ConfigureAwait(false);
        }).ConfigureAwait(false);
    }
}
