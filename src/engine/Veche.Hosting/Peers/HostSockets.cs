using System.Net;
using System.Net.Sockets;

namespace Veche.Hosting;

/// <summary>Creates and configures peer and client sockets, with options that .NET does not expose.</summary>
internal static class HostSockets
{
    private const int TcpLevel = 6;
    private const int TcpUserTimeout = 18;
    private const int SocketLevel = 1;
    private const int ReusePortOption = 15;

    /// <summary>Binds a socket. It does not listen yet. As in Go and etcd, <c>0.0.0.0</c> includes IPv6 where the system has it.</summary>
    /// <param name="endpoint">An address, or a <see cref="UnixDomainSocketEndPoint"/>. A stale socket file is replaced; one with a listener is not.</param>
    /// <param name="reusePort">Sets <c>SO_REUSEPORT</c> on Linux, so that other processes with that option can listen on the same port. Default false.</param>
    /// <exception cref="SocketException">The address is in use, is not local, or is not permitted.</exception>
    public static Socket Bind(EndPoint endpoint, bool reusePort = false)
    {
        ArgumentNullException.ThrowIfNull(endpoint);
        if (endpoint is UnixDomainSocketEndPoint)
        {
            RemoveDead(endpoint);
        }

        if (endpoint is IPEndPoint wanted && wanted.Address.Equals(IPAddress.Any) && Socket.OSSupportsIPv6)
        {
            endpoint = new IPEndPoint(IPAddress.IPv6Any, wanted.Port);
        }

        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, endpoint is IPEndPoint ? ProtocolType.Tcp : ProtocolType.Unspecified);
        try
        {
            if (endpoint is IPEndPoint { Address: { } address } && address.Equals(IPAddress.IPv6Any))
            {
                socket.DualMode = true;
            }

            if (reusePort && endpoint is IPEndPoint && OperatingSystem.IsLinux())
            {
                socket.SetRawSocketOption(SocketLevel, ReusePortOption, BitConverter.GetBytes(1));
            }

            socket.Bind(endpoint);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Enables TCP keep-alive and a timeout for unacknowledged data. Without them, a connection to a machine that has lost power stays open forever when idle,
    /// and for about 15 minutes when data is sent.
    /// </summary>
    /// <param name="socket">The connection. A Unix domain socket is left unchanged.</param>
    /// <param name="askAfterSeconds">The idle time before the first keep-alive probe.</param>
    /// <param name="goneAfterMs">
    /// The time without a response before the connection closes. Allow for several probes, since one may be lost. Exact only on Linux.
    /// </param>
    public static void DetectGone(Socket socket, int askAfterSeconds, int goneAfterMs)
    {
        ArgumentNullException.ThrowIfNull(socket);
        if (socket.AddressFamily == AddressFamily.Unix)
        {
            return;
        }

        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, askAfterSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, askAfterSeconds);
        DetectStuck(socket, goneAfterMs);
    }

    /// <summary>A peer's address as the peer knows it: a socket for both families shows one of IPv4 as <c>::ffff:…</c>.</summary>
    internal static EndPoint? Unmapped(EndPoint? remote) =>
        remote is IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped ? new IPEndPoint(mapped.Address.MapToIPv4(), mapped.Port) : remote;

    /// <summary>Ends a connection whose data was not acknowledged for so long, or not taken.</summary>
    internal static void DetectStuck(Socket socket, int milliseconds)
    {
        if (socket.AddressFamily != AddressFamily.Unix && OperatingSystem.IsLinux())
        {
            socket.SetRawSocketOption(TcpLevel, TcpUserTimeout, BitConverter.GetBytes(milliseconds));
        }
    }

    private static void RemoveDead(EndPoint endpoint)
    {
        // The file of a socket is empty; anything else is somebody's data, and binding says that the place is taken.
        var file = new FileInfo(endpoint.ToString()!);
        if (!file.Exists || file.Length > 0)
        {
            return;
        }

        using var caller = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            caller.Connect(endpoint);
        }
        catch (SocketException exception) when (exception.SocketErrorCode == SocketError.ConnectionRefused)
        {
#pragma warning disable RS0030 // A socket is no stored data.
            file.Delete();
#pragma warning restore RS0030
        }
    }
}
