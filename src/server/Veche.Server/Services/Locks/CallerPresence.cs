using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Veche.Server.Direct;
using Veche.Server.Http2;

namespace Veche.Server.Locks;

/// <summary>
/// Finds out whether a caller still waits. Its token does not tell: a busy or paused member can start a request while the cancellation still lies in the
/// socket behind it.
/// </summary>
internal static class CallerPresence
{
    // Linux: TCP_INFO, whose first byte is the connection's state, and TCP_ESTABLISHED.
    private const int TcpInfo = 11;
    private const byte Established = 1;

    /// <summary>
    /// Throws if the caller had given up when this was called. An HTTP/2 client answers a PING after the resets that it has sent. An HTTP/1.1 client cancels
    /// by closing its connection, and the kernel is asked about that, but only on Linux.
    /// </summary>
    public static async Task ConfirmAsync(ServerCallContext call)
    {
        bool waits = call is DirectCall direct
            ? await IsOpenAsync(direct.Transport.Streams, direct.Transport.Stream, call.CancellationToken).ConfigureAwait(false)
            : await WaitsAsync(call.GetHttpContext().Features, call.CancellationToken).ConfigureAwait(false);
        if (!waits)
        {
            throw new RpcException(new Status(StatusCode.Cancelled, "context canceled"));
        }
    }

    private static async Task<bool> WaitsAsync(IFeatureCollection request, CancellationToken cancellationToken)
    {
        if (request.Get<FallbackConnection>() is { } fallback)
        {
            return fallback.Find(request.GetRequiredFeature<IHttp2StreamIdFeature>().StreamId) is { } stream
                && await IsOpenAsync(fallback.Client, stream, cancellationToken).ConfigureAwait(false);
        }

        return !OperatingSystem.IsLinux() || request.Get<IConnectionSocketFeature>()?.Socket is not { } socket || !IsClosed(socket);
    }

    private static async Task<bool> IsOpenAsync(ClientStreams streams, ClientStream stream, CancellationToken cancellationToken)
    {
        await streams.RoundTripAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        return streams.Find(stream.Id) is not null;
    }

    private static bool IsClosed(Socket socket)
    {
        try
        {
            Span<byte> state = stackalloc byte[1];
            return socket.LocalEndPoint is IPEndPoint && socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfo, state) == 1 && state[0] != Established;
        }
        catch (ObjectDisposedException)
        {
            return true;
        }
    }
}
