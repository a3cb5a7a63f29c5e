using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;

namespace Veche.Server.Discovery;

/// <summary>
/// What resolv.conf(5) says about lookups. DnsClient knows no search domains, and finds no server on a machine that has only loopback.
/// DnsClientX 2.2 knows them, but is not marked as safe for a native build, and reads neither LOCALDOMAIN nor RES_OPTIONS.
/// </summary>
/// <param name="Servers">Empty where the library has to find them.</param>
/// <param name="SearchDomains">Appended to a name that does not end in a dot.</param>
/// <param name="MinDots">The option <c>ndots</c>: a name with so many dots is first tried as it is.</param>
internal sealed record ResolverSettings(IReadOnlyList<IPEndPoint> Servers, IReadOnlyList<string> SearchDomains, int MinDots = 1)
{
    private const string ResolverFile = "/etc/resolv.conf";
    private const string DotsOption = "ndots:";
    private const int DnsPort = 53;

    public static ResolverSettings OfSystem()
    {
        if (OperatingSystem.IsWindows())
        {
            return new ResolverSettings([], Words(IPGlobalProperties.GetIPGlobalProperties().DomainName));
        }

        return Parse(File.Exists(ResolverFile) ? File.ReadLines(ResolverFile) : [], Dns.GetHostName(), Environment.GetEnvironmentVariable);
    }

    public static ResolverSettings Parse(IEnumerable<string> lines, string hostName, Func<string, string?> variable)
    {
        List<IPEndPoint> servers = [];
        List<string> options = [];
        string[] search = hostName.Split('.', 2)[1..];
        foreach (string line in lines)
        {
            switch (Words(line.Split('#', ';')[0]))
            {
                case ["nameserver", var text, ..] when IPAddress.TryParse(text, out IPAddress? address):
                    servers.Add(new IPEndPoint(address, DnsPort));
                    break;
                case ["search" or "domain", .. var domains]:
                    search = domains;
                    break;
                case ["options", .. var more]:
                    options.AddRange(more);
                    break;
            }
        }

        options.AddRange(Words(variable("RES_OPTIONS") ?? string.Empty));
        string? dots = options.FindLast(static option => option.StartsWith(DotsOption, StringComparison.Ordinal))?[DotsOption.Length..];
        return new ResolverSettings(
            servers.Count > 0 ? servers : [new IPEndPoint(IPAddress.Loopback, DnsPort)],
            variable("LOCALDOMAIN") is { } local ? Words(local) : search,
            int.TryParse(dots, NumberStyles.None, CultureInfo.InvariantCulture, out int minDots) ? minDots : 1);
    }

    /// <summary>The full names to ask for, in order.</summary>
    public IEnumerable<string> CandidatesFor(string name)
    {
        if (name.EndsWith('.'))
        {
            return [name];
        }

        IEnumerable<string> searched = SearchDomains.Select(domain => $"{name}.{domain}".TrimEnd('.'));
        return (name.AsSpan().Count('.') >= MinDots ? searched.Prepend(name) : searched.Append(name)).Distinct();
    }

    private static string[] Words(string line) => line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
}
