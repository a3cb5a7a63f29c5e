using System.Collections.Concurrent;
using System.Net;
using Google.Protobuf;
using Veche.Api.Membership;
using Veche.Hosting;
using Veche.Hosting.Peers;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Peers;

namespace Veche.Server.Membership;

/// <summary>Keeps connections in line with what is replicated about the members: where they are, who is welcome, and whether this one still is.</summary>
internal sealed class MembershipFollower(MemberContext member, MemberDirectory directory) : IPeerRoster
{
    private readonly ConcurrentDictionary<ulong, bool> _gone = [];
    private ReplicaHost? _host;
    private CancellationToken _stopping;

    public void Recover(WriteAheadLog log, RaftStart start) => member.Roster.Recover(log, start);

    public void Observe(LogWrite write) => member.Roster.Observe(write);

    public bool IsRemoved(MemberId id) => member.Roster.IsRemoved(id);

    public HandshakeStatus Admit(MemberId id, ulong incarnation) => member.Roster.Admit(id, incarnation);

    public IEnumerable<DnsEndPoint> AddressesOf(MemberId id)
    {
        IEnumerable<DnsEndPoint> known = member.Roster.PeerUrlsOf(id, member.Identity.InitialUrlOf(id)).Select(PeerUrls.EndpointOf);

        // A member that was moved while it was down has its new address in its flags alone.
        return id == member.Identity.Self ? known.Concat(member.Options.AdvertisePeerUrls.Take(1).Select(Urls.ToPeer)) : known;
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
