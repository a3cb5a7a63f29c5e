using Veche.Api;
using Veche.Server.Options;

namespace Veche.Server.Tests.Membership;

/// <summary>Where autopilot has the voters.</summary>
public sealed class AutopilotPlacementTests
{
    [Fact]
    public async Task The_peer_URL_of_a_member_that_has_moved_is_updated()
    {
        await using TestCluster cluster = Clusters.Create(new TestClusterOptions { Members = 3, OnDisk = true });
        await Task.WhenAll(cluster.Members.Select(member => member.StartAsync(options => Piloted(options, 3))));
        await Task.WhenAll(cluster.Members.Select(static member => member.Server.Published));
        await cluster.StopAsync(cluster.Members[2]);
        string url = $"http://127.0.0.1:{TestPorts.Free()}";
        await cluster.Members[2].StartAsync(options => Piloted(options, 3) with { ListenPeerUrls = [new Uri(url)], AdvertisePeerUrls = [new Uri(url)] });

        var client = new Cluster.ClusterClient(cluster.Members[0].Connect());
        await UntilAsync(async () => (await client.MemberListAsync(new MemberListRequest())).Members.Single(static member => member.Name == "m3").PeerURLs[0] == url);
    }

    [Fact]
    public async Task A_spare_in_another_zone_takes_the_vote_of_one_of_two_founders()
    {
        await using TestCluster cluster = Clusters.Create(new TestClusterOptions { Members = 3, OnDisk = true });
        TestMember spare = cluster.Members.MaxBy(static member => member.PeerUrl, StringComparer.Ordinal)!;
        Task started = Task.WhenAll(cluster.Members.Select(member => member.StartAsync(options => Piloted(options, 2) with { Zone = member == spare ? "b" : "a" })));

        // A leader at rest asks the seeds by its clock.
        TestMember leader = await cluster.LeaderAsync();
        await leader.AdvanceUntilAsync(async () =>
        {
            await Task.WhenAny(started, leader.Server.Host.ReadBarrierAsync().AsTask());
            return started.IsCompleted || leader.Status!.Configuration.AllMembers.Count > 2;
        });
        await started;
        await UntilAsync(() => spare.Status!.Configuration is { AllMembers.Count: 2 } members && members.IsVoter(spare.Id));
    }

    [Theory]
    [InlineData("")]
    [InlineData("-wal")]
    [Trait("Category", "Slow")]
    public async Task A_member_that_has_lost_one_of_two_volumes_is_replaced(string lost)
    {
        static ServerOptions Split(ServerOptions options) =>
            Piloted(options, 3) with { WalDirectory = options.DataDirectory + "-wal", AuditDirectory = options.DataDirectory + "-audit" };
        await using TestCluster cluster = Clusters.Create(new TestClusterOptions { Members = 3, OnDisk = true });
        await Task.WhenAll(cluster.Members.Select(static member => member.StartAsync(Split)));
        TestMember victim = cluster.Members[2];
        await UntilAsync(() => victim.Server.Member.Options.AutopilotRunner!.Status.Activity == Replica.AutopilotActivity.Idle);
        Raft.MemberId old = victim.Id;
        await cluster.StopAsync(victim);
        Directory.Delete(victim.Options.DataDirectory + lost, recursive: true);

        await victim.StartAsync(Split);
        await UntilAsync(() => victim.Status!.Configuration is { AllMembers.Count: 3 } members && members.IsVoter(victim.Id) && !members.Contains(old));
        Assert.True(Directory.Exists(Path.Combine(victim.Options.DataDirectory + "-audit", victim.Id.ToString())));
    }

    private static ServerOptions Piloted(ServerOptions options, int size) => options with
    {
        Autopilot = ServerOptionsParser.Parse(
            [$"--veche-autopilot-size={size}", $"--veche-autopilot-seeds={string.Join(',', options.InitialCluster.Select(static peer => Urls.Plain(peer.PeerUrl)))}",
                "--veche-autopilot-insecure"],
            static _ => null).Autopilot,
    };
}
