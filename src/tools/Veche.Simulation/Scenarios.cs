using Veche.Simulation.Clients;
using Veche.Simulation.Disks;
using Veche.Simulation.Faults;
using Veche.Simulation.Members;
using Veche.Simulation.Network;

namespace Veche.Simulation;

/// <summary>Worlds that look hard at one part of the system: everything else is still drawn from the seed.</summary>
internal static class Scenarios
{
    private static readonly SortedDictionary<string, (string Description, Func<SimulationPlan, SimulationRandom, SimulationPlan> Shape)> All = new(
        StringComparer.Ordinal)
    {
        ["auth"] =
            ("users, roles and permissions change under their clients, during elections, crashes and snapshots", Auth),
        ["archives"] = ("one archive that all members write, while leaders change, members crash and join, and its storage is unavailable", Archives),
        [Autopilot.AutopilotScenario.Name] = (
            "empty machines bootstrap a cluster and keep its size, while they are wiped, lost, partitioned, added and removed",
            Piloted),
        [Mistakes.MistakesScenario.Name] = (
            "an operator empties, swaps, clones and puts back directories, restores, forces, and changes addresses and seeds",
            Careless),
        [Mistakes.MistakesScenario.OnServersName] = (
            "an operator's mistakes on servers with and without autopilot, with takeovers, salvages, recoveries and damaged logs", Careless),
        ["calm"] = ("no faults at all", static (plan, _) => plan with { Faults = FaultPlan.None, Network = new NetworkPlan() }),
        [Sites.StandbyScenario.CombinedName] = ("a primary and a standby under autopilot, with full disks, torn logs and a rolling deployment", Combined),
        ["elections"] = ("leaders change many times a second, in the middle of replication", Elections),
        [Embedded.EmbeddedScenario.Name] = (
            "an application's state machine gets new code while a member's state is corrupted, and then all disks fill up", Embedded.EmbeddedScenario.Shape),
        [Embedded.ExceptionScenario.Name] = (
            "an application's handlers throw at all members or at some, and each start verifies its replay", Embedded.ExceptionScenario.Shape),
        [Gray.GrayScenario.Name] = ("some members stay slow or partly connected, and the others must serve every call in time", Gray.GrayScenario.Shape),
        [Pages.PageScenario.Name] = ("all members commit to the file under a SQLite database, through power cuts and pauses", Pages.PageScenario.Shape),
        ["membership"] = ("members come and go while leaders change", Membership),
        ["disks"] = ("power losses, failed syncs, full and damaged disks", Disks),
        ["snapshots"] = ("short logs and slow followers, so that many need snapshots", Snapshots),
        ["reads"] = ("reads by quorum and by lease while leaders are cut off, paused and replaced", Reads),
        ["recovery"] = ("clusters that grow, move, are forced and restored, while all machines lose power", Recovery),
        ["restarts"] = ("members that restart before they would trim their logs, while snapshots cross changes of leader", Restarts),
        ["sessions"] = ("writes that are retried until they are answered, and reads with tokens, while members crash and leaders change", Sessions),
        ["leases"] = ("leases while leaders change", Leases),
        ["pipelines"] = ("sessions with many writes in flight, out of order, and retried long after they were answered", Pipelines),
        ["preferences"] = ("priorities and quorum sizes change while leaders and members change", Preferences),
        ["stalls"] = ("disks that stall for long, and nothing else", Stalls),
        [Sites.StandbyScenario.Name] = ("two or three clusters that switch over, fail over and are restored while they and their links break", Standby),
        ["states"] = ("corrupted states are detected and replaced, while members crash and leaders change", States),
        ["transactions"] = ("transactions of every shape on few keys, applied many at a time", Transactions),
        ["watches"] = ("many watches on one connection, cancelled and restarted, from compacted or future revisions", Watches),
        ["witnesses"] = ("members without data, some of which join later, while leaders lose what they had not synced", Witnesses),
    };

    /// <summary>How many of a hundred drawn worlds each shapes. The rest are not shaped, and the other scenarios run only on request.</summary>
    private static readonly (string Name, int Percent)[] Weights =
    [
        ("auth", 5), ("calm", 3), ("disks", 5), ("elections", 6), ("leases", 5), ("membership", 5), ("pipelines", 3), ("preferences", 5),
        ("reads", 5), ("sessions", 5), ("snapshots", 5), ("stalls", 2), ("states", 2), ("transactions", 2), ("watches", 3), ("witnesses", 4),
    ];

