using System.Net;
using System.Net.Sockets;

namespace Veche.Testing;

/// <summary>
/// Ports for members that tests start. Not those that the system hands out: between finding one free and listening on it, any connection of
/// another test may have been given it. Each process claims ranges below them, and hands out a port again only after it was returned.
/// </summary>
internal static class TestPorts
{
    private const int First = 10_000;
    private const int PortsInRange = 200;
    private const int Ranges = 100;

    private static readonly Lock Lock = new();
    private static readonly Queue<int> Unused = [];

    /// <summary>A socket on the first port of a range claims it, against processes of any user, until this process ends.</summary>
    private static readonly List<Socket> Claims = [];

    /// <summary>One that nothing listens on.</summary>
    public static int Free() => Free(1)[0];

    /// <summary>Some that nothing listens on.</summary>
    public static int[] Free(int count)
    {
        lock (Lock)
        {
            return [.. Enumerable.Range(0, count).Select(static _ => Next())];
        }
    }

    /// <summary>Takes back ports that are no longer in use. They are handed out last.</summary>
    public static void Return(IEnumerable<int> ports)
    {
        lock (Lock)
        {
            foreach (int port in ports)
            {
                Unused.Enqueue(port);
            }
        }
    }

    private static int Next()
    {
        while (true)
        {
            // With half a range in reserve, a returned port rests until the last clients of its old member have given up.
            if (Unused.Count < PortsInRange / 2)
            {
                ClaimRange();
            }

            int port = Unused.Dequeue();
            if (IsFree(port))
            {
                return port;
            }
        }
    }

    /// <summary>Binds without listening: a child process that is being started holds a copy of every socket for a moment.</summary>
    private static bool IsFree(int port)
    {
        using Socket? socket = TryBind(port, listens: false);
        return socket is not null;
    }

    private static void ClaimRange()
    {
        for (int first = First; first < First + (Ranges * PortsInRange); first += PortsInRange)
        {
            if (TryBind(first, listens: true) is { } claim)
            {
                Claims.Add(claim);
                Return(Enumerable.Range(first + 1, PortsInRange - 1));
                return;
            }
        }

        throw new InvalidOperationException(
            $"All ports from {First} to {First + (Ranges * PortsInRange) - 1} are taken. Dispose of each cluster after its test.");
    }

    private static Socket? TryBind(int port, bool listens)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            if (listens)
            {
                socket.Listen(1);
            }

            return socket;
        }
        catch (SocketException exception) when (exception.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
        {
            socket.Dispose();
            return null;
        }
    }
}
