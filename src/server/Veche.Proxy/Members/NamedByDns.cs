using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Veche.Hosting.Network;
using Veche.Server;
using Veche.Server.Discovery;
using Veche.Server.Options;
using Veche.Server.Tls;

namespace Veche.Proxy.Members;

/// <summary>
/// The members that DNS names for clients, as etcd has it: SRV records of <c>_etcd-client-ssl._tcp</c> are members with TLS, those of <c>_etcd-client._tcp</c>
/// members without.
/// </summary>
internal static class NamedByDns
{
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(5);
    private static readonly (string Scheme, string Service)[] Services = [("https", "etcd-client-ssl"), ("http", "etcd-client")];

    /// <param name="domain">Where to look.</param>
    /// <param name="name">Suffix of the services' names; null for none.</param>
    /// <param name="acceptsAll">Whoever DNS names is a member. Otherwise it has to show a certificate that is trusted.</param>
    /// <param name="trustedCaFile">Who may have signed that; null for whom the machine trusts.</param>
    /// <param name="nameServer">Whom to ask; null for those that the system asks.</param>
    /// <exception cref="ServerStartException">There is no member, or none can be trusted.</exception>
    public static async Task<IReadOnlyList<SrvPlace>> FindAsync(string domain, string? name, bool acceptsAll, string? trustedCaFile, IPEndPoint? nameServer)
    {
        (IReadOnlyList<SrvPlace> places, string asked) = await SrvLookup.FindAsync(
            Services, domain, name, nameServer, CancellationToken.None).ConfigureAwait(false);
        if (places.Count == 0)
        {
            throw new ServerStartException($"--discovery-srv found no members ({asked})");
        }

        if (acceptsAll)
        {
            return places;
        }

        X509ChainPolicy? trust = ClientTls.Load(
            trustedCaFile, certificateFile: null, keyFile: null, skipsVerification: false,
            static (path, cause) => new OptionException($"--trusted-ca-file {path} cannot be used: {cause.Message}")).CertificateChainPolicy;
        (SrvPlace Place, string? Trouble)[] judged = await Task.WhenAll(
            places.Select(async place => (place, await WhyNotAsync(place.Url, trust).ConfigureAwait(false)))).ConfigureAwait(false);
        return judged.Any(static one => one.Trouble is null)
            ? [.. judged.Where(static one => one.Trouble is null).Select(static one => one.Place)]
            : throw new ServerStartException(
                $"--discovery-srv found no member that can be trusted ({string.Join("; ", judged.Select(static one => $"{Urls.Plain(one.Place.Url)}: {one.Trouble}"))}). "
                + "--trusted-ca-file names the CA of their certificates; --insecure-discovery accepts every discovered member");
    }

    /// <summary>Null when the member shows a certificate that is trusted. It need not take the connection: it may want one of the client, too.</summary>
    private static async Task<string?> WhyNotAsync(Uri url, X509ChainPolicy? trust)
    {
        if (url.Scheme != Uri.UriSchemeHttps)
        {
            return "it has no TLS";
        }

        using var limit = new CancellationTokenSource(HandshakeTimeout);
        try
        {
            using Socket socket = await TcpDialer.ConnectAsync(new DnsEndPoint(url.IdnHost, url.Port), limit.Token).ConfigureAwait(false);
            using var secured = new SslStream(new NetworkStream(socket));
            var options = new SslClientAuthenticationOptions { TargetHost = url.IdnHost, CertificateChainPolicy = trust };
            await secured.AuthenticateAsClientAsync(OfflineTls.From(options), limit.Token).ConfigureAwait(false);
            return null;
        }
        catch (Exception exception) when (exception is SocketException or IOException or AuthenticationException or OperationCanceledException)
        {
            return exception is OperationCanceledException ? "it did not answer in time" : exception.Message;
        }
    }
}