    /// <summary>Their names, in order.</summary>
    public static IReadOnlyCollection<string> Names => All.Keys;

    /// <summary>What one looks at.</summary>
    public static string Describe(string name) => All[name].Description;

    /// <summary>True when there is one of this name.</summary>
    public static bool Exists(string name) => All.ContainsKey(name);

    /// <summary>Bends a plan toward a scenario.</summary>
    /// <param name="plan">Drawn from a seed.</param>
    /// <param name="name">Which scenario.</param>
    public static SimulationPlan Shape(SimulationPlan plan, string name)
    {
        SimulationPlan shaped = All[name].Shape(plan, new SimulationRandom(plan.Seed ^ 0x5CE_4A12)) with { Scenario = name };
        return name == "disks" ? shaped.WithLogFaults() : shaped;
    }

    /// <summary>Null for a world that no scenario shapes.</summary>
    internal static string? Draw(SimulationRandom random) =>
        Weights.SelectMany(static row => Enumerable.Repeat(row.Name, row.Percent)).ElementAtOrDefault(random.Below(100));

    private static SimulationPlan Elections(SimulationPlan plan, SimulationRandom random) => plan with
    {
        Nodes = random.Pick([3, 3, 4, 5, 5]),
        Faults = Often(
            random,
            0.8,
            (FaultKind.EarlyTimeout, 300),
            (FaultKind.Partition, 400),
            (FaultKind.OneWay, 600),
            (FaultKind.Kill, 800),
            (FaultKind.PowerLoss, 800),
            (FaultKind.Clog, 300),
            (FaultKind.Transfer, 800),
            (FaultKind.SyncStall, 800),
            (FaultKind.Coup, 3000)) with
        {
            MeanDurationMs = random.Between(100, 1500),
            MeanRestartMs = random.Between(50, 800),
        },
        Member = random.Chance(0.6) ? plan.Member with { MaxEntriesPerAppend = random.Between(1, 2), MaxInflightAppends = random.Between(1, 2) } : plan.Member,
        Workload = plan.Workload with { ThinkUs = random.Between(2_000L, 60_000), TimeoutMs = random.Between(100, 1000), Wanders = 0.4 },
        FaultsMs = random.Between(5_000, 20_000),
    };

    private static SimulationPlan Piloted(SimulationPlan plan, SimulationRandom random) => plan with
    {
        Nodes = Autopilot.Fleet.MachineCount,
        Faults = Often(random, 1, (FaultKind.Partition, 30_000), (FaultKind.Clog, 5000), (FaultKind.Kill, 15_000), (FaultKind.PowerLoss, 15_000)) with
        {
            MeanDurationMs = 3000,
            MeanRestartMs = 1500,
        },
        Network = new NetworkPlan { MeanDelayUs = 2000, Loss = 0.02, Reorders = true },
        Member = new MemberPlan { ElectionTimeoutMs = 300, HeartbeatIntervalMs = 50, SnapshotEntries = 20, TrailingEntries = 5, SegmentBytes = 32 << 10 },
        FaultsMs = 30_000,
        RecoveryMs = 40_000,
    };

    private static SimulationPlan Careless(SimulationPlan plan, SimulationRandom random)
    {
        plan = Piloted(plan, random);
        return plan with { Nodes = Mistakes.MistakesScenario.MachineCount, Member = plan.Member with { DurableState = true, RepairsLogs = true } };
    }

    private static SimulationPlan Combined(SimulationPlan plan, SimulationRandom random)
    {
        plan = Replicated(plan, random);
        return plan with
        {
            Nodes = Autopilot.Fleet.MachineCount,
            Faults = plan.Faults.With(FaultKind.DiskFull, 8000).With(FaultKind.PowerLoss, 3000).With(FaultKind.PowerLossAtSwitch, 8000),

            // A slow sync is often under way when the power goes, and a small segment soon needs space.
            Member = plan.Member with { SyncUs = random.Between(3000L, 15_000), SegmentBytes = random.Pick([8 << 10, 64 << 10]), Crash = new CrashPlan { Tear = 4 } },
            FaultsMs = 20_000,
        };
    }

