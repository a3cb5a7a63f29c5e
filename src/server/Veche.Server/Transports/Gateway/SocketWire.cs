using System.IO.Pipelines;
using System.Net.WebSockets;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Veche.Hosting;
using Veche.Server.Limits;

namespace Veche.Server.Gateway;

/// <summary>
/// A call over a WebSocket, for browsers, which cannot stream the body of a request: each message is a request, and each answer is a message.
/// </summary>
internal sealed class SocketWire : GatewayWire
{
    private const string Bearer = "Bearer";
    private const string TokenCookie = "token";
    private static readonly TimeSpan LastSendLimit = TimeSpan.FromSeconds(2);
    private readonly WebSocket _socket;

    private SocketWire(HttpContext http, WebSocket socket, int maxBodyBytes, CancellationToken aborted)
        : base(http, maxBodyBytes, aborted) => _socket = socket;

    /// <summary>Takes the socket, and runs a call over it until the call or the client ends it.</summary>
    public static async Task RunAsync(HttpContext http, int maxBodyBytes, Func<GatewayWire, Task> call)
    {
        string? protocol = Authorize(http.Request);
        using WebSocket socket = await http.WebSockets.AcceptWebSocketAsync(new WebSocketAcceptContext { SubProtocol = protocol }).ConfigureAwait(false);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        var received = new Pipe(new PipeOptions(useSynchronizationContext: false));
        Task receiving = ReceiveAsync(socket, received.Writer, ended);
        http.Features.GetRequiredFeature<CallMemory>().Body.Open(received.Reader, ended.Token);
        await call(new SocketWire(http, socket, maxBodyBytes, ended.Token)).ConfigureAwait(false);
        if (socket.State is WebSocketState.Open or WebSocketState.CloseReceived)
        {
            // Before the receiving is given up, which would cut the connection off without a word.
            await CloseAsync(socket, http.RequestAborted).ConfigureAwait(false);
        }

        await received.Reader.CompleteAsync().ConfigureAwait(false);
        await ended.CancelAsync().ConfigureAwait(false);
        await receiving.ConfigureAwait(false);
    }

    /// <summary>Cancelling a send aborts the socket without the close handshake. So a send under way may finish.</summary>
    protected override async Task SendAsync(Spool text, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        using Deadline limit = MemberClock.System.Limit(Timeout.InfiniteTimeSpan);
        using CancellationTokenRegistration registration =
            cancellationToken.UnsafeRegister(static source => ((Deadline)source!).Restart(LastSendLimit), limit);
        await text.DrainAsync((piece, isLast) => _socket.SendAsync(piece, WebSocketMessageType.Text, isLast, limit.Token)).ConfigureAwait(false);
    }

    /// <summary>
    /// Scripts in browsers can set no headers: as in etcd, a token comes as a protocol behind "Bearer", or in a cookie. Returns the protocol that is
    /// agreed to.
    /// </summary>
    private static string? Authorize(HttpRequest request)
    {
        string protocols = request.Headers.SecWebSocketProtocol.ToString();
        bool hasToken = protocols.StartsWith(Bearer + ",", StringComparison.Ordinal);
        if (request.Cookies[TokenCookie] is { } cookie)
        {
            request.Headers.Authorization = $"{Bearer} {cookie}";
        }
        else if (hasToken)
        {
            request.Headers.Authorization = $"{Bearer} {protocols[(Bearer.Length + 1)..].Trim()}";
        }

        return hasToken ? Bearer : null;
    }

    private static async Task ReceiveAsync(WebSocket socket, PipeWriter into, CancellationTokenSource ended)
    {
        try
        {
            while (true)
            {
                ValueWebSocketReceiveResult received = await socket.ReceiveAsync(into.GetMemory(), ended.Token).ConfigureAwait(false);
                if (received.MessageType == WebSocketMessageType.Close)
                {
                    break;
                }

                into.Advance(received.Count);
                if ((await into.FlushAsync(ended.Token).ConfigureAwait(false)).IsCompleted)
                {
                    break;
                }
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or WebSocketException)
        {
            // The call has ended, or the client is gone.
        }

        await into.CompleteAsync().ConfigureAwait(false);
        await ended.CancelAsync().ConfigureAwait(false);
    }

    private static async Task CloseAsync(WebSocket socket, CancellationToken aborted)
    {
        try
        {
            await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, aborted).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is OperationCanceledException or WebSocketException)
        {
            // It was the client that closed it.
        }
    }
}
