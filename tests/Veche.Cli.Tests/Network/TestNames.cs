using System.Collections.Concurrent;
using System.Net;

namespace Veche.Cli.Tests.Network;

/// <summary>Host names that only this process knows.</summary>
internal static class TestNames
{
    private static readonly ConcurrentDictionary<string, IPAddress[]> Known = new(StringComparer.OrdinalIgnoreCase);

    static TestNames()
    {
        Hosting.Network.TcpDialer.Resolve = ResolveAsync;
        Veche.Client.Network.TcpDialer.Resolve = ResolveAsync;

        // A proxy of the environment would be asked for these names.
        HttpClient.DefaultProxy = new WebProxy();
    }

    public static void Add(string name, IEnumerable<IPAddress> addresses) => Known[name.TrimEnd('.')] = [.. addresses];

    private static Task<IPAddress[]> ResolveAsync(string name, CancellationToken cancellationToken) =>
        Known.TryGetValue(name.TrimEnd('.'), out IPAddress[]? addresses) ? Task.FromResult(addresses) : Dns.GetHostAddressesAsync(name, cancellationToken);
}