    private static SimulationPlan Standby(SimulationPlan plan, SimulationRandom random)
    {
        plan = Replicated(plan, random);
        return random.Chance(0.3) ? plan with { Faults = plan.Faults.With(FaultKind.DiskFull, 4000).With(FaultKind.Alarm, 5000) } : plan;
    }

    /// <summary>Each of the clusters has <see cref="SimulationPlan.Nodes"/> members. They are quick, so that roles change often in a world.</summary>
    private static SimulationPlan Replicated(SimulationPlan plan, SimulationRandom random) => plan with
    {
        Nodes = random.Pick([1, 3, 3, 3]),
        Faults = Often(
            random,
            0.6,
            (FaultKind.Partition, 2000),
            (FaultKind.OneWay, 4000),
            (FaultKind.Clog, 2000),
            (FaultKind.Kill, 2000),
            (FaultKind.PowerLoss, 2000),
            (FaultKind.TotalPowerLoss, 8000),
            (FaultKind.EarlyTimeout, 2000),
            (FaultKind.Transfer, 1000)) with
        {
            MeanDurationMs = random.Between(100, 1200),
            MeanRestartMs = random.Between(50, 600),
        },
        Network = plan.Network with { MinDelayUs = 200, MeanDelayUs = Math.Min(plan.Network.MeanDelayUs, 5000), Loss = plan.Network.Loss / 4 },
        Member = plan.Member with
        {
            HeartbeatIntervalMs = 50,
            ElectionTimeoutMs = 250,
            StallBoundMs = null,
            LeaseClockDriftBoundMs = null,
            RequestTimeoutMs = random.Between(150, 800),
            SyncUs = Math.Min(plan.Member.SyncUs, 5000),
            ApplyUs = Math.Min(plan.Member.ApplyUs, 3000),
            SegmentBytes = 64 << 10,
        },
        FaultsMs = random.Between(6_000, 16_000),
    };

    private static SimulationPlan Membership(SimulationPlan plan, SimulationRandom random) => plan with
    {
        Nodes = random.Pick([1, 2, 3, 3, 4, 5]),
        Faults = Often(
            random,
            0.7,
            (FaultKind.EarlyTimeout, 500),
            (FaultKind.Partition, 800),
            (FaultKind.Kill, 1500),
            (FaultKind.Transfer, 1000),
            (FaultKind.Clog, 400),
            (FaultKind.Wipe, 8000)).With(FaultKind.Membership, random.Between(50, 500)) with
        {
            MeanDurationMs = random.Between(200, 2000),
            MeanRestartMs = random.Between(100, 1500),
        },
        FaultsMs = random.Between(5_000, 20_000),
    };

    private static SimulationPlan Recovery(SimulationPlan plan, SimulationRandom random) => plan with
    {
        Nodes = random.Pick([1, 2, 3, 3, 3, 5]),
        HasAddresses = true,
        Member = plan.Member with { DurableState = true, StateCheckIntervalMs = null },
        Workload = plan.Workload with { Sessions = 0 },
        Habits = plan.Habits with { Pipelines = 0 },
        Faults = Often(
            random,
            0.7,
            (FaultKind.TotalPowerLoss, 3000),
            (FaultKind.Kill, 1500),
            (FaultKind.Partition, 2000),
            (FaultKind.Wipe, 6000),
            (FaultKind.Move, 1500),
            (FaultKind.ForceNewCluster, 5000),
            (FaultKind.Restore, 6000)).With(FaultKind.Membership, random.Between(300, 2000)) with
        {
            MeanDurationMs = random.Between(200, 2000),
            MeanRestartMs = random.Between(50, 800),
        },
        FaultsMs = random.Between(10_000, 30_000),
    };

