using Veche.Hosting;
using Veche.Raft;
using Veche.Server.Membership;
using Veche.Server.Options;
using Veche.Server.Tls;
using Veche.Store;
using Veche.Store.Directories;
using Veche.Store.Members;

namespace Veche.Server.Start;

/// <summary>Decides what <c>--force-new-cluster</c> means for one start: force, refuse because other members run, or nothing because it was done before.</summary>
internal static class ForcedStart
{
    /// <returns>The options to go on with.</returns>
    /// <exception cref="ServerStartException">Another member of the cluster answers.</exception>
    /// <exception cref="IOException">The log or the store cannot be read.</exception>
    public static async Task<ServerOptions> CheckAsync(ServerOptions options, ClusterIdentity identity, ServerLog log, CancellationToken cancellationToken)
    {
        if (!options.ForceNewCluster || options.Memory)
        {
            return options;
        }

        // An empty store has the roster read the whole log. The real one is opened only when nothing speaks against changing the directory.
        using KeyValueStore empty = KeyValueStore.Open(new StoreOptions());
        var logged = new MemberRoster(empty);
        Configuration configuration = Configuration.Empty;
        bool isUsedUp = DataDirectory.HasLog(options) && ForceCheck.IsUsedUp(HostSettings.FilesOf(options, identity), (wal, start) =>
        {
            logged.Recover(wal, start);
            configuration = start.Entries.LastOrDefault(static entry => entry.Configuration is not null).Configuration ?? start.Base.Configuration;
        });
        if (isUsedUp)
        {
            return options with { ForceNewCluster = false, ForceNewClusterAlthoughOthersRun = false, ForceNewClusterIsUsedUp = true };
        }

        StoredMembers stored = StoredMembers.Read(DataDirectory.StoreIn(options.DataDirectory));
        IEnumerable<MemberId> members = configuration.AllMembers.Count > 0 ? configuration.AllMembers : identity.Members.Select(static founder => founder.Id);
        IEnumerable<string> urls = members.Where(member => member != identity.Self).SelectMany(member => logged.PeerUrlsOf(
            member, stored.Members.FirstOrDefault(known => known.Id == member.Value)?.PeerUrls.FirstOrDefault() ?? identity.InitialUrlOf(member)));
        PeerTls? tls = options.PeerTls is { } files ? TlsSetup.ForPeers(files, log.CertificatesNotUsed) : null;
        await OtherMembers.RefuseToPartAsync(options, identity, urls.Distinct().Select(Urls.Parse), tls, cancellationToken).ConfigureAwait(false);
        if (DataDirectory.HasLog(options) && !options.NoBumpRevision)
        {
            PendingSkip.BeforeForcedStart(DataDirectory.Of(options));
        }

        return options;
    }
}
