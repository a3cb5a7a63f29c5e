using Google.Protobuf;
using Veche.Api.Membership;
using Veche.Hosting;
using Veche.Server.Options;

namespace Veche.Server.Membership;

/// <summary>Asks the other members whether they run, before this one founds a cluster or leaves theirs. Nothing on disk is changed by asking.</summary>
internal static class OtherMembers
{
    /// <summary>For a member that is cut off or stopped; one that is not there at all refuses at once.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>A member with <c>--force-new-cluster</c> forgets the others. While one of them runs, that would make two clusters of one.</summary>
    /// <exception cref="ServerStartException">One of them answers.</exception>
    public static async Task RefuseToPartAsync(
        ServerOptions options, ClusterIdentity identity, IEnumerable<Uri> others, PeerTls? tls, CancellationToken cancellationToken)
    {
        if (!options.ForceNewCluster || options.ForceNewClusterAlthoughOthersRun)
        {
            return;
        }

        bool IsOurs(ClusterDescription cluster) => cluster.ClusterId == identity.ClusterId;
        if (await FindAsync(others, IsOurs, tls, options.Clock, cancellationToken).ConfigureAwait(false) is ({ } running, _))
        {
            throw new ServerStartException("--force-new-cluster makes a single-member cluster, for when the others are permanently lost, "
                + $"and one of them answers at {running}. Nothing was changed. Start without the flag to stay in the same cluster. "
                + "To leave the others anyway, stop them first, or also set --veche-force-new-cluster-although-others-run: "
                + "writes that only they have will be missing here.");
        }
    }

    /// <summary>
    /// A member that founds a cluster must not name one that runs already: it would wait for ever to be let in. Nor may it be one that the cluster knows
    /// with data.
    /// </summary>
    /// <exception cref="ServerStartException">Another cluster answers where a first member should be, or the same one without
    /// waiting for this member.</exception>
    public static async Task RefuseToFoundAsync(ServerOptions options, ClusterIdentity identity, PeerTls? tls, CancellationToken cancellationToken)
    {
        IEnumerable<Uri> others = identity.OtherUrls;
        HashSet<string> ownUrls = [.. options.AdvertisePeerUrls.Select(Urls.Plain)];

        // Where this member takes the place of one of theirs, a new cluster replaces that one machine after machine, as people do who begin anew from a backup.
        bool IsAnother(ClusterDescription cluster) =>
            cluster.ClusterId != identity.ClusterId && !cluster.Members.Any(member => member.PeerURLs.Any(ownUrls.Contains));
        Api.Member? Self(ClusterDescription cluster) =>
            cluster.ClusterId == identity.ClusterId ? cluster.Members.FirstOrDefault(known => known.ID == identity.Self.Value) : null;
        bool HasLostItsDisk(ClusterDescription cluster) => Self(cluster) is { } self && HadData(options, self);
        (string? running, ClusterDescription? cluster) = await FindAsync(
            others, cluster => IsAnother(cluster) || HasLostItsDisk(cluster), tls, options.Clock, cancellationToken).ConfigureAwait(false);
        if (cluster is not null && Self(cluster) is { } lost)
        {
            throw LostItsDisk(options, lost);
        }

        if (running is not null)
        {
            string own = string.Join(',', options.AdvertisePeerUrls.Select(Urls.Plain));
            throw new ServerStartException($"--initial-cluster-state is new, and the member at {running} already belongs to another cluster. "
                + $"To join that one: etcdctl member add {options.Name} --peer-urls={own}, "
                + "then start with --initial-cluster-state=existing and the --initial-cluster that it prints. "
                + "To bootstrap one cluster together, give all initial members the same --initial-cluster and --initial-cluster-token.");
        }
    }

    /// <summary>
    /// Whether a member that has no data has had some: one that was started before has told where clients reach it. With <c>--memory</c> the others notice
    /// it, since nothing can be said of what is in memory.
    /// </summary>
    public static bool HadData(ServerOptions options, Api.Member self) => !options.Memory && self.ClientURLs.Count > 0;

    /// <summary>Said before anything is written: the same directory can then be used for the member that takes this one's place.</summary>
    public static ServerStartException LostItsDisk(ServerOptions options, Api.Member self)
    {
        string name = self.Name.Length > 0 ? self.Name : options.Name;
        return new ServerStartException($"the other members know {name} ({new Raft.MemberId(self.ID)}) with data, and there is none in {options.DataDirectory}: its disk was lost, replaced or emptied, or "
            + "--data-dir is wrong. The member has lost its votes and acknowledged entries, so the others cannot trust it. If the data is lost, remove the member and add it again, at one of the others: "
            + $"veche member remove {name}, then veche member add {name} --peer-urls {string.Join(',', self.PeerURLs)}, which prints how to start it. Nothing was written.");
    }

    /// <summary>The first that answers as asked for, as people write it, with its answer; nulls when nobody does.</summary>
    private static async Task<(string? Url, ClusterDescription? Cluster)> FindAsync(
        IEnumerable<Uri> urls, Func<ClusterDescription, bool> isMeant, PeerTls? tls, MemberClock clock, CancellationToken cancellationToken)
    {
        using Deadline limit = clock.Limit(Patience, cancellationToken);
        (string? Url, ClusterDescription? Cluster)[] answers = await Task.WhenAll(urls.Select(async url =>
        {
            try
            {
                ReadOnlyMemory<byte> answer = await ClusterQuery.DescribeAsync(Urls.ToPeer(url), tls, clock, limit.Token).ConfigureAwait(false);
                var cluster = ClusterDescription.Parser.ParseFrom(answer.Span);
                return isMeant(cluster) ? (Urls.Plain(url), cluster) : default((string? Url, ClusterDescription? Cluster));
            }
            catch (Exception exception) when (exception is IOException or InvalidProtocolBufferException or OperationCanceledException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                return default;
            }
        })).ConfigureAwait(false);
        return answers.FirstOrDefault(static answer => answer.Url is not null);
    }
}