    private static SimulationPlan Disks(SimulationPlan plan, SimulationRandom random) => plan with
    {
        Faults = Often(
            random,
            0.7,
            (FaultKind.PowerLoss, 700),
            (FaultKind.Kill, 900),
            (FaultKind.SyncFailure, 1500),
            (FaultKind.SyncStall, 1500),
            (FaultKind.DiskFull, 4000),
            (FaultKind.BitRot, 4000),
            (FaultKind.LostWrite, 4000),
            (FaultKind.MisdirectedWrite, 4000)) with
        {
            MeanRestartMs = random.Between(50, 1000),
        },
        Member = plan.Member with { SegmentBytes = 64 << 10 },
        Workload = plan.Workload with { ThinkUs = random.Between(2_000L, 40_000) },
    };

    private static SimulationPlan Restarts(SimulationPlan plan, SimulationRandom random) => plan with
    {
        Nodes = 3,
        Member = plan.Member with { SnapshotEntries = long.MaxValue, SnapshotBytes = random.Between(2_000, 10_000), TrailingEntries = random.Between(0, 4) },
        Faults = Often(random, 1, (FaultKind.Kill, 700), (FaultKind.SlowLink, 1000), (FaultKind.EarlyTimeout, 500), (FaultKind.Transfer, 500)) with
        {
            MeanRestartMs = random.Between(100, 1000),
        },
        FaultsMs = 15_000,
    };

    private static SimulationPlan Snapshots(SimulationPlan plan, SimulationRandom random) => plan with
    {
        Nodes = random.Pick([3, 3, 5]),
        Member = plan.Member with
        {
            SnapshotEntries = random.Between(3, 40),
            TrailingEntries = random.Between(0, 4),
            EntryCacheBytes = random.Between(0, 3000)
        },
        Faults = Often(
            random,
            0.7,
            (FaultKind.Partition, 1000),
            (FaultKind.Pause, 1000),
            (FaultKind.SlowLink, 1500),
            (FaultKind.Kill, 1500),
            (FaultKind.PowerLoss, 1500),
            (FaultKind.EarlyTimeout, 1500),
            (FaultKind.Membership, 2000),
            (FaultKind.Alarm, 1500)) with
        {
            MeanDurationMs = random.Between(300, 3000),
            MeanRestartMs = random.Between(100, 2000),
        },
        Workload = plan.Workload with { ThinkUs = random.Between(2_000L, 30_000) },
    };

    private static SimulationPlan Archives(SimulationPlan plan, SimulationRandom random) =>
        random.Chance(0.5) ? Snapshots(plan, random) with { Archives = true } : Elections(plan, random) with { Archives = true };

    private static SimulationPlan Reads(SimulationPlan plan, SimulationRandom random)
    {
        int[] weights = new int[17];
        weights[(int)OperationKind.Put] = 20;
        weights[(int)OperationKind.Get] = 80;
        weights[(int)OperationKind.GetAll] = 5;
        weights[(int)OperationKind.CompareAndSet] = 5;
        return plan with
        {
            Nodes = random.Pick([3, 3, 5]),
            Clients = random.Between(4, 12),
            Member = plan.Member with
            {
                LeaseClockDriftBoundMs = random.Chance(0.6) ? 2 + (int)(plan.Member.ElectionTimeoutMs * 2.2 * plan.Member.ClockDriftPpm / 1e6) : null
            },
            Faults = Often(
                random,
                0.7,
                (FaultKind.Transfer, 300),
                (FaultKind.EarlyTimeout, 600),
                (FaultKind.Partition, 600),
                (FaultKind.OneWay, 600),
                (FaultKind.Pause, 800),
                (FaultKind.Clog, 400),
                (FaultKind.Kill, 1200),
                (FaultKind.ClockDrift, 1000),
                (FaultKind.Coup, 1500),
                (FaultKind.CrashLoop, 400)) with
            {
                MeanDurationMs = random.Between(100, 1500),
                MeanRestartMs = random.Between(10, 500),
            },
            Workload = plan.Workload with { ThinkUs = random.Between(1_000L, 20_000), Keys = random.Between(1, 4), Weights = weights, Wanders = 0.5 },
            FaultsMs = random.Between(5_000, 20_000),
        };
    }

