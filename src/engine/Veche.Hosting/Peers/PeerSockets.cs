using System.Net.Sockets;

namespace Veche.Hosting.Peers;

/// <summary>How members find out that another one is gone, or does not take what it is sent.</summary>
internal static class PeerSockets
{
    private const int KeepAliveSeconds = 1;

    /// <summary>
    /// Ends a connection whose data was not acknowledged for so long, or not taken. Without it a connection over a healed partition
    /// would wait out TCP's doubling retransmission timer, up to two minutes.
    /// </summary>
    public static void DetectStuckPeers(Socket socket, int milliseconds) => HostSockets.DetectStuck(socket, milliseconds);

    /// <summary>
    /// The same for who mostly reads, and has no data on its way that could stay unacknowledged: it asks every second, or it would never hear that
    /// the other machine is gone.
    /// </summary>
    public static void DetectGonePeers(Socket socket, int milliseconds) => HostSockets.DetectGone(socket, KeepAliveSeconds, milliseconds);
}
