using Veche.Server.Options;

namespace Veche.Server.Discovery;

/// <summary>Finds the first members where they were not listed in <c>--initial-cluster</c>.</summary>
internal static class FirstMembers
{
    /// <summary>The same options with the members that were found. Those that list them are as they were.</summary>
    /// <exception cref="ServerStartException">They cannot be found, or cannot be a cluster.</exception>
    public static async Task<ServerOptions> FindAsync(ServerOptions options, ServerLog log, CancellationToken cancellationToken)
    {
        ServerOptions found = options.DiscoverySrv is not null ? await SrvRecords.FindAsync(options, cancellationToken).ConfigureAwait(false)
            : options is { Discovery: not null, JoinExisting: false } ? await Registry.FindAsync(options, log, cancellationToken).ConfigureAwait(false)
            : options;
        if (!ReferenceEquals(found, options))
        {
            log.Discovered(string.Join(',', found.InitialCluster.Select(static member => $"{member.Name}={Urls.Plain(member.PeerUrl)}")));
            OptionsChecks.CheckFounders(found);
        }

        return found;
    }
}