    private static SimulationPlan Sessions(SimulationPlan plan, SimulationRandom random)
    {
        int[] weights = new int[17];
        weights[(int)OperationKind.Put] = 30;
        weights[(int)OperationKind.CompareAndSet] = 20;
        weights[(int)OperationKind.Delete] = 5;
        weights[(int)OperationKind.Get] = 10;
        weights[(int)OperationKind.GetSerializable] = 30;
        weights[(int)OperationKind.LeaseGrant] = 2;
        return plan with
        {
            Nodes = random.Pick([3, 3, 5]),
            Member = random.Chance(0.7) ? plan.Member with { SnapshotEntries = random.Between(3, 40), TrailingEntries = random.Between(0, 4) } : plan.Member,
            Faults = Often(
                random,
                0.7,
                (FaultKind.Transfer, 800),
                (FaultKind.EarlyTimeout, 800),
                (FaultKind.Partition, 800),
                (FaultKind.OneWay, 1000),
                (FaultKind.Kill, 1000),
                (FaultKind.PowerLoss, 1200),
                (FaultKind.Pause, 1200),
                (FaultKind.Clog, 500)) with
            {
                MeanDurationMs = random.Between(100, 1500),
                MeanRestartMs = random.Between(50, 1500),
            },
            Workload = plan.Workload with
            {
                Weights = weights,
                Sessions = 1,
                Tokens = 0.6,
                ThinkUs = random.Between(1_000L, 30_000),
                TimeoutMs = random.Between(50, 800),
                Wanders = 0.5,
                Keys = random.Between(2, 10)
            },
            FaultsMs = random.Between(5_000, 20_000),
        };
    }

    private static SimulationPlan Leases(SimulationPlan plan, SimulationRandom random)
    {
        int[] weights = [10, 5, 5, 0, 10, 0, 1, 10, 30, 60, 5, 0, 5, 1, 5, 0, 0];
        return plan with
        {
            Faults = Often(
                random,
                0.7,
                (FaultKind.Transfer, 1500),
                (FaultKind.EarlyTimeout, 1500),
                (FaultKind.Partition, 1500),
                (FaultKind.Pause, 2000),
                (FaultKind.Kill, 2000),
                (FaultKind.ClockDrift, 1000)) with
            {
                MeanDurationMs = random.Between(300, 3000),
                MeanRestartMs = random.Between(100, 2000),
            },
            Workload = plan.Workload with
            {
                Weights = weights,
                ThinkUs = random.Chance(0.5) ? random.Between(10_000L, 200_000) : random.Between(200_000L, 1_500_000),
                LeaseTtlSeconds = random.Between(2, 4)
            },
        };
    }

    private static SimulationPlan Preferences(SimulationPlan plan, SimulationRandom random) => plan with
    {
        Nodes = random.Pick([2, 3, 3, 4, 5]),
        Member = plan.Member with { SnapshotEntries = random.Chance(0.5) ? random.Between(5, 60) : plan.Member.SnapshotEntries },
        Faults = Often(
            random,
            0.7,
            (FaultKind.Priorities, 700),
            (FaultKind.QuorumSizes, 700),
            (FaultKind.Membership, 1500),
            (FaultKind.EarlyTimeout, 600),
            (FaultKind.Partition, 1000),
            (FaultKind.Kill, 1200),
            (FaultKind.PowerLoss, 2000),
            (FaultKind.Transfer, 1500),
            (FaultKind.SyncStall, 3000),
            (FaultKind.Wipe, 10_000)) with
        {
            MeanDurationMs = random.Between(200, 3000),
            MeanRestartMs = random.Between(100, 2000),
        },
        FaultsMs = random.Between(5_000, 20_000),
    };

    private static SimulationPlan Stalls(SimulationPlan plan, SimulationRandom random)
    {
        int boundMs = plan.Member.ElectionTimeoutMs * random.Between(1, 4);
        return plan with
        {
            Nodes = random.Pick([3, 3, 5]),
            Network = new NetworkPlan(),
            Member = plan.Member with { StallBoundMs = boundMs, SyncUs = Math.Min(plan.Member.SyncUs, 5_000) },
            Faults = FaultPlan.None.With(FaultKind.SyncStall, 3 * boundMs) with { MeanDurationMs = 2 * (boundMs + (20 * plan.Member.ElectionTimeoutMs)) },
            Workload = plan.Workload with { ThinkUs = random.Between(5_000L, 50_000) },
            FaultsMs = Math.Min(60_000, 40 * boundMs),
        };
    }

