using Veche.Client;
using Veche.Raft;

namespace Veche.Testing.Tests;

/// <summary>What the members do when they are told to fail.</summary>
public sealed class TestClusterTests
{
    [Fact]
    public async Task One_member_serves_and_has_its_data_when_it_is_started_again()
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        await cluster.Client.PutAsync("k", "v");
        TestMember only = cluster.Members[0];
        Assert.Same(only, cluster.Leader);
        await only.KillAsync();
        Assert.False(only.IsRunning);
        Assert.Null(cluster.Leader);
        await only.StartAsync();
        Assert.Equal("v", (await cluster.Client.GetAsync("k"))?.Value.ToString());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Another_leads_when_the_leader_stops_and_the_first_one_catches_up_when_it_is_back(bool killed)
    {
        await using TestCluster cluster = await Clusters.StartAsync(3);
        await cluster.Client.PutAsync("before", "1");
        TestMember first = killed ? await cluster.KillLeaderAsync() : await cluster.StopLeaderAsync();
        Assert.NotSame(first, await cluster.WaitForLeaderAsync());
        await PutAtLeaderAsync(cluster, "meanwhile", "2");
        await first.StartAsync();
        await using var own = new VecheClient(Clusters.ClientOptions(first.Endpoint));
        Assert.Equal(("1", "2"), ((await own.GetAsync("before"))?.Value.ToString(), (await own.GetAsync("meanwhile"))?.Value.ToString()));
    }

    [Fact]
    public async Task A_leader_that_is_cut_off_leads_no_more_and_joins_the_others_when_it_is_healed()
    {
        await using TestCluster cluster = await Clusters.StartAsync(3);
        TestMember lonely = await cluster.WaitForLeaderAsync();
        lonely.CutOff();
        await UntilAsync(() => cluster.Leader is { } leader && leader != lonely);
        await PutAtLeaderAsync(cluster, "k", "of the others");
        await using var own = new VecheClient(Clusters.ClientOptions(lonely.Endpoint) with { RetryBudget = 0 });
        await Assert.ThrowsAsync<VecheUnavailableException>(() => lonely.TimeOutAsync(own.GetAsync("k")));
        Assert.Null((await own.GetAsync("k", new CallSettings { ReadConcern = ReadConcern.Stale }))?.Value.ToString());

        cluster.Heal();
        await using var patient = new VecheClient(Clusters.ClientOptions(lonely.Endpoint));
        Assert.Equal("of the others", (await patient.GetAsync("k"))?.Value.ToString());
        Assert.Equal(Role.Follower, lonely.Server.Status.Role);
    }

    /// <summary>The default. Nothing here has a deadline: it waits for what the members' own timeouts bring about.</summary>
    [Fact]
    public async Task In_real_time_the_others_elect_a_leader_after_their_timeout()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3);
        TestMember first = await cluster.LeaderAsync();
        Assert.Contains("ManualTime", (await Assert.ThrowsAsync<InvalidOperationException>(() => first.AdvanceAsync(Never))).Message, StringComparison.Ordinal);
        await first.KillAsync();
        Assert.NotSame(first, await cluster.LeaderAsync());
    }

    [Fact]
    public async Task With_manual_time_a_lease_expires_by_the_leaders_clock_and_the_leader_stays()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(new TestClusterOptions { Members = 3, ManualTime = true });
        VecheLease lease = await cluster.Client.GrantLeaseAsync(TimeSpan.FromHours(3), keepAlive: false);
        TestMember leader = await cluster.WaitForLeaderAsync();
        await leader.AdvanceAsync(TimeSpan.FromHours(2));   // the lease has an hour left
        long term = leader.Server.Status.Term;
        Assert.NotNull(await cluster.Client.Leases.GetAsync(lease.Id));
        await leader.AdvanceAsync(TimeSpan.FromHours(1));
        await UntilAsync(async () => await cluster.Client.Leases.GetAsync(lease.Id) is null);
        Assert.Equal((Role.Leader, term), (leader.Server.Status.Role, leader.Server.Status.Term));
    }

    /// <summary>As docs/client.md shows it, with real timeouts.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task Everything_in_a_row()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3);
        await cluster.Client.PutAsync("k", "v");
        TestMember first = await cluster.StopLeaderAsync();
        await cluster.WaitForLeaderAsync();
        await first.StartAsync();
        first.CutOff();
        cluster.Heal();
        Assert.Equal("v", (await cluster.Client.GetAsync("k"))?.Value.ToString());
    }

    [Fact]
    public async Task Clusters_run_side_by_side()
    {
        TestCluster[] clusters = await Task.WhenAll(Enumerable.Range(0, 4).Select(static _ => Clusters.StartAsync()));
        await Task.WhenAll(clusters.Select(static (cluster, i) => cluster.Client.PutAsync("who", $"{i}")));
        for (int i = 0; i < clusters.Length; i++)
        {
            Assert.Equal($"{i}", (await clusters[i].Client.GetAsync("who"))?.Value.ToString());
            await clusters[i].DisposeAsync();
        }
    }

    [Fact]
    public async Task What_makes_no_sense_is_refused_with_its_name()
    {
        Assert.Contains("Members", (await Assert.ThrowsAnyAsync<ArgumentException>(() => TestCluster.StartAsync(0))).Message, StringComparison.Ordinal);
        await using TestCluster cluster = await Clusters.StartAsync();
        Assert.Contains(
            "m1 runs already", (await Assert.ThrowsAsync<InvalidOperationException>(() => cluster.Members[0].StartAsync())).Message, StringComparison.Ordinal);
        await cluster.Members[0].StopAsync();
        Assert.Contains("m1 is stopped", Assert.Throws<InvalidOperationException>(() => cluster.Members[0].Server).Message, StringComparison.Ordinal);
    }

    private static async Task PutAtLeaderAsync(TestCluster cluster, string key, string value)
    {
        await using var client = new VecheClient(Clusters.ClientOptions((await cluster.LeaderAsync()).Endpoint));
        await client.PutAsync(key, value);
    }
}
