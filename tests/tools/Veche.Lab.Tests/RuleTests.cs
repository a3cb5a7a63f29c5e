namespace Veche.Lab.Tests;

/// <summary>Rules of the real systems that decide whether they serve.</summary>
public sealed class RuleTests
{
    [Theory]
    [InlineData("", 4, 2)]
    [InlineData("veche-leader-stall-ms=8s", 8, 2)]
    [InlineData("veche-leader-stall-ms=0", 20, 1)]
    public void A_Veche_leader_whose_disk_hangs_hands_over(string settings, int pauseSeconds, int leaders)
    {
        ExperimentResult run = Scripted.Run("veche", settings, "clients every 200ms / at 5s slow-disk leader by 30s / after 20s heal");
        Assert.InRange(run.Service.LongestPauseMs / 1000, pauseSeconds - 0.5, pauseSeconds + 2);
        Assert.Equal(leaders, run.Leaders);
        Assert.Empty(run.Findings.Lost);
    }

    [Theory]
    [InlineData("veche")]
    [InlineData("raft")]
    public void A_member_that_lost_its_disk_does_not_elect_a_follower_that_lags(string system)
    {
        ExperimentResult run = Scripted.Run(
            system,
            "",
            "clients none / at 10s cut leader from follower2 / write x 1 / after 1s heal / cut follower from others / lose-disk leader / start it"
            + " / after 20s heal / after 10s read x");
        Assert.Equal("done, 1", run.Told());
        Assert.Contains(run.Story, static line => line.Text.Contains("only as a new member", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", "kill 1,2,3 / after 5s start 2", "refused")]
    [InlineData("", "kill 1,3 / after 1s power-off 2 / start 2", "refused")]
    [InlineData("cluster-replica-validity-factor=0", "kill 1,2,3 / after 5s start 2", "done")]
    [InlineData("", "kill 2 / start 2 / after 5s kill 1,3", "done")]
    public void A_restarted_Redis_Cluster_replica_stands_only_after_it_has_replicated(string settings, string steps, string told) => Assert.Equal(
        told, Scripted.Run("redis-cluster", $"appendonly=yes {settings}", $"clients none / at 10s {steps} / after 45s write y 1 through 2").Told());

    [Theory]
    [InlineData("causalConsistency=true wtimeout=500", 1, "unknown")]
    [InlineData("causalConsistency=true w=4", 1, "unknown")]
    [InlineData("causalConsistency=true", 7, "unknown")]
    [InlineData("wtimeout=500", 1, "0")]
    public void A_MongoDB_session_waits_for_a_write_whose_concern_has_failed(string settings, int seconds, string read) => Assert.EndsWith(
        $", unknown, {read}",
        Scripted.Run(
            "mongodb",
            $"readConcern=majority readPreference=nearest {settings}",
            $"clients none / at 10s write x 0 through 1 / after 1s cut leader from others / after {seconds}s write x 1 through 1"
            + " / after 20s read x through 1").Told(),
        StringComparison.Ordinal);

    [Theory]
    [InlineData("slow-disk all by 60s / write x 1 / after 1s heal", "done")]
    [InlineData("slow-disk all by 3s / write x 1 / after 1s heal / after 1s slow-disk all by 60s / write y 1", "done, unknown")]
    public void Heal_ends_the_slow_sync_in_progress_and_no_later_one(string steps, string told) =>
        Assert.Equal(told, Scripted.Run("raft", "", $"clients none / at 5s {steps}").Told());

    [Theory]
    [InlineData("slow-link controller to 1 by 3s / kill 3 / start 3 / after 1s cut 1 to controller / power-off 1 / start 1", 2)]
    [InlineData("kill controller / start controller", 1)]
    public void A_Kafka_broker_registers_once_for_each_start_and_has_no_role_before(string steps, int leaders)
    {
        ExperimentResult run = Scripted.Run("kafka", "min.insync.replicas=2", $"clients none / at 10s write x 1 / after 1s {steps} / after 20s read x");
        Assert.Equal(("done, 1", leaders), (run.Told(), run.Leaders));
    }

    [Fact]
    public void A_Multi_Paxos_leader_without_a_quorum_does_not_flood_the_network() =>
        Assert.InRange(Scripted.Run("multi-paxos", "", "clients every 500ms / at 5s cut followers to leader / after 60s heal").Events, 1, 100_000);

    [Theory]
    [InlineData("kill 2,3", "refused (TOO_FEW_LIVE_REPLICAS)")]
    [InlineData("cut 2,3 from others", "refused (TOO_FEW_LIVE_REPLICAS)")]
    [InlineData("cut 2,3 from others / after 40s heal", "done")]
    [InlineData("kill 2,3 / start 2", "done")]
    public void ClickHouse_refuses_a_quorum_insert_while_too_few_replicas_have_a_session(string steps, string told) =>
        Assert.Equal(told, Scripted.Run("clickhouse", "insert_quorum=2", $"clients none / at 10s {steps} / after 40s write x 1").Answers[0].Text);
}
