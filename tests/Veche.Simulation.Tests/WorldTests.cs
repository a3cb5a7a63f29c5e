namespace Veche.Simulation.Tests;

public sealed class WorldTests
{
    [Theory]
    [MemberData(nameof(ScenarioNames))]
    public void Every_scenario_keeps_its_promises(string name)
    {
        for (ulong seed = 1; seed <= 15; seed++)
        {
            SimulationResult result = Drawn.Result(seed, name);
            AssertClean(result);
            Assert.True(result.Counts["operations done"] > 0 || result.Plan.Faults.MeanIntervalMs.Count > 0, $"seed {seed} did nothing");
        }
    }

    [Fact]
    public void The_same_seed_does_the_same_things_in_the_same_order()
    {
        for (ulong seed = 1; seed <= 30; seed++)
        {
            SimulationResult first = Drawn.Result(seed);
            SimulationResult second = Simulation.Run(SimulationPlan.Draw(seed));
            Assert.Equal(first.EventHash, second.EventHash);
            Assert.Equal(first.Events, second.Events);
            Assert.Equal(first.Counts, second.Counts);
        }
    }

    [Fact]
    public void Other_seeds_do_other_things()
    {
        var hashes = new HashSet<ulong>();
        for (ulong seed = 1; seed <= 30; seed++)
        {
            Assert.True(hashes.Add(Drawn.Result(seed).EventHash));
        }
    }

    [Fact]
    public void The_first_seeds_show_no_violation()
    {
        for (ulong seed = 1; seed <= 100; seed++)
        {
            AssertClean(Drawn.Result(seed));
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Every_kind_of_fault_happens_and_so_does_what_it_is_for()
    {
        // Faults that never come, and rare paths that are never taken, would prove nothing.
        var counts = new SortedDictionary<string, long>(StringComparer.Ordinal);
        for (ulong seed = 1; seed <= 250; seed++)
        {
            AssertClean(Drawn.Result(seed));
            foreach ((string what, long count) in Drawn.Result(seed).Counts)
            {
                counts[what] = counts.GetValueOrDefault(what) + count;
            }
        }

        string[] expected =
        [
            "administration done", "alarms raised", "auth changes asked for", "changes asked for", "coups", "durable states reopened", "states flushed",
            "clocks drifted", "clocks jumped", "crash loops", "disks damaged", "disks full", "disks lost", "early campaigns", "kills", "leases expired",
            "leases reported as gone",
            "links clogged", "links slowed", "log repairs", "logs repaired", "members started", "members stopped by themselves", "messages repeated",
            "one-way partitions", "partitions", "pauses", "power losses", "priorities changed", "quorum sizes changed",
            "requests to removed members", "rolling restarts", "settings changed", "snapshots installed", "snapshots saved", "swizzles", "syncs failed",
            "syncs stalled", "transfers asked for",
        ];
        Assert.All(expected, what => Assert.True(counts.GetValueOrDefault(what) > 0, $"no {what} in 250 worlds"));
    }

    [Fact]
    public void States_rot_are_found_replaced_and_trusted_again()
    {
        var counts = new SortedDictionary<string, long>(StringComparer.Ordinal);
        for (ulong seed = 1; seed <= 60; seed++)
        {
            SimulationResult result = Drawn.Result(seed, "states");
            AssertClean(result);
            foreach ((string what, long count) in result.Counts)
            {
                counts[what] = counts.GetValueOrDefault(what) + count;
            }
        }

        string[] expected =
        [
            "states changed", "states made unreadable", "states hashed", "states distrusted", "states put aside", "states reseeded", "states trusted again"
        ];
        Assert.All(expected, what => Assert.True(counts.GetValueOrDefault(what) > 0, $"no {what} in 60 worlds"));
    }

    public static TheoryData<string> ScenarioNames() => [.. Scenarios.Names];

    internal static void AssertClean(SimulationResult result) =>
        Assert.True(result.Violation is null, $"seed {result.Plan.Seed}, scenario {result.Plan.Scenario}: {result.Violation}");
}