    private static SimulationPlan Transactions(SimulationPlan plan, SimulationRandom random)
    {
        int[] weights = [20, 5, 10, 10, 5, 2, 2, 2, 5, 1, 2, 3, 60, 5, 10, 10, 10];
        return plan with
        {
            Nodes = random.Pick([1, 3, 3]),
            Clients = random.Between(6, 16),

            // While one batch is applied the next one gathers.
            Member = plan.Member with { ApplyUs = random.Between(5_000L, 40_000), MaxEntriesPerApply = 256 },
            Faults = Often(random, 0.5, (FaultKind.Transfer, 2000), (FaultKind.Kill, 2000), (FaultKind.PowerLoss, 2000), (FaultKind.Pause, 2000)) with
            {
                MeanDurationMs = random.Between(100, 1000),
                MeanRestartMs = random.Between(50, 500),
            },
            Workload = plan.Workload with { Weights = weights, ThinkUs = random.Between(500L, 10_000), Keys = random.Between(2, 9) },
            FaultsMs = random.Between(3_000, 10_000),
        };
    }

    private static SimulationPlan States(SimulationPlan plan, SimulationRandom random) => plan with
    {
        Nodes = random.Pick([3, 3, 4, 5]),
        Member = plan.Member.WithStateChecks(random, always: true) with
        {
            SnapshotEntries = random.Chance(0.5) ? random.Between(5, 60) : plan.Member.SnapshotEntries
        },
        Faults = Often(
            random,
            0.5,
            (FaultKind.Kill, 1500),
            (FaultKind.PowerLoss, 1500),
            (FaultKind.EarlyTimeout, 1500),
            (FaultKind.Partition, 2000),
            (FaultKind.Pause, 2000),
            (FaultKind.Transfer, 2000),
            (FaultKind.Alarm, 6000)).With(FaultKind.StateRot, random.Between(500, 3000)) with
        {
            MeanDurationMs = random.Between(100, 1500),
            MeanRestartMs = random.Between(50, 1500),
        },
        Workload = plan.Workload with { ThinkUs = random.Between(2_000L, 40_000) },
        FaultsMs = random.Between(10_000, 30_000),
    };

    private static SimulationPlan Auth(SimulationPlan plan, SimulationRandom random)
    {
        int[] weights = [20, 6, 8, 8, 15, 12, 5, 6, 12, 4, 4, 1, 25, 6, 12, 20, 12];
        return plan with
        {
            Nodes = random.Pick([1, 3, 3, 3, 5]),
            Clients = random.Between(5, 14),
            Member = random.Chance(0.7) ? plan.Member with { SnapshotEntries = random.Between(3, 60), TrailingEntries = random.Between(0, 8) } : plan.Member,
            Faults = Often(
                random,
                0.6,
                (FaultKind.Transfer, 1200),
                (FaultKind.EarlyTimeout, 1200),
                (FaultKind.Partition, 1000),
                (FaultKind.Pause, 1500),
                (FaultKind.Kill, 1200),
                (FaultKind.PowerLoss, 1500),
                (FaultKind.Alarm, 3000),
                (FaultKind.Membership, 4000)).With(FaultKind.Auth, random.Between(20, 400)) with
            {
                MeanDurationMs = random.Between(100, 1500),
                MeanRestartMs = random.Between(50, 1000),
            },
            Workload = plan.Workload with
            {
                Weights = weights,
                Keys = random.Between(3, 12),
                ThinkUs = random.Between(1_000L, 30_000),
                Sessions = random.Chance(0.4) ? random.Fraction() : 0,
                Wanders = 0.3
            },
            FaultsMs = random.Between(4_000, 12_000),
        };
    }

