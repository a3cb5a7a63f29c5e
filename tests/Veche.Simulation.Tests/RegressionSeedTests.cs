using Veche.Simulation.Clients;
using Veche.Simulation.Faults;
using Veche.Simulation.Members;
using Veche.Simulation.Network;

namespace Veche.Simulation.Tests;

/// <summary>
/// Rare situations in which the simulator once raised a false alarm. Each world must still reach its situation, which the simulator counts where it arises.
/// When a change gives a seed another history, find one that has the counter: <c>veche sim --seeds</c> prints the counters of its worlds.
/// A bug of the product becomes a scripted test instead.
/// </summary>
public sealed class RegressionSeedTests
{
    /// <summary>After one failed hand-over, a leader that lost a third of its incoming packets stayed long enough to expire a renewed lease.</summary>
    [Fact]
    public void A_leader_with_slow_links_does_not_wait_to_try_again() =>
        AssertReaches("lossy links", Simulation.Run(Scenarios.Shape(SimulationPlan.Draw(27010312978), "gray")));

    /// <summary>After a forced cluster, a new member replayed an old check and took the only voter's wrong hash of that time for a majority's.</summary>
    [Fact]
    public void An_old_check_is_not_decided_by_the_voters_of_today() => AssertReaches("states distrusted", Simulation.Run(SimulationPlan.Draw(14369003753)));

    [Theory]
    [InlineData(986)]
    [InlineData(720905)]
    public void Each_side_of_a_fork_may_have_the_same_write_once(ulong seed) => AssertReaches("lost commands proposed again", Drawn.Result(seed, "server-mistakes"));

    [Fact]
    public void A_founder_that_has_lost_its_id_and_moves_may_need_an_operator() => AssertReaches("runbooks followed", Drawn.Result(721678, "server-mistakes"));

    [Theory]
    [InlineData(2800335)]
    [InlineData(2800374)]
    public void Founders_without_a_majority_wait_for_one_that_is_switched_off(ulong seed) =>
        AssertReaches("clusters that wait for a founder", Drawn.Result(seed, "autopilot"));

    [Fact]
    public void A_restored_cluster_does_not_continue_a_base_with_its_own_index_and_term() =>
        AssertReaches("archives that end with an earlier owner", Drawn.Result(10108, "server-mistakes"));

    [Fact]
    public void A_standby_does_not_continue_a_salvage_of_another_history_with_its_own_revision() =>
        AssertReaches("archives hashed by a standby", Drawn.Result(726909, "server-mistakes"));

    [Fact]
    public void A_salvage_warns_of_a_store_whose_lineage_is_missing() => AssertReaches("salvages", Drawn.Result(740032, "server-mistakes"));

    [Fact]
    public void Old_copies_of_two_members_do_not_stop_a_majority_that_serves() =>
        AssertReaches("members stopped by themselves", Drawn.Result(740537, "server-mistakes"));

    /// <summary>The stage <c>regression-seeds</c> reads these rows.</summary>
    [Theory]
    [InlineData(1150, null, "configurations that only a damaged member has at the healing")]
    [InlineData(1293, null, "retries refused after the write was done")]
    [InlineData(3101101, "archives", "archived states beyond the archived entries")]
    [InlineData(22, "states", "states of a leader replaced before its lease times were checked")]
    [InlineData(550247709235006443, null, "reports of a wrong state heard under other voters")]
    public void A_seed_reaches_its_situation_and_violates_nothing(ulong seed, string? scenario, string situation) =>
        AssertReaches(situation, Drawn.Result(seed, scenario));

    /// <summary>These were found before worlds had addresses. With addresses, as <c>veche sim</c> draws them, they miss their situation.</summary>
    [Theory]
    [InlineData(668927054830007885, null, "vote requests of a past term sent by a quarantined member")]
    public void A_seed_without_addresses_reaches_its_situation_and_violates_nothing(ulong seed, string? scenario, string situation)
    {
        SimulationPlan plan = SimulationPlan.Draw(seed);
        AssertReaches(situation, Simulation.Run(scenario is null ? plan : Scenarios.Shape(plan, scenario)));
    }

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
    public void A_leader_with_a_wrong_state_is_replaced_for_a_follower_that_needs_a_snapshot() =>
        AssertSomeSeedReaches("leaders with a wrong state while a follower needs a snapshot", RottingStates);

    [Fact]
    public void The_operator_raises_a_priority_when_no_member_that_may_lead_has_a_correct_state() =>
        AssertSomeSeedReaches("priorities raised because no member that may lead has a correct state", static seed =>
        {
            SimulationPlan plan = RottingStates(seed);
            return plan with { Faults = plan.Faults.With(FaultKind.Priorities, 200) };
        });

    [Fact]
    public void A_log_may_be_compacted_while_it_is_read_for_a_witness() =>
        AssertSomeSeedReaches("entries sent to a witness after their compaction", LaggingWitnesses);

    [Fact]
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

    private static SimulationPlan RottingStates(ulong seed)
    {
        SimulationPlan plan = Scenarios.Shape(SimulationPlan.Draw(seed), "states");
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
