using Grpc.Core;
using Veche.Api;
using Veche.Server.Membership;

namespace Veche.Server.Tests.Membership;

/// <summary>What would harm members of an earlier version waits until all members know it. eng/check-upgrade shows the same with the first release.</summary>
public sealed class SharedFeatureTests : SocketClusterTests
{
    [Fact]
    public void Whoever_is_behind_is_named()
    {
        SharedFeature feature = SharedFeature.SocketFilesBetweenMembers;
        Assert.Null(feature.Judge([("m1", new MemberVersion("3.5.30", null, 1)), ("m2", MemberVersion.Own)]));
        Status early = Assert.NotNull(feature.Judge([("m1", new MemberVersion("3.4.23", null, 0)), ("m2", MemberVersion.Own), ("m3", null)]));
        Assert.Equal(StatusCode.FailedPrecondition, early.StatusCode);
        Assert.EndsWith(": m1 speaks 3.4.23 at level 0, m3 does not answer. Update or start these first", early.Detail, StringComparison.Ordinal);

        // The same version of etcd is not enough.
        Assert.NotNull(new SharedFeature("a later format", MemberVersion.Own.FeatureLevel + 1).Judge([("m1", MemberVersion.Own)]));
    }

    [Fact]
    public async Task Socket_files_between_members_wait_for_one_that_does_not_answer()
    {
        Platform.NeedsUnix("paths in unix:// URLs");
        (string Name, Uri Url)[] cluster = Places(3);
        await Task.WhenAll(cluster.Select(member => StartAsync(member.Name, cluster, static options => options with { StrictReconfigCheck = false })));
        await Task.WhenAll(Servers.Values.Select(static server => server.Published));
        await StopAsync("m2");
        await LeaderAsync();
        var members = new Cluster.ClusterClient(ChannelTo("m0"));
        var wanted = new MemberAddRequest { PeerURLs = { $"unix://{DataDirectory}/m3.sock" }, IsLearner = true };
        RpcException early = await Assert.ThrowsAsync<RpcException>(async () => await members.MemberAddAsync(wanted));
        Assert.Contains(": m2 does not answer. Update or start these first", early.Status.Detail, StringComparison.Ordinal);
        await members.MemberAddAsync(new MemberAddRequest { PeerURLs = { "http://127.0.0.1:1" }, IsLearner = true });
    }

    [Fact]
    public async Task Where_all_members_know_them_they_are_taken()
    {
        (string Name, Uri Url)[] cluster = Places(1);
        await StartAsync("m0", cluster);
        MemberAddResponse added = await new Cluster.ClusterClient(ChannelTo("m0"))
            .MemberAddAsync(new MemberAddRequest { PeerURLs = { $"unix://{DataDirectory}/m3.sock" }, IsLearner = true });
        Assert.Equal(2, added.Members.Count);
    }
}
