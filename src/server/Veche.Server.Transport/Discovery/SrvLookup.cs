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
    /// <summary>All records of some services in a domain, and in words what was asked and found.</summary>
    /// <param name="services">Each with the scheme of its members' URLs.</param>
    /// <param name="domain">Where to look.</param>
    /// <param name="name">Suffix of the services' names, for several clusters in one domain; null for none.</param>
    /// <param name="server">Whom to ask; null for those that the system asks.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static Task<(IReadOnlyList<SrvPlace> Places, string Asked)> FindAsync(
        IEnumerable<(string Scheme, string Service)> services, string domain, string? name, IPEndPoint? server, CancellationToken cancellationToken) =>
        SearchAsync(services, domain, name, server is null ? ResolverSettings.OfSystem() : new ResolverSettings([server], []), cancellationToken);

    internal static async Task<(IReadOnlyList<SrvPlace> Places, string Asked)> SearchAsync(
        IEnumerable<(string Scheme, string Service)> services, string domain, string? name, ResolverSettings settings, CancellationToken cancellationToken)
    {
        var resolver = new LookupClient(settings.Servers.Count > 0 ? new LookupClientOptions(settings.Servers.ToArray()) : new LookupClientOptions());
        string suffix = name is null ? string.Empty : "-" + name;
        List<SrvPlace> places = [];
        List<string> asked = [];
        foreach ((string scheme, string service) in services)
        {
            foreach (string query in settings.CandidatesFor($"_{service}{suffix}._tcp.{domain}"))
            {
                (IReadOnlyList<SrvRecord> records, string? trouble) = await AskAsync(resolver, query, cancellationToken).ConfigureAwait(false);
                asked.Add($"{query}: {trouble ?? $"{records.Count} records"}");
                if (records.Count > 0)
                {
                    places.AddRange(records.Select(record => PlaceOf(scheme, record)).OfType<SrvPlace>());
                    break;
                }
            }
        }

        return (places, string.Join("; ", asked));
    }

    /// <summary>Null for a target that is no host name, such as ".", which says that the domain has no such service.</summary>
    private static SrvPlace? PlaceOf(string scheme, SrvRecord record)
    {
        string host = record.Target.Value.TrimEnd('.');
        return Uri.CheckHostName(host) != UriHostNameType.Unknown && Uri.TryCreate($"{scheme}://{host}:{record.Port}", UriKind.Absolute, out Uri? url)
            ? new SrvPlace(url, record.Priority, record.Weight)
            : null;
    }

    private static async Task<(IReadOnlyList<SrvRecord> Records, string? Trouble)> AskAsync(
        LookupClient resolver, string query, CancellationToken cancellationToken)
    {
        try
        {
            IDnsQueryResponse answer = await resolver.QueryAsync(query, QueryType.SRV, QueryClass.IN, cancellationToken).ConfigureAwait(false);
            return ([.. answer.Answers.SrvRecords()], answer.HasError ? answer.ErrorMessage : null);
        }
        catch (Exception exception) when (exception is DnsResponseException or SocketException or ArgumentException)
        {
            return ([], exception.Message);
        }
    }
}
