using System.Net;
using System.Net.Sockets;
using Veche.Server.Options;

namespace Veche.Server.Discovery;

/// <summary>
/// The first members by DNS, as etcd does it: SRV records of <c>_etcd-server-ssl._tcp</c> are members with TLS, those of <c>_etcd-server._tcp</c>
/// members without. A member knows its own record by the address it tells the others.
/// </summary>
internal static class SrvRecords
{
    private static readonly (string Scheme, string Service)[] Services = [("https", "etcd-server-ssl"), ("http", "etcd-server")];

    /// <exception cref="ServerStartException">There are no records, or none is of this member.</exception>
    public static async Task<ServerOptions> FindAsync(ServerOptions options, CancellationToken cancellationToken)
    {
        (IReadOnlyList<SrvPlace> found, string asked) = await SrvLookup.FindAsync(
            Services, options.DiscoverySrv!, options.DiscoverySrvName, options.NameServer, cancellationToken).ConfigureAwait(false);
        if (found.Count == 0)
        {
            throw new ServerStartException($"--discovery-srv found no members ({asked})");
        }

        List<(Uri Url, bool IsOwn)> places = [];
        foreach (SrvPlace place in found)
        {
            places.Add((place.Url, await IsOwnAsync(options, place.Url, cancellationToken).ConfigureAwait(false)));
        }

        // The name of another member is known once that one says it; until then it goes by its place.
        return places.Any(static place => place.IsOwn)
            ? options with { InitialCluster = [.. places.Select(place => (place.IsOwn ? options.Name : place.Url.Authority, place.Url))] }
            : throw new ServerStartException($"--discovery-srv found {Plain(places.Select(static place => place.Url))}, and none of them is this member: "
                + $"set --initial-advertise-peer-urls to this member's URL (it has {Plain(options.AdvertisePeerUrls)})");
    }

    private static string Plain(IEnumerable<Uri> urls) => string.Join(", ", urls.Select(Urls.Plain));

    /// <summary>By name, or by what the names lead to: one side may have an address.</summary>
    private static async Task<bool> IsOwnAsync(ServerOptions options, Uri url, CancellationToken cancellationToken)
    {
        foreach (Uri own in options.AdvertisePeerUrls.Where(own => own.Scheme == url.Scheme && own.Port == url.Port))
        {
            if (own.Host == url.Host)
            {
                return true;
            }

            IPAddress[] there = await AddressesAsync(url, cancellationToken).ConfigureAwait(false);
            if (there.Intersect(await AddressesAsync(own, cancellationToken).ConfigureAwait(false)).Any())
            {
                return true;
            }
        }

        return false;
    }

    private static async Task<IPAddress[]> AddressesAsync(Uri url, CancellationToken cancellationToken)
    {
        try
        {
            return await Dns.GetHostAddressesAsync(url.IdnHost.Trim('[', ']'), cancellationToken).ConfigureAwait(false);
        }
        catch (SocketException)
        {
            // Another member whose name leads nowhere yet is no reason not to found the cluster that it belongs to.
            return [];
        }
    }
}
