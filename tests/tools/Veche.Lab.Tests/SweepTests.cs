using Veche.Lab.Comparing;

namespace Veche.Lab.Tests;

/// <summary>The partitions and the sequences of faults of one machine that the search enumerates.</summary>
public sealed class SweepTests
{
    /// <summary>A division in two groups has 3 runs, one in three has 4, and any other has 1.</summary>
    [Theory]
    [InlineData("raft", 3, (3 * 3) + 4)]
    [InlineData("kafka", 3, (7 * 3) + (6 * 4) + 1)]
    [InlineData("cassandra", 5, (2 * 3) + (2 * 4) + 2)]
    public void Every_split_runs_once(string system, int servers, int runs) =>
        Assert.Equal(runs, Sweep.EverySplit(Scripted.Experiment(system, "", "heal", servers)).DistinctBy(static run => run.Command).Count());

    /// <summary>Of 12 faults, 7 last and are not repeated, 4 may be, and one ends a sequence. There are two victims and two gaps.</summary>
    [Theory]
    [InlineData(1, 12)]
    [InlineData(2, 12 + (7 * 11) + (4 * 12))]
    public void Every_sequence_runs_once(int depth, int sequences) =>
        Assert.Equal(4 * sequences, Sweep.EverySequence(Scripted.Experiment("raft", "", "heal"), depth).DistinctBy(static run => run.Command).Count());

    [Theory]
    [InlineData("redis-cluster", "WAIT=1 appendfsync=always appendonly=true", 5, "at 15s cut 1,2 from others / after 60s heal", true)]
    [InlineData("kafka", "", 3, "at 15s cut 1 from 2,3 / after 45s power-off 1", true)]
    [InlineData("kafka", "min.insync.replicas=2", 3, "at 15s cut 1 from 2,3 / after 45s power-off 1", false)]
    [InlineData("vr", "", 5, "at 15s lose-disk 1 / after 100ms start 1", false)]
    [InlineData("postgresql", "synchronous_mode=true", 3, "at 15s cut 1 from 2,3 / after 45s lose-disk 1", true)]
    public void One_partition_and_one_machine_count_for_normal_data(string system, string settings, int servers, string steps, bool loses)
    {
        var row = new ComparedSystem(Systems.Catalogue.Find(system), Systems.Variation.Of(""), Scripted.Settings(system, settings)) { Topology = new(servers) };
        Experiment run = Search.Plan(row, [1])
            .Where(static runs => runs.Data.Name == "normal")
            .SelectMany(static runs => runs.Experiments)
            .First(run => string.Join(" / ", run.Script.Inline ?? []).Contains(steps, StringComparison.Ordinal));
        Assert.Equal(loses, run.Run().Findings.Lost.Count > 0);
    }
}
