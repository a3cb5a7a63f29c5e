using System.Collections.Concurrent;
using System.Net;
using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Api.Membership;
using Veche.Hosting;
using Veche.Hosting.Peers;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Peers;
using Veche.Server.Writes;
using Veche.Store.Members;

namespace Veche.Server.Membership;

/// <summary>Keeps connections in line with what is replicated about the members: where they are, who is welcome, and whether this one still is.</summary>
internal sealed class MembershipFollower(MemberContext member, MemberDirectory directory) : IPeerRoster
{
    private readonly ConcurrentDictionary<ulong, bool> _gone = [];
    private ReplicaHost? _host;
    private CancellationToken _stopping;

    public string LostLogMessage => $"the other members know member {member.Identity.Self} with a log that is not here any more: its disk was lost, replaced or "
        + "emptied, its directory is an older copy, or only the file log/incarnation is missing. "
        + "What it had promised them is forgotten, so they cannot trust it. "
        + $"Remove it ('etcdctl member remove {member.Identity.Self}') and add it anew with an empty directory ('etcdctl member add'). "
        + "That needs a quorum. Without one, keep every directory and follow docs/runbooks.md#a-majority-is-lost-for-good.";

    public void Recover(WriteAheadLog log, RaftStart start) => member.Roster.Recover(log, start);

    public void Observe(LogWrite write) => member.Roster.Observe(write);

    public bool IsRemoved(MemberId id) => member.Roster.IsRemoved(id);

    /// <summary>After a forced start, a removed member would answer that this one is removed.</summary>
    public bool MayDial(MemberId id) => !IsRemoved(id);

    public HandshakeStatus Admit(MemberId id, ulong incarnation) => member.Roster.Admit(id, incarnation);

    public IEnumerable<DnsEndPoint> AddressesOf(MemberId id)
    {
        IEnumerable<DnsEndPoint> known = member.Roster.PeerUrlsOf(id, member.Identity.InitialUrlOf(id)).Select(PeerUrls.EndpointOf);

        // Members that were moved while they were down have their new addresses in the flags alone. When all have moved, no leader can store them.
        string? name = member.Roster.Find(id)?.Name ?? member.Identity.Members.FirstOrDefault(founder => founder.Id == id)?.Name;
        IEnumerable<Uri> flagged = id == member.Identity.Self
            ? member.Options.AdvertisePeerUrls
            : member.Options.InitialCluster.Where(listed => listed.Name == name).Select(static listed => listed.PeerUrl);
        return known.Concat(flagged.Take(1).Select(Urls.ToPeer));
    }

    /// <summary>The store keeps the addresses, so they move from the configuration into the entry's context.</summary>
    public ConfigurationChange Complete(ConfigurationChange change, Func<MemberId, DnsEndPoint?> addressOf) =>
        change with { Context = MemberRoster.ContextOf(change, UrlOf), Addresses = new Dictionary<MemberId, string>() };

    public async Task StoreAddressesAsync(IReplicaHost host, ConfigurationChange change, CancellationToken cancellationToken)
    {
        foreach ((MemberId id, string address) in change.Addresses)
        {
            if (AddressesOf(id).Select(SocketFileEndPoint.NameOf).FirstOrDefault() != address)
            {
                var update = new MemberUpdate { Id = id.Value, PeerUrls = { UrlOf(address) } };
                await host.ProposeAsync(new Command { MemberUpdate = update }.ToBuffer(), cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>What somebody who wants to join is told.</summary>
    public ReadOnlyMemory<byte> Describe()
    {
        if (_host is null)
        {
            return default;
        }

        var description = new ClusterDescription { ClusterId = member.Identity.ClusterId };
        description.Members.AddRange(directory.List());
        description.Witnesses.AddRange(member.Host.Status.Configuration.Witnesses.Select(static witness => witness.Value));
        return description.ToByteArray();
    }

    /// <summary>The host runs: tell it everything that is known.</summary>
    public void Begin(ReplicaHost host, CancellationToken stopping)
    {
        _stopping = stopping;
        _host = host;
        Look();
    }

    /// <summary>Something about the members has changed. Called on the thread that applies.</summary>
    public void Look()
    {
        if (_host is not { } host)
        {
            return;
        }

        member.Roster.TakeWronglyAdmitted().ForEach(host.Disconnect);
        foreach (ulong removed in member.Store.RemovedMembers)
        {
            if (_gone.TryAdd(removed, true))
            {
                _ = LeaveAsync(host, new MemberId(removed));
            }
        }
    }

    private string UrlOf(string address) => Urls.Plain(PeerUrls.Of(address, member.Options.AdvertisePeerUrls[0]));

    private async Task LeaveAsync(ReplicaHost host, MemberId removed)
    {
        // The caller who asked for the removal, and the removed member, hear of it first. A voter is needed until the joint configuration has ended.
        var grace = TimeSpan.FromMilliseconds(member.Options.ElectionTimeoutMs + member.Options.HeartbeatIntervalMs);
        do
        {
            await Task.Delay(grace, member.Clock.Time, _stopping).ConfigureAwait(false);
        }
        while (!IsRemoved(removed));

        if (removed == member.Identity.Self)
        {
            host.Expel(PeerVerdict.Removed);
        }
        else
        {
            host.Disconnect(removed);
        }
    }
}
