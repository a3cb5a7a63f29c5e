using System.Net;
using System.Net.Sockets;
using Veche.Hosting;
using Veche.Server.Options;

namespace Veche.Server.Start;

/// <summary>
/// Whether a member can listen where it was asked to. Looked at before a first start writes anything: what is written then is who the member is for
/// ever, and whoever has to choose another address has to be able to.
/// </summary>
internal static class ListenCheck
{
    /// <exception cref="ServerStartException">An address is in use, or not of this machine.</exception>
    /// <exception cref="OptionException">A name is unknown.</exception>
    public static void Run(ServerOptions options)
    {
        List<EndPoint> taken = [];
        Check(taken, options.ListenPeerUrls.SelectMany(Urls.ToEndpoints).Distinct(), options.SocketReusePort, reason => NotForPeers(options, reason));
        Check(taken, ForClients(options).SelectMany(Urls.ToEndpoints).Distinct(), options.SocketReusePort, reason => NotForClients(options, reason));
    }

    public static string NotForClients(ServerOptions options, string reason) =>
        $"cannot listen for clients on {Plain(ForClients(options))}: {reason.TrimEnd('.')}. Is another server running there? Choose another --listen-client-urls.";

    /// <summary>Everywhere that clients are listened to.</summary>
    public static IEnumerable<Uri> ForClients(ServerOptions options) =>
        options.ListenClientUrls.Concat(options.ListenClientHttpUrls).Concat(options.ListenMetricsUrls);

    private static string NotForPeers(ServerOptions options, string reason) =>
        $"cannot listen for peers on {Plain(options.ListenPeerUrls)}: {reason}. Is another member running there? Choose another peer address.";

    private static string Plain(IEnumerable<Uri> urls) => string.Join(", ", urls.Select(Urls.Plain));

    /// <summary>Binds, and never listens: a client that came at that moment would be connected, and then reset.</summary>
    private static void Check(List<EndPoint> taken, IEnumerable<EndPoint> endpoints, bool reusePort, Func<string, string> explain)
    {
        foreach (EndPoint endpoint in endpoints)
        {
            try
            {
                // The system tells of two sockets at one place only when one of them listens.
                if (taken.Exists(other => Collide(endpoint, other, reusePort)))
                {
                    throw new SocketException((int)SocketError.AddressAlreadyInUse);
                }

                HostSockets.Bind(endpoint, reusePort).Dispose();
                taken.Add(endpoint);
            }
            catch (SocketException exception)
            {
                throw new ServerStartException(explain(exception.Message), exception);
            }
        }
    }

    private static bool Collide(EndPoint one, EndPoint other, bool reusePort) => (one, other) is (IPEndPoint left, IPEndPoint right)
        ? !reusePort && left.Port != 0 && left.Port == right.Port && (Covers(left.Address, right.Address) || Covers(right.Address, left.Address))
        : one.ToString() == other.ToString();

    private static bool Covers(IPAddress wide, IPAddress address) =>
        wide.Equals(address) || wide.Equals(IPAddress.IPv6Any) || wide.Equals(IPAddress.Any);
}
