using System.Buffers;
using System.Net.Sockets;

namespace Veche.Proxy.Gateway;

/// <summary>Two connections whose ends are joined.</summary>
internal static class Relay
{
    private const int PieceBytes = 64 << 10;

    /// <summary>Carries bytes both ways until both sides have ended theirs. One that ends its half still receives the other.</summary>
    public static async Task RunAsync(Socket client, Socket member)
    {
        Task[] ways = [CarryAsync(client, member), CarryAsync(member, client)];
        try
        {
            await (await Task.WhenAny(ways).ConfigureAwait(false)).ConfigureAwait(false);
            await Task.WhenAll(ways).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // A clean end would tell the other side that it has received everything.
            Reset(client);
            Reset(member);
            await Task.WhenAll(ways).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Settings for both sides: small messages leave at once, and a machine that is gone is noticed.</summary>
    public static void Prepare(Socket socket)
    {
        socket.NoDelay = true;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 15);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 15);
    }

    /// <summary>
    /// Nothing is read before what was read last has been sent, so a slow side slows the other one down, and no more than a piece is in memory.
    /// </summary>
    private static async Task CarryAsync(Socket from, Socket to)
    {
        while (true)
        {
            // An idle connection holds no buffer.
            await from.ReceiveAsync(Memory<byte>.Empty).ConfigureAwait(false);
            byte[] piece = ArrayPool<byte>.Shared.Rent(PieceBytes);
            try
            {
                int read = await from.ReceiveAsync(piece.AsMemory()).ConfigureAwait(false);
                if (read == 0)
                {
                    to.Shutdown(SocketShutdown.Send);
                    return;
                }

                for (int sent = 0; sent < read;)
                {
                    sent += await to.SendAsync(piece.AsMemory(sent, read - sent)).ConfigureAwait(false);
                }
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(piece);
            }
        }
    }

    private static void Reset(Socket socket)
    {
        try
        {
            socket.LingerState = new LingerOption(enable: true, seconds: 0);
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // It has been reset already.
        }

        socket.Dispose();
    }
}
