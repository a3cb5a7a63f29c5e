using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Raft;

namespace Veche.Server.Tests;

/// <summary>What clients see of a change of members that is under way.</summary>
public sealed class MemberListTests
{
    [Fact]
    public async Task A_member_whose_addition_is_not_committed_has_its_peer_url()
    {
        const string Url = "unix://absent:1";
        await using TestCluster cluster = await Clusters.StartAsync(2);
        TestMember leader = await cluster.WaitForLeaderAsync();
        await cluster.Members.Single(other => other != leader).KillAsync();

        var added = new MemberId(7);
        var context = new MembershipChange { Added = { new MemberAttributes { Id = added.Value, PeerUrls = { Url } } } };
        Task adding = leader.Server.Host.ChangeConfigurationAsync(ConfigurationChange.Of(ConfigurationOperation.AddLearner, added, context.ToByteArray()));
        await UntilAsync(() => leader.Server.Status.Configuration.IsLearner(added));

        MemberListResponse listed = await new Cluster.ClusterClient(leader.Connect()).MemberListAsync(new MemberListRequest());
        Assert.Equal([Url], listed.Members.Single(known => known.ID == added.Value).PeerURLs);
        Assert.False(adding.IsCompleted);
    }
}
