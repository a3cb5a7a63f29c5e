using System.Net;
using System.Text.Json;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.Http.Features;
using Veche.Proxy.Calls;
using Veche.Server.Standby.Etcd;
using Veche.Server.Tls;

namespace Veche.Proxy.Cutover;

/// <summary>One call of a client, in gRPC or JSON, on its way through the fence and back. Its messages are not looked into.</summary>
internal sealed class FencedCall(HttpContext context, Fence fence, Upstream etcd, Upstream veche, CancellationToken stopping)
{
    /// <summary>etcd advises requests of at most 10 MiB, which JSON makes a third larger.</summary>
    public const int MaxRequestBytes = 16 << 20;

    public const string Moved = "veche: the cluster has moved from etcd to Veche; resume there. The outcome of a write that was running is unknown";
    private const string HeldTooLong = "veche: the gateway has not sent this call: it holds its clients until the standby says which cluster is the primary";
    private const int PieceBytes = 16 << 10;
    private static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(30);

    private readonly CallKind _kind = CallKinds.Of(context.Request);
    private readonly bool _isGrpc = Forwarder.IsCall(context.Request);
    private DuplexContent? _requests;
    private bool _isWithinMessage;

    private bool IsStream => _kind is CallKind.Events or CallKind.Duplex;

    public async Task RunAsync()
    {
        using CancellationTokenSource deadline = _isGrpc ? CallDeadline.Of(context.Request) : new CancellationTokenSource();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, deadline.Token, _kind == CallKind.Short ? default : stopping);
        try
        {
            await RelayAsync(ended).ConfigureAwait(false);
        }
        catch (BadHttpRequestException exception) when (exception.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            await RefuseAsync(StatusCode.ResourceExhausted, $"veche: the gateway passes on requests of at most {MaxRequestBytes} bytes").ConfigureAwait(false);
        }
        catch (RpcException exception) when (exception.StatusCode == StatusCode.ResourceExhausted)
        {
            await RefuseAsync(exception.StatusCode, exception.Status.Detail).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            await RefuseAsync(CallDeadline.Exceeded.StatusCode, CallDeadline.Exceeded.Detail).ConfigureAwait(false);
        }
        catch (Exception exception) when (
            exception is UpstreamException or TimeoutException or OperationCanceledException or IOException or HttpRequestException or RpcException
                or System.Net.Sockets.SocketException)
        {
            await RefuseAsync(StatusCode.Unavailable, exception switch
            {
                UpstreamException => exception.Message,
                TimeoutException => HeldTooLong,
                _ when stopping.IsCancellationRequested => "veche: the gateway is stopping",
                _ when ended.IsCancellationRequested => Moved,
                _ => $"veche: the member's response was truncated: {exception.Message}",
            }).ConfigureAwait(false);
        }
        finally
        {
            if (_requests is not null)
            {
                await ended.CancelAsync().ConfigureAwait(false);
                await _requests.Reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task RelayAsync(CancellationTokenSource ended)
    {
        CancellationToken token = ended.Token;
        await using RelayMemory.Claim claim = RelayMemory.OfProcess.Begin(context.Abort);
        ArraySegment<byte> body = _kind == CallKind.Duplex ? default : await ReadRequestAsync(claim, token).ConfigureAwait(false);
        claim.MayRefuse = false;
        Side side = await fence.AdmitAsync(_kind == CallKind.Short, MaxHold, token).ConfigureAwait(false);
        bool waitsAtEtcd = side == Side.Etcd && _kind == CallKind.Blocking;
        using CancellationTokenRegistration onSwitch = side == Side.Etcd && !waitsAtEtcd ? fence.Switched.Register(ended.Cancel) : default;
        using HttpResponseMessage response = await (waitsAtEtcd ? WaitAtEitherAsync(body, token) : AskAsync(side, body, token)).ConfigureAwait(false);
        if (!IsStream)
        {
            // The rest of this answer was decided before the fence, however long the client takes to read it.
            onSwitch.Unregister();
            await Reply.PassOnAsync(context, response, translation: null, int.MaxValue, claim).ConfigureAwait(false);
            return;
        }

        Reply.CopyHeaders(response, context.Response);
        Stream messages = await response.Content.ReadAsStreamAsync(token).ConfigureAwait(false);
        byte[] piece = _isGrpc ? [] : new byte[PieceBytes];
        while (true)
        {
            ReadOnlyMemory<byte> next = _isGrpc
                ? await Frames.ReadAsync(messages, int.MaxValue, "grpc: received message larger than max", token).ConfigureAwait(false)
                : piece.AsMemory(0, await messages.ReadAsync(piece, token).ConfigureAwait(false));
            await PassFenceAsync(side, token).ConfigureAwait(false);
            if (next.IsEmpty)
            {
                Reply.CopyTrailers(response, context.Response);
                return;
            }

            // Until the write returns, the client may have only a part.
            _isWithinMessage = true;
            await context.Response.Body.WriteAsync(next, token).ConfigureAwait(false);
            _isWithinMessage = !_isGrpc && next.Span[^1] != '\n';
        }
    }

    /// <summary>A waiter's key is named after its lease, and has been copied. So the same request finds its place in the queue at Veche.</summary>
    private async Task<HttpResponseMessage> WaitAtEitherAsync(ArraySegment<byte> body, CancellationToken token)
    {
        using var untilSwitch = CancellationTokenSource.CreateLinkedTokenSource(token, fence.Switched);
        try
        {
            return await AskAsync(Side.Etcd, body, untilSwitch.Token).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is UpstreamException or OperationCanceledException && fence.OpenTo == Side.Veche)
        {
            token.ThrowIfCancellationRequested();
            return await AskAsync(Side.Veche, body, token).ConfigureAwait(false);
        }
    }

    private async Task<HttpResponseMessage> AskAsync(Side side, ArraySegment<byte> body, CancellationToken token)
    {
        HttpResponseMessage? response = null;
        try
        {
            // As at a member, a certificate names a user only in gRPC.
            string? user = _isGrpc && context.Connection.ClientCertificate is { } certificate ? CertificateNames.CommonName(certificate) : null;
            response = await (side == Side.Etcd ? etcd : veche).SendAsync(member => RequestFor(member, side, body, token), user, token).ConfigureAwait(false);
            await PassFenceAsync(side, token).ConfigureAwait(false);
            return response;
        }
        catch
        {
            response?.Dispose();
            throw;
        }
        finally
        {
            if (side == Side.Etcd && _kind == CallKind.Short)
            {
                fence.Finish();
            }
        }
    }

    private async ValueTask PassFenceAsync(Side side, CancellationToken token)
    {
        if (side == Side.Etcd && !await fence.MayDeliverAsync(token).ConfigureAwait(false))
        {
            throw new UpstreamException(Moved);
        }
    }

    private async Task<ArraySegment<byte>> ReadRequestAsync(RelayMemory.Claim claim, CancellationToken token)
    {
        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = MaxRequestBytes;
        using var body = new MemoryStream();
        byte[] piece = new byte[4 << 10];
        while (await claim.AwaitClientAsync(context.Request.Body.ReadAsync(piece, token)).ConfigureAwait(false) is var read and > 0)
        {
            body.Write(piece, 0, read);
            claim.Hold(body.Capacity);
        }

        return new ArraySegment<byte>(body.GetBuffer(), 0, (int)body.Length);
    }

    private HttpRequestMessage RequestFor(Uri member, Side side, ArraySegment<byte> body, CancellationToken token)
    {
        // Joined as text: as a relative reference, a path that begins with two slashes would name another host.
        var request = new HttpRequestMessage(
            new HttpMethod(context.Request.Method), new Uri(member.GetLeftPart(UriPartial.Authority) + context.Request.GetEncodedPathAndQuery()))
        {
            // Without TLS, etcd takes all of HTTP/2 for gRPC.
            Version = _isGrpc ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = _kind == CallKind.Duplex
                ? _requests = new DuplexContent(context.Request.Body, token)
                : new ByteArrayContent(body.Array!, body.Offset, body.Count),
        };
        Reply.CopyHeaders(context.Request, request);
        if (side == Side.Etcd)
        {
            string mark = _isGrpc ? DirectClients.MarkHeader : "grpc-metadata-" + DirectClients.MarkHeader;
            request.Headers.Remove(mark);
            request.Headers.TryAddWithoutValidation(mark, DirectClients.Mark);
        }

        return request;
    }

    /// <summary>Ends the call as a member would. Within a message only a reset tells the client that it is incomplete.</summary>
    private async Task RefuseAsync(StatusCode code, string message)
    {
        HttpResponse response = context.Response;
        if (context.RequestAborted.IsCancellationRequested || _isWithinMessage || (response.HasStarted && !IsStream))
        {
            context.Abort();
            return;
        }

        if (_isGrpc)
        {
            Reply.Refuse(context, new Status(code, message));
            return;
        }

        int status = code == StatusCode.Unavailable ? StatusCodes.Status503ServiceUnavailable : StatusCodes.Status429TooManyRequests;
        string text = $"\"{JsonEncodedText.Encode(message)}\"";
        if (response.HasStarted)
        {
            await response.WriteAsync($"{{\"error\":{{\"grpc_code\":{(int)code},\"http_code\":{status},\"message\":{text}}}}}\n", CancellationToken.None)
                .ConfigureAwait(false);
            return;
        }

        response.Clear();
        response.StatusCode = status;
        response.ContentType = "application/json";
        await response.WriteAsync($"{{\"error\":{text},\"code\":{(int)code},\"message\":{text}}}", CancellationToken.None).ConfigureAwait(false);
    }
}
