using System.Net;

#if VECHE_CLIENT
namespace Veche.Client.Network;
#else
namespace Veche.Hosting.Network;
#endif

/// <summary>
/// The system's proxy, without the calls that cannot work through it. As in etcd's client, loopback is never behind a proxy, and HTTP_PROXY does not
/// count: an HTTP proxy does not carry HTTP/2 without TLS.
/// </summary>
internal sealed class ClusterProxy(IWebProxy system) : IWebProxy
{
    public ICredentials? Credentials { get; set; } = system.Credentials;

    public Uri? GetProxy(Uri destination) => system.GetProxy(destination);

    public bool IsBypassed(Uri host) =>
        host.IsLoopback || system.IsBypassed(host) || (host.Scheme == Uri.UriSchemeHttp && GetProxy(host) is { Scheme: "http" or "https" });
}
