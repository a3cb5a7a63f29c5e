using Veche.Api;
using Veche.Server.Membership;

namespace Veche.Server.Tests.Membership;

/// <summary>What would harm members of an earlier version waits until all members know it.</summary>
public sealed class SharedFeatureTests : SocketClusterTests
{
    [Fact]
    public async Task A_feature_waits_for_members_that_are_behind_or_silent_and_names_them()
    {
        (string Name, Uri Url)[] cluster = Places(3);
        await Task.WhenAll(cluster.Select(member => StartAsync(member.Name, cluster)));
        await Task.WhenAll(Servers.Values.Select(static server => server.Published));
        MemberContext member = Servers["m0"].Member;
        var versions = new ClusterVersion(member, new MemberDirectory(member));
        var known = new SharedFeature("a format", MemberVersion.Own.FeatureLevel);
        await UntilAsync(async () => await versions.FindWhoIsBehindAsync(known, default) is null);

        await StopAsync("m2");
        string detail = Assert.NotNull(await versions.FindWhoIsBehindAsync(known with { Level = known.Level + 1 }, default)).Detail;
        Assert.Contains($"m1 runs Veche {MemberVersion.Own.Veche} at level {known.Level}", detail, StringComparison.Ordinal);
        Assert.Contains("m2 does not answer", detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_may_have_a_socket_file_as_its_peer_URL()
    {
        (string Name, Uri Url)[] cluster = Places(1);
        await StartAsync("m0", cluster);
        MemberAddResponse added = await new Cluster.ClusterClient(ChannelTo("m0"))
            .MemberAddAsync(new MemberAddRequest { PeerURLs = { $"unix://{DataDirectory}/m3.sock" }, IsLearner = true });
        Assert.Equal(2, added.Members.Count);
    }
}
