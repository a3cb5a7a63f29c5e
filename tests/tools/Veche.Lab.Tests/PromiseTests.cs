using Veche.Lab.Scripts;
using Veche.Lab.Systems;

namespace Veche.Lab.Tests;

/// <summary>What each setting loses under each fault: with the bad one it is found within a few seeds, with the good one in none.</summary>
[Trait("Category", "Slow")]
public class PromiseTests
{
    protected const int BadSeeds = 2;

    /// <summary>A storm is not aimed, and may show a loss with only every third seed.</summary>
    private const int StormSeeds = 4;

    protected virtual int GoodSeeds => BadSeeds;

    [Theory]
    [InlineData("raft", "dark", "unsafe-no-fsync=true")]
    [InlineData("multi-paxos", "storm", "report-chosen=false")]
    [InlineData("kafka", "dies", "acks=1")]
    [InlineData("kafka", "cut", "acks=1")]
    [InlineData("kafka", "dark", "min.insync.replicas=2")]
    [InlineData("mongodb", "dies", "w=1")]
    [InlineData("mongodb", "cut", "w=1")]
    [InlineData("postgresql", "dies", "")]
    [InlineData("postgresql", "cut", "synchronous_commit=off")]
    [InlineData("cassandra", "dark", "write.consistency=ALL")]
    [InlineData("clickhouse", "dies", "")]
    [InlineData("redis", "cut", "min-replicas-to-write=1")]
    [InlineData("redis", "dark", "")]
    [InlineData("ping", "cut", "stonith-enabled=false no-quorum-policy=ignore")]
    public void Loses_acknowledged_writes(string system, string fault, string settings) =>
        Assert.Contains(Runs(system, fault, settings, fault == "storm" ? StormSeeds : BadSeeds), static run => run.IsAnswered && run.Findings.Lost.Count > 0);

    [Theory]
    [InlineData("raft", "dies", "")]
    [InlineData("raft", "dark", "")]
    [InlineData("raft", "cut", "")]
    [InlineData("raft", "storm", "")]
    [InlineData("paxos", "storm", "")]
    [InlineData("multi-paxos", "dies", "")]
    [InlineData("multi-paxos", "storm", "")]
    [InlineData("vr", "cut", "")]
    [InlineData("vr", "storm", "disk=true")]
    [InlineData("zookeeper", "dies", "")]
    [InlineData("zookeeper", "dark", "")]
    [InlineData("zookeeper", "storm", "")]
    [InlineData("kafka", "dies", "min.insync.replicas=2")]
    [InlineData("kafka", "cut", "min.insync.replicas=2")]
    [InlineData("kafka", "dark", "min.insync.replicas=2 log.flush.interval.messages=1")]
    [InlineData("mongodb", "dies", "")]
    [InlineData("mongodb", "cut", "")]
    [InlineData("mongodb", "dark", "")]
    [InlineData("postgresql", "dies", "synchronous_mode=true")]
    [InlineData("postgresql", "cut", "synchronous_mode=true")]
    [InlineData("postgresql", "dark", "")]
    [InlineData("cassandra", "dies", "write.consistency=QUORUM read.consistency=QUORUM")]
    [InlineData("cassandra", "dark", "write.consistency=QUORUM read.consistency=QUORUM commitlog_sync=batch")]
    [InlineData("clickhouse", "dies", "insert_quorum=2")]
    [InlineData("redis", "dark", "WAIT=1 appendonly=true appendfsync=always")]
    public void Keeps_acknowledged_writes(string system, string fault, string settings) => Assert.All(Runs(system, fault, settings, GoodSeeds), static run =>
    {
        Assert.True(run.IsAnswered);
        Assert.True(run.Acknowledged > 300, $"only {run.Acknowledged} writes");
        Assert.Empty(run.Findings.Lost);
    });

    [Fact]
    public void Viewstamped_replication_without_a_disk_never_answers_again_when_all_lose_power() =>
        Assert.All(Runs("vr", "dark", string.Empty, 2), static run => Assert.False(run.IsAnswered));

    /// <summary>MongoDB's majority reads are not dirty, but may be stale: a deposed primary still answers them.</summary>
    [Fact]
    public void Majority_read_concern_prevents_dirty_reads()
    {
        Assert.Contains(Runs("mongodb", "cut", "readConcern=local", BadSeeds), static run => run.Findings.Undone.Count > 0);
        Assert.All(Runs("mongodb", "cut", "readConcern=majority", GoodSeeds), static run => Assert.Empty(run.Findings.Undone));
    }

    [Theory]
    [InlineData("raft", "cut", "consistency=s", "consistency=l")]
    [InlineData("zookeeper", "dies", "sync=false", "sync=true")]
    [InlineData("postgresql", "cut", "synchronous_mode=true target_session_attrs=any", "synchronous_mode=true")]
    public void The_stronger_level_prevents_stale_reads(string system, string fault, string weak, string strong)
    {
        Assert.Contains(Runs(system, fault, weak, BadSeeds), static run => run.Findings.Stale.Count > 0);
        Assert.All(Runs(system, fault, strong, GoodSeeds), static run =>
        {
            Assert.Empty(run.Findings.Stale);
            Assert.Empty(run.Findings.Undone);
        });
    }

    /// <summary>The leader answers a sync without asking a quorum, so a deposed leader answers it too.</summary>
    [Fact]
    public void ZooKeeper_reads_after_sync_may_be_stale_but_are_never_dirty()
    {
        List<ExperimentResult> runs = Runs("zookeeper", "storm", "sync=true", GoodSeeds);
        Assert.Contains(runs, static run => run.Findings.Stale.Count > 0);
        Assert.All(runs, static run => Assert.Empty(run.Findings.Undone));
    }

    internal static List<ExperimentResult> Runs(string name, string fault, string settings, int seeds) =>
        [.. Experiments(name, fault, settings, seeds).Select(static experiment => experiment.Run())];

    internal static IEnumerable<Experiment> Experiments(string name, string fault, string settings, int seeds)
    {
        LabSystem system = Catalogue.Find(name);
        IEnumerable<KeyValuePair<string, string>> changes = settings.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(static pair => pair.Split('='))
            .Select(static pair => new KeyValuePair<string, string>(pair[0], pair[1]));
        return Enumerable.Range(1, seeds)
            .Select(seed => new Experiment { System = system, Settings = system.With(changes), Script = Script.Draw(fault, (ulong)seed), Seed = (ulong)seed });
    }
}

/// <summary>The same, with ten times as many seeds for the good settings.</summary>
[Trait("Category", "Slow")]
public sealed class PromiseSweepTests : PromiseTests
{
    protected override int GoodSeeds => 10 * BadSeeds;
}
