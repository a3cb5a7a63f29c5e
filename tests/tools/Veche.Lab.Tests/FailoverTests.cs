using Veche.Lab.Scripts;

namespace Veche.Lab.Tests;

/// <summary>How long clients wait when a server fails.</summary>
public sealed class FailoverTests
{
    [Fact]
    public void The_moment_of_a_fault_is_spread_over_the_longest_loop_of_any_system()
    {
        long[] seconds = [.. Enumerable.Range(1, 100).Select(static seed => Script.Draw("cut", (ulong)seed).Moments[0] / 1_000_000_000).Distinct().Order()];
        Assert.Equal(Enumerable.Range(10, 10).Select(static second => (long)second), seconds);
    }

    /// <summary>A real replica set took 10.5 s after a kill, and 19 to 24 s when the primary fell silent.</summary>
    [Theory]
    [InlineData("kill leader", 9_000, 13_000)]
    [InlineData("power-off leader", 16_000, 24_000)]
    public void A_MongoDB_secondary_stays_with_a_silent_sync_source(string fault, int minMs, int maxMs) =>
        Assert.InRange(Scripted.Run("mongodb", "", $"clients every 500ms / at 10s {fault} / after 30s heal").Service.FailoverMs!.Value, minMs, maxMs);

    [Theory]
    [InlineData(3, "1")]
    [InlineData(5, "1,3")]
    public void Cassandra_quorum_reads_are_answered_while_a_minority_is_down(int servers, string down)
    {
        string reads = string.Concat(Enumerable.Repeat(" / after 1s read x through 2", 12));
        ExperimentResult run = Scripted.Run(
            "cassandra", "read.consistency=QUORUM", $"clients none / at 5s write x 1 through 2 / after 1s power-off {down}{reads}", servers);
        Assert.Equal(["done", .. Enumerable.Repeat("1", 12)], run.Answers.Select(static answer => answer.Text));
    }

    /// <summary>Its sync used to end with a message to a leader that it no longer had.</summary>
    [Fact]
    public void A_ZooKeeper_follower_may_lose_its_leader_during_a_sync() =>
        Assert.True(Scripted.Run("zookeeper", "", "clients none / at 10s slow-disk followers by 100ms / then write x 1 / after 50ms kill leader").IsAnswered);

    [Fact]
    public void ClickHouse_with_sequential_reads_gets_through_a_storm() => Assert.True(PromiseTests
        .Experiments("clickhouse", "storm", "insert_quorum=2 select_sequential_consistency=1 insert_quorum_parallel=0", 3).Last().Run().IsAnswered);
}
