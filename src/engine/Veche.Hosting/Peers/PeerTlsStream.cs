using System.Net.Security;
using System.Net.Sockets;

namespace Veche.Hosting.Peers;

/// <summary>TLS between members. A validation callback gets it as its sender, and can end the connection when the certificate is revoked later.</summary>
internal sealed class PeerTlsStream(Stream inner, Socket socket) : SslStream(inner, leaveInnerStreamOpen: false)
{
    public bool IsOpen => !socket.SafeHandle.IsClosed;

    /// <summary>The connection's owner sees the same as if the peer had closed it.</summary>
    public void Abort()
    {
        try
        {
            socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // It has ended already.
            return;
        }
    }
}
