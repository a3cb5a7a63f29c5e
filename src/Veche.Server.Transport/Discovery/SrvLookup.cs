using System.Net;
using System.Net.Sockets;
using DnsClient;
using DnsClient.Protocol;

namespace Veche.Server.Discovery;

/// <summary>A member, as DNS names it.</summary>
/// <param name="Url">Where it is.</param>
/// <param name="Priority">Lower ones are to be used first.</param>
/// <param name="Weight">Its share among those of one priority.</param>
internal sealed record SrvPlace(Uri Url, int Priority, int Weight);

/// <summary>Asks DNS for services (RFC 2782).</summary>
internal static class SrvLookup
{
    private const string ResolverFile = "/etc/resolv.conf";
    private const int DnsPort = 53;

    /// <summary>All records of some services in a domain, and in words what was asked and found.</summary>
    /// <param name="services">Each with the scheme of its members' URLs.</param>
    /// <param name="domain">Where to look.</param>
    /// <param name="name">Suffix of the services' names, for several clusters in one domain; null for none.</param>
    /// <param name="server">Whom to ask; null for those that the system asks.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task<(IReadOnlyList<SrvPlace> Places, string Asked)> FindAsync(
        IEnumerable<(string Scheme, string Service)> services, string domain, string? name, IPEndPoint? server, CancellationToken cancellationToken)
    {
        IPEndPoint[] servers = server is not null ? [server]
            : !OperatingSystem.IsWindows() && File.Exists(ResolverFile) ? NameServersIn(File.ReadLines(ResolverFile)) : [];
        var resolver = new LookupClient(servers.Length > 0 ? new LookupClientOptions(servers) : new LookupClientOptions());
        string suffix = name is null ? string.Empty : "-" + name;
        List<SrvPlace> places = [];
        List<string> asked = [];
        foreach ((string scheme, string service) in services)
        {
            string query = $"_{service}{suffix}._tcp.{domain}";
            (IReadOnlyList<SrvRecord> records, string? trouble) = await AskAsync(resolver, query, cancellationToken).ConfigureAwait(false);
            asked.Add($"{query}: {trouble ?? $"{records.Count} records"}");
            places.AddRange(records.Select(record =>
                new SrvPlace(new Uri($"{scheme}://{record.Target.Value.TrimEnd('.')}:{record.Port}"), record.Priority, record.Weight)));
        }

        return (places, string.Join("; ", asked));
    }

    /// <summary>
    /// The servers that the system's own resolver asks; without any, the one on this machine (resolv.conf(5)). The library would look at network cards for
    /// them, and finds none where there is only loopback.
    /// </summary>
    internal static IPEndPoint[] NameServersIn(IEnumerable<string> lines)
    {
        IPEndPoint[] named = [.. lines
            .Select(static line => line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
            .Where(static words => words is ["nameserver", _, ..])
            .Select(static words => IPAddress.TryParse(words[1], out IPAddress? address) ? new IPEndPoint(address, DnsPort) : null)
            .OfType<IPEndPoint>()];
        return named.Length > 0 ? named : [new IPEndPoint(IPAddress.Loopback, DnsPort)];
    }

    private static async Task<(IReadOnlyList<SrvRecord> Records, string? Trouble)> AskAsync(
        LookupClient resolver, string query, CancellationToken cancellationToken)
    {
        try
        {
            IDnsQueryResponse answer = await resolver.QueryAsync(query, QueryType.SRV, QueryClass.IN, cancellationToken).ConfigureAwait(false);
            return ([.. answer.Answers.SrvRecords()], answer.HasError ? answer.ErrorMessage : null);
        }
        catch (Exception exception) when (exception is DnsResponseException or SocketException)
        {
            return ([], exception.Message);
        }
    }
}
