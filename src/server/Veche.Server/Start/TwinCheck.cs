using Veche.Api.Commands;
using Veche.Hosting;
using Veche.Raft;
using Veche.Server.Membership;
using Veche.Server.Options;
using Veche.Server.Tls;
using Veche.Store;

namespace Veche.Server.Start;

/// <summary>
/// Refuses to run a member on a copy of another's data directory. Its flags may say that another member is meant; otherwise the members that run are asked
/// whether this one runs already. Where there are no other members a copy harms nobody, and <c>--force-new-cluster</c> makes a cluster of its own of one.
/// </summary>
internal static class TwinCheck
{
    /// <exception cref="ServerStartException">Another member is meant, or this one runs elsewhere.</exception>
    public static async Task RunAsync(ServerOptions options, ClusterIdentity identity, KeyValueStore store, CancellationToken cancellationToken)
    {
        if (options.Memory || options.ForceNewCluster || !DataDirectory.HasLog(options))
        {
            return;
        }

        Dictionary<MemberId, Known> members = MembersOf(identity, store);
        if (!members.Remove(identity.Self, out Known? self) || members.Count == 0)
        {
            return;
        }

        RequireOwnName(options, identity.Self, self, members);
        PeerTls? tls = options.PeerTls is { } files ? TlsSetup.ForPeers(files) : null;
        string? found = await PresenceQuery.FindAsync(
            identity.Self,
            identity.ClusterId,
            [.. self.PeerUrls.Select(PeerUrls.EndpointOf)],
            members.Where(static member => member.Value.PeerUrls.Count > 0)
                .ToDictionary(static member => member.Key, static member => PeerUrls.EndpointOf(member.Value.PeerUrls[0])),
            tls,
            options.Clock,
            cancellationToken).ConfigureAwait(false);
        if (found is not null)
        {
            throw new ServerStartException($"member {self.Name} ({identity.Self}) is already running: {found}. {options.DataDirectory} is a copy of its data, or the member was moved and still runs at its old location. Stop the other process first; an additional member starts with an empty directory (etcdctl member add)");
        }
    }

    /// <summary>A member may get another name. The flags are of another member when they have that one's name, or name this one beside it.</summary>
    private static void RequireOwnName(ServerOptions options, MemberId id, Known self, Dictionary<MemberId, Known> others)
    {
        if (options.Name == self.Name)
        {
            return;
        }

        bool isAnothers = others.Values.Any(other => other.Name == options.Name);
        bool isBeside = options.InitialCluster.Any(listed => listed.Name == self.Name && self.PeerUrls.Contains(Urls.Plain(listed.PeerUrl)));
        if (isAnothers || isBeside)
        {
            throw new ServerStartException($"{options.DataDirectory} holds the data of member {self.Name} ({id}), and this one is started as {options.Name}, which is another member. "
                + $"Each member needs its own directory. If directories were swapped, swap them back; do not delete this one unless {self.Name} runs on its own. "
                + $"If that of {options.Name} is lost, remove {options.Name}, add it again and start with an empty one (etcdctl member remove, etcdctl member add)");
        }
    }

    /// <summary>As the data has them; founders that it does not know yet as the first flags had them.</summary>
    private static Dictionary<MemberId, Known> MembersOf(ClusterIdentity identity, KeyValueStore store)
    {
        Dictionary<MemberId, Known> members = identity.Members
            .Where(founder => !store.RemovedMembers.Contains(founder.Id.Value))
            .ToDictionary(static founder => founder.Id, static founder => new Known(founder.Name, [.. founder.PeerUrls.Select(Urls.Plain)]));
        foreach (MemberAttributes known in store.Members)
        {
            var id = new MemberId(known.Id);
            Known? founder = members.GetValueOrDefault(id);
            members[id] = new Known(
                known.Name.Length > 0 ? known.Name : founder?.Name ?? string.Empty, known.PeerUrls.Count > 0 ? known.PeerUrls : founder?.PeerUrls ?? []);
        }

        return members;
    }

    private sealed record Known(string Name, IReadOnlyList<string> PeerUrls);
}
