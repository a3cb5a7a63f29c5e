using Veche.Api.Replication;

namespace Veche.Store.Standby;

/// <summary>A standby's clone has the same cluster id and data. Only its addresses tell it from the standby that the source has registered.</summary>
internal static class Registrations
{
    /// <summary>What a cluster of this id has told the source about itself.</summary>
    public static RemoteCluster? Of(SourceReport source, RemoteCluster self) =>
        source.State?.Standbys.FirstOrDefault(known => known.ClusterId == self.ClusterId && known is { IsAdvertised: true, IsIndirect: false });

    /// <summary>Why this standby may not replace the registration; null when it may.</summary>
    public static string? WhyTaken(SourceReport source, RemoteCluster self) => Elsewhere(source, self) is { } endpoints
        ? $"the source has registered this standby at {endpoints}, so this cluster may be a clone, and a promotion here would not fence the source. "
            + $"If the standby has moved, run 'veche standby forget --standby {self.ClusterId:x}' at the source"
        : null;

    /// <summary>Why the old primary does not notice that this cluster was promoted; null when it can.</summary>
    public static string? WhyUnnoticed(SourceReport source, RemoteCluster self) => Elsewhere(source, self) is { } endpoints
        ? $"cluster {source.ClusterId:x} still accepts writes, and has registered its standby at {endpoints}. "
            + $"If this cluster is a clone, run 'veche standby forget --standby {source.ClusterId:x}' here. "
            + $"If it is to replace that primary, run 'veche standby follow --source {string.Join(',', self.Endpoints)}' there"
        : null;

    /// <summary>Members come, go and move one at a time, so a standby keeps at least half of the shorter list.</summary>
    private static string? Elsewhere(SourceReport source, RemoteCluster self)
    {
        if (Of(source, self) is not { } registered)
        {
            return null;
        }

        HashSet<string> known = AddressesOf(registered);
        HashSet<string> own = AddressesOf(self);
        return 2 * known.Count(own.Contains) < Math.Min(known.Count, own.Count) ? string.Join(',', registered.Endpoints) : null;
    }

    /// <summary>Turning TLS on is no move.</summary>
    private static HashSet<string> AddressesOf(RemoteCluster cluster) => [.. cluster.Endpoints.Select(static endpoint => endpoint.Split("://")[^1])];
}