    private static SimulationPlan Pipelines(SimulationPlan plan, SimulationRandom random) => plan with
    {
        Nodes = random.Pick([1, 3, 3, 5]),
        Clients = random.Between(1, 4),
        Habits = plan.Habits with { Pipelines = random.Between(1, 4) },
        Member = random.Chance(0.6) ? plan.Member with { SnapshotEntries = random.Between(20, 200), TrailingEntries = random.Between(0, 50) } : plan.Member,
        Faults = Often(
            random,
            0.5,
            (FaultKind.Transfer, 1200),
            (FaultKind.EarlyTimeout, 1200),
            (FaultKind.Partition, 1500),
            (FaultKind.Kill, 1200),
            (FaultKind.PowerLoss, 1500),
            (FaultKind.Pause, 1500),
            (FaultKind.Alarm, 6000)) with
        {
            MeanDurationMs = random.Between(100, 1000),
            MeanRestartMs = random.Between(50, 800),
        },
        Workload = plan.Workload with { Keys = random.Between(3, 40) },
        FaultsMs = random.Between(5_000, 15_000),
    };

    private static SimulationPlan Watches(SimulationPlan plan, SimulationRandom random)
    {
        int[] weights = [40, 15, 5, 5, 5, 2, 1, 3, 5, 2, 3, random.Between(1, 8), 10, 6, 4, 2, 1];
        return plan with
        {
            Nodes = random.Pick([1, 3, 3, 5]),
            Habits = plan.Habits with { WatchStreams = random.Between(2, 4) },
            Faults = Often(
                random,
                0.4,
                (FaultKind.Transfer, 2000),
                (FaultKind.Kill, 2000),
                (FaultKind.PowerLoss, 3000),
                (FaultKind.Pause, 1500),
                (FaultKind.Partition, 2000)) with
            {
                MeanDurationMs = random.Between(100, 1500),
                MeanRestartMs = random.Between(50, 500),
            },
            Workload = plan.Workload with { Weights = weights, Keys = random.Between(3, 30), ThinkUs = random.Between(2_000L, 40_000) },
            FaultsMs = random.Between(5_000, 15_000),
        };
    }

    private static SimulationPlan Witnesses(SimulationPlan plan, SimulationRandom random)
    {
        plan = WitnessesAndFaults(plan, random);
        if (!random.Chance(0.25))
        {
            return plan;
        }

        // Distant sites and a near witness: a round trip takes longer than a heartbeat interval, and the log grows during each.
        int[] onlyPuts = [.. plan.Workload.Weights.Select(static (_, kind) => kind == (int)OperationKind.Put ? 1 : 0)];
        return plan with
        {
            Clients = 40,
            Workload = plan.Workload with { TimeoutMs = 5000, Weights = onlyPuts },
            Network = new NetworkPlan { MinDelayUs = plan.Member.HeartbeatIntervalMs * random.Between(550L, 1000), NearMember = plan.Nodes - 1 },
        };
    }

    private static SimulationPlan WitnessesAndFaults(SimulationPlan plan, SimulationRandom random) => plan with
    {
        // Most often two with data and one without: each pair of them may be left alone.
        Nodes = random.Pick([3, 3, 3, 4, 5]),
        Witnesses = random.Between(1, 2),
        Habits = plan.Habits with { AddsWitnesses = random.Chance(0.5), LeavesWitnessesAlone = true },
        Member = random.Chance(0.5) ? plan.Member with { SyncUs = random.Between(2_000L, 30_000) } : plan.Member,
        Faults = Often(
            random,
            0.6,
            (FaultKind.PowerLoss, 700),
            (FaultKind.Kill, 1200),
            (FaultKind.Partition, 800),
            (FaultKind.SyncStall, 1500),
            (FaultKind.EarlyTimeout, 800),
            (FaultKind.Transfer, 1200),
            (FaultKind.Pause, 1500),
            (FaultKind.Membership, 1200)) with
        {
            MeanDurationMs = random.Between(100, 1500),
            MeanRestartMs = random.Between(50, 1000),
        },
        Workload = plan.Workload with { ThinkUs = random.Between(2_000L, 40_000) },
        FaultsMs = random.Between(5_000, 20_000),
    };

    private static FaultPlan Often(SimulationRandom random, double share, params (FaultKind Kind, int MeanMs)[] kinds)
    {
        var intervals = new SortedDictionary<FaultKind, int>();
        double pace = 0.5 + (random.Fraction() * 3);
        foreach ((FaultKind kind, int meanMs) in kinds)
        {
            if (random.Chance(share))
            {
                intervals.Add(kind, (int)(meanMs * pace));
            }
        }

        return new FaultPlan { MeanIntervalMs = intervals };
    }
}
