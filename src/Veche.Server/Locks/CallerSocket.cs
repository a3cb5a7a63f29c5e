using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;
using Veche.Server.Direct;

namespace Veche.Server.Locks;

/// <summary>
/// An HTTP/1.1 client cancels by closing its connection. Kestrel passes that on through the thread pool, so a member that wakes from a pause can run the
/// request some milliseconds before its token is cancelled. The kernel knows already.
/// </summary>
internal static class CallerSocket
{
    // Linux: TCP_INFO, whose first byte is the connection's state, and TCP_ESTABLISHED.
    private const int TcpInfo = 11;
    private const byte Established = 1;

    /// <summary>Asks only about TCP connections on Linux.</summary>
    public static void ThrowIfClosed(ServerCallContext call)
    {
        if (OperatingSystem.IsLinux() && call is not DirectCall
            && call.GetHttpContext().Features.Get<IConnectionSocketFeature>()?.Socket is { } socket && IsClosed(socket))
        {
            throw new RpcException(new Status(StatusCode.Cancelled, "context canceled"));
        }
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
