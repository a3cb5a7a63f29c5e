namespace Veche.Lab.Tests;

/// <summary>Rules that the models lacked until eng/conformance/lab ran the real systems beside them.</summary>
public sealed class RealSystemTests
{
    private const string Cut = "clients every 500ms / at 13s cut leader from others / after 30s heal";
    private const string Dark = "clients every 500ms / at 10s power-off everything / after 5s start everything / after 20s heal";

    /// <summary>Heartbeats are sent at even seconds. One is under way at the first election, and has just failed at the second.</summary>
    [Theory]
    [InlineData("12.1s", 11_800, 13_500)]
    [InlineData("13.99s", 19_500, 23_000)]
    public void A_new_MongoDB_primary_waits_for_its_heartbeat_to_the_silent_one(string moment, int minMs, int maxMs) => Assert.InRange(
        Failover(Scripted.Run("mongodb", "w=1", $"clients every 100ms / at {moment} cut leader from others / after 30s heal")), minMs, maxMs);

    [Fact]
    public void A_MongoDB_arbiter_refuses_its_vote_until_its_heartbeat_to_the_primary_has_failed() =>
        Assert.All(Runs("mongodb", "w=1 arbiters=1 heartbeatTimeoutSecs=15", Cut), static run =>
            Assert.DoesNotContain(run.Story, static line => line.TimeNs is > 13_000_000_000 and < 33_000_000_000
                && line.Text.Contains(" leads (", StringComparison.Ordinal)));

    /// <summary>The first candidate is refused by a follower whose timer still runs; then each has voted for itself.</summary>
    [Fact]
    public void Consul_without_pre_vote_needs_a_second_election() =>
        Assert.All(Runs("consul", "raft_prevote_disabled=true", "clients every 500ms / at 30s cut leader from others / after 30s heal"), static run =>
            Assert.True(Failover(run) > 9_500));

    /// <summary>Each side counts the timeout from a ping of its own, so the old master may still serve when the new one does.</summary>
    [Fact]
    public void A_Redis_Cluster_master_serves_until_its_pings_time_out()
    {
        ExperimentResult[] runs = Runs("redis-cluster", "", Cut);
        Assert.All(runs, static run => Assert.InRange(run.Service.AloneMs, 15_000, 20_000));
        Assert.Contains(runs, static run => run.Service.AloneMs > 16_500);
    }

    /// <summary>The followers give the leader up at 22.6 s, and it counts them next at 24.2 s.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("sync=true")]
    public void A_ZooKeeper_leader_that_is_cut_off_answers_reads_until_its_next_tick(string settings)
    {
        ExperimentResult run = Scripted.Run("zookeeper", settings, "clients none / at 12.6s write x 1 / after 50ms cut leader from others"
            + " / at 23.3s write x 2 through follower / at 24s read x through 3 / at 24.5s read x through 3 / after 10s heal");
        Assert.Equal("done, done, 1, refused", run.Told());
    }

    /// <summary>The clients have seen zxids that no server has any more, but those of the new epoch are later.</summary>
    [Fact]
    public void ZooKeeper_takes_its_clients_back_after_it_has_lost_their_writes()
    {
        ExperimentResult run = Scripted.Run("zookeeper", "forceSync=no", Dark);
        Assert.NotEmpty(run.Findings.Lost);
        Assert.InRange(Failover(run), 5_000, 7_000);
    }

    [Fact]
    public void A_restarted_Redis_master_has_no_replica_to_WAIT_for_until_the_delayed_full_sync() =>
        Assert.InRange(Failover(Scripted.Run("redis", "WAIT=1 appendonly=yes appendfsync=always", Dark)), 10_000, 11_500);

    [Fact]
    public void A_restarted_Redis_Cluster_master_serves_after_two_seconds() =>
        Assert.InRange(Failover(Scripted.Run("redis-cluster", "", Dark)), 7_000, 8_000);

    /// <summary>The leader key, which was renewed at 10 s, ends at 40 s.</summary>
    [Fact]
    public void Patroni_waits_two_seconds_for_a_silent_member_before_it_promotes() =>
        Assert.InRange(Failover(Scripted.Run("postgresql", "", "clients every 100ms / at 13s cut leader from others / after 40s heal")), 29_000, 31_000);

    [Fact]
    public void The_answers_to_a_script_are_numbered_in_the_order_of_its_requests()
    {
        ExperimentResult run = Scripted.Run("raft", "", "clients none / at 5s cut leader from others / then write x 1 / then read x with consistency=s");
        Assert.Equal([2, 1], run.Answers.Select(static answer => answer.Number));
    }

    private static double Failover(ExperimentResult run) => run.Service.FailoverMs!.Value;

    private static ExperimentResult[] Runs(string system, string settings, string script) =>
        [.. Enumerable.Range(1, 6).Select(seed => (Scripted.Experiment(system, settings, script) with { Seed = (ulong)seed }).Run())];
}
