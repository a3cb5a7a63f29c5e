using System.Diagnostics.CodeAnalysis;
using System.Net;
using Grpc.Core;
using Veche.Hosting;
using Veche.Hosting.Peers;

namespace Veche.Server.Membership;

/// <summary>Peer URLs as text, the way they are kept and compared.</summary>
internal static class PeerUrls
{
    public static List<string> Normalize(IEnumerable<string> given) =>
        TryNormalize(given, out List<string>? urls) ? urls : throw new RpcException(MembershipErrors.BadUrls);

    /// <summary>False when there are none, or one has no scheme, host or port, or has a path.</summary>
    public static bool TryNormalize(IEnumerable<string> given, [NotNullWhen(true)] out List<string>? urls)
    {
        urls = [];
        foreach (string text in given)
        {
            if (!Urls.TryParse(text, out Uri? url)
                || (!Urls.IsSocketFile(url) && ((url.Scheme != Uri.UriSchemeHttp && url.Scheme != Uri.UriSchemeHttps) || url.AbsolutePath != "/"
                    || (url.IsDefaultPort && !text.TrimEnd('/').EndsWith($":{url.Port}", StringComparison.Ordinal)))))
            {
                urls = null;
                return false;
            }

            urls.Add(Urls.Plain(url));
        }

        return urls.Count > 0;
    }

    public static bool Are(Api.Member member, IEnumerable<string> urls) => member.PeerURLs.ToHashSet().SetEquals(urls);

    /// <summary>Where to connect to.</summary>
    public static DnsEndPoint EndpointOf(string url) => Urls.ToPeer(Urls.Parse(url));

    public static Uri Of(string address, Uri own) => PeerAddresses.Parse(address) is { } peer && Uri.CheckHostName(peer.Host) != UriHostNameType.Unknown
        ? new UriBuilder(own.Scheme, peer.Host, peer.Port).Uri
        : throw new RefusedException(RefusalReason.ConfigurationInvalid, $"'{address}' is not a host and a port");
}
