using Veche.Simulation.Clients;
using Veche.Simulation.Faults;
using Veche.Simulation.Members;
using Veche.Simulation.Network;

namespace Veche.Simulation.Tests;

/// <summary>
/// Rare situations in which the simulator once raised a false alarm. Each has a plan in which it is frequent, and a counter that shows that it arose. No test
/// depends on one seed's history. A bug of the product becomes a scripted test instead.
/// </summary>
public sealed class RegressionPlanTests
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("server-mistakes", "archives that end with an earlier owner")]
    [InlineData("states", "states of a leader replaced before its lease times were checked")]
    public void A_scenario_reaches_its_situation_and_violates_nothing(string scenario, string situation) =>
        AssertSomeSeedReaches(situation, seed => Shaped(seed, scenario));

    [Fact]
    [Trait("Category", "Slow")]
    public void An_archive_may_have_a_state_beyond_its_entries() => AssertSomeSeedReaches("archived states beyond the archived entries", static seed => new()
    {
        // The log grows faster than it is archived.
        Seed = seed,
        Nodes = 1,
        Watchers = 0,
        Archives = true,
        FaultsMs = 3000,
        Workload = new WorkloadPlan { ThinkUs = 200 },
        Member = new MemberPlan { SyncUs = 100, DurableState = true, SnapshotEntries = 100, TrailingEntries = 0, SegmentBytes = 8 << 10 },
    });

    [Fact]
    [Trait("Category", "Slow")]
    public void A_retry_may_be_refused_after_its_write_was_done() => AssertSomeSeedReaches("retries refused after the write was done", static seed =>
    {
        SimulationPlan plan = Shaped(seed, "auth");
        return plan with { Workload = plan.Workload with { Sessions = 1, TimeoutMs = 50 } };
    });

    [Fact]
    [Trait("Category", "Slow")]
    public void Only_a_damaged_member_may_have_a_configuration() => AssertSomeSeedReaches("configurations that only a damaged member has at the healing", static seed =>
        Quiet(seed, FaultPlan.None.With(FaultKind.Membership, 100).With(FaultKind.BitRot, 300).With(FaultKind.Partition, 500)) with { Nodes = 5 });

    /// <summary>A forced cluster grows again by checked changes, in every third world. Few of those that are pending harm a majority that ignores them.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void A_change_may_reach_the_log_after_the_healing()
    {
        List<SimulationResult> results = [.. Enumerable.Range(1, 100).Select(static number => Simulation.Run(
            Quiet(3 * (ulong)number, FaultPlan.None.With(FaultKind.ForceNewCluster, 1000)) with
            {
                FaultsMs = 4000,
                Network = new NetworkPlan { MinDelayUs = 60_000, MeanDelayUs = 61_000 },
            }))];
        results.ForEach(WorldTests.AssertClean);
        Assert.Contains(results, static result => result.Counts.ContainsKey("changes that wait for their checks at the healing"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void The_voters_may_change_between_a_check_and_its_report() => AssertSomeSeedReaches("reports of a wrong state heard under other voters", static seed =>
        Quiet(seed, FaultPlan.None.With(FaultKind.StateRot, 200).With(FaultKind.Priorities, 100).With(FaultKind.Clog, 300)));

    [Fact]
    public void The_healing_ends_a_sync_that_is_stalled() => AssertReaches(
        "stalled syncs that would outlast the healing",
        Simulation.Run(new SimulationPlan
        {
            Seed = 1,
            FaultsMs = 5_000,
            Faults = new FaultPlan { MeanIntervalMs = new SortedDictionary<FaultKind, int> { [FaultKind.SyncStall] = 200 }, MeanDurationMs = 3_600_000 },
        }));

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("before their first step")]
    [InlineData("after their last step")]
    public void A_log_repair_survives_a_crash_at_either_end(string when) => AssertSomeSeedReaches(
        $"log repairs interrupted {when}",
        static seed => new SimulationPlan
        {
            Seed = seed,
            Clients = 1,
            Watchers = 0,
            FaultsMs = 30_000,
            Member = new MemberPlan { RepairsLogs = true, SegmentBytes = 8 << 10 },
            Workload = new WorkloadPlan { ThinkUs = 500_000 },
            Faults = new FaultPlan
            {
                MeanIntervalMs = new SortedDictionary<FaultKind, int> { [FaultKind.BitRot] = 300, [FaultKind.Kill] = 1000 },
                MeanRestartMs = 100,
                MeanDurationMs = 100,
            },
        });

    [Fact]
    [Trait("Category", "Slow")]
    public void After_the_healing_a_client_waits_longer_until_a_slow_disk_can_answer()
    {
        SimulationResult result = Simulation.Run(new SimulationPlan
        {
            Seed = 1,
            FaultsMs = 1_000,
            Member = new MemberPlan { SyncUs = 100_000 },
            Workload = new WorkloadPlan { TimeoutMs = 20 },
        });
        WorldTests.AssertClean(result);
        Assert.Null(result.Unrecoverable);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_report_may_come_long_after_its_state_check() => AssertSomeSeedReaches("reports of a state check that is long past", static seed => new()
    {
        Seed = seed,
        Clients = 1,
        Watchers = 0,
        FaultsMs = 20_000,
        Workload = new WorkloadPlan { ThinkUs = 500_000 },
        Member = new MemberPlan { StateCheckIntervalMs = 100, RequestTimeoutMs = 30_000 },
        Faults = FaultPlan.None.With(FaultKind.Clog, 1000) with { MeanDurationMs = 20_000 },
    });

    [Fact]
    [Trait("Category", "Slow")]
    public void A_hash_may_find_damage_in_a_replaced_state() => AssertSomeSeedReaches("damaged states hashed after their replacement", static seed => new()
    {
        Seed = seed,
        Clients = 1,
        Watchers = 0,
        FaultsMs = 3000,
        Workload = new WorkloadPlan { ThinkUs = 150_000 },
        Member = new MemberPlan { ElectionTimeoutMs = 300, HeartbeatIntervalMs = 60, DurableState = true, StateCheckIntervalMs = 400, HashMs = 400 },
        Faults = FaultPlan.None.With(FaultKind.StateRot, 100),
    });

    [Fact]
    [Trait("Category", "Slow")]
    public void A_leader_with_a_wrong_state_is_replaced_for_a_follower_that_needs_a_snapshot() =>
        AssertSomeSeedReaches("leaders with a wrong state while a follower needs a snapshot", RottingStates);

    [Fact]
    [Trait("Category", "Slow")]
    public void The_operator_raises_a_priority_when_no_member_that_may_lead_has_a_correct_state() =>
        AssertSomeSeedReaches("priorities raised because no member that may lead has a correct state", static seed =>
        {
            SimulationPlan plan = RottingStates(seed);
            return plan with { Faults = plan.Faults.With(FaultKind.Priorities, 200) };
        });

    [Fact]
    [Trait("Category", "Slow")]
    public void A_log_may_be_compacted_while_it_is_read_for_a_witness() =>
        AssertSomeSeedReaches("entries sent to a witness after their compaction", LaggingWitnesses);

    [Fact]
    [Trait("Category", "Slow")]
    public void The_voters_may_change_while_a_log_is_read_for_a_witness() =>
        AssertSomeSeedReaches("entries sent to a witness that earlier voters have committed", static seed =>
        {
            SimulationPlan plan = LaggingWitnesses(seed);
            return plan with
            {
                Nodes = 1,
                FaultsMs = 800,
                Habits = new HabitPlan { AddsWitnesses = true },
                Member = plan.Member with { TrailingEntries = 500 },
                Faults = plan.Faults.With(FaultKind.Membership, 10),
            };
        });

    private static SimulationPlan Shaped(ulong seed, string scenario) => Scenarios.Shape(SimulationPlan.Draw(seed), scenario);

    /// <summary>Little load, quick elections and frequent checks of the state.</summary>
    private static SimulationPlan Quiet(ulong seed, FaultPlan faults) => new()
    {
        Seed = seed,
        Clients = 1,
        Watchers = 0,
        FaultsMs = 5000,
        Workload = new WorkloadPlan { ThinkUs = 150_000 },
        Member = new MemberPlan { ElectionTimeoutMs = 300, HeartbeatIntervalMs = 60, DurableState = true, StateCheckIntervalMs = 400 },
        Faults = faults,
    };

    private static SimulationPlan RottingStates(ulong seed)
    {
        SimulationPlan plan = Shaped(seed, "states");
        return plan with
        {
            Nodes = 3,
            Witnesses = 0,
            FaultsMs = 6000,
            Member = plan.Member with { SnapshotEntries = 5, TrailingEntries = 0 },
            Faults = FaultPlan.None.With(FaultKind.StateRot, 500).With(FaultKind.Kill, 2000),
        };
    }

    /// <summary>The leader reads each entry for them from its disk.</summary>
    private static SimulationPlan LaggingWitnesses(ulong seed) => new()
    {
        Seed = seed,
        Nodes = 5,
        Witnesses = 2,
        Watchers = 0,
        FaultsMs = 1200,
        Workload = new WorkloadPlan { ThinkUs = 2000 },
        Network = new NetworkPlan { MinDelayUs = 20, MeanDelayUs = 20 },
        Member = new MemberPlan
        {
            ElectionTimeoutMs = 300,
            HeartbeatIntervalMs = 60,
            SyncUs = 300,
            DurableState = true,
            EntryCacheBytes = 0,
            SnapshotEntries = 3,
            TrailingEntries = 0,
            MaxEntriesPerAppend = 1,
            MaxInflightAppends = 1,
        },
        Faults = FaultPlan.None.With(FaultKind.Clog, 20) with { MeanDurationMs = 100 },
    };

    /// <summary>For a plan in which the situation is frequent, so that a change of scheduling does not lose it. No seed on the way may violate anything.</summary>
    private static void AssertSomeSeedReaches(string situation, Func<ulong, SimulationPlan> planOf)
    {
        for (ulong seed = 1; seed <= 300; seed++)
        {
            SimulationResult result = Simulation.Run(planOf(seed));
            WorldTests.AssertClean(result);
            if (result.Counts.GetValueOrDefault(situation) > 0)
            {
                return;
            }
        }

        Assert.Fail($"no seed of this plan has {situation}");
    }

    private static void AssertReaches(string situation, SimulationResult result)
    {
        WorldTests.AssertClean(result);
        Assert.True(result.Counts.ContainsKey(situation), $"seed {result.Plan.Seed} has no {situation} any more; find one that has");
    }
}
