using Veche.Log;
using Veche.Pages;
using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Archives;
using Veche.Simulation.Faults;
using Veche.Simulation.Members;
using Veche.Simulation.Network;
using Veche.Simulation.Tracing;
using static Veche.Simulation.Faults.FaultKind;

namespace Veche.Simulation.Pages;

/// <summary>All members run transactions on a replicated file while machines and links fail. After the healing, each must commit again.</summary>
internal sealed class PageScenario : Scenario
{
    public const string Name = "pages";

    private const long Second = 1_000_000_000;

    private readonly SimulatedCluster _cluster;
    private readonly List<PageMember> _members;

    private PageScenario(SimulationPlan plan, TraceRecorder? trace)
        : base(plan, 0x9A6E_F11E, plan.Nodes, trace)
    {
        Archive = MachineArchive.Of(this, plan.Seed, () => HasFaults);
        FaultPlan faults = plan.Faults.Only(Partition, OneWay, Clog, Kill, PowerLoss, Pause, SyncFailure, ClockJump);
        _cluster = new SimulatedCluster(this, plan.Member, faults) { HasConnections = true };
        Configuration founders = Configuration.Of(Enumerable.Range(0, plan.Nodes).Select(SimulatedCluster.IdOf));
        _members = [.. founders.Voters.Select(_ => _cluster.Add(clusterId: 1, founders, host => new PageMember(this, host)))];
        Options = new WriteOptions(plan.Member.ElectionTimeoutMs * 1_000_000L, WaitNs: Random.Pick([Second / 2, 3 * Second]))
        {
            MaxPagesPerStep = Random.Pick([1, 2, 256]),
            MaxPagesInMemory = Random.Pick([3, 1024]),
        };
    }

    public FileHistory History { get; } = new();

    public MachineArchive? Archive { get; }

    public WriteOptions Options { get; }

    public bool HasFaults => !_cluster.Faults.IsOver;

    public static SimulationPlan Shape(SimulationPlan plan, SimulationRandom random) => plan with
    {
        Nodes = random.Pick([1, 3, 3, 3, 5]),
        Faults = new FaultPlan { MeanDurationMs = 1000, MeanRestartMs = 300 }
            .With(Partition, 4000).With(OneWay, 8000).With(Clog, 4000).With(Kill, 5000).With(PowerLoss, 3000).With(Pause, 5000)
            .With(SyncFailure, 10_000).With(ClockJump, 10_000),
        Network = new NetworkPlan { MeanDelayUs = 2000, Loss = 0.01, Duplication = 0.02, Reorders = true },
        Member = new MemberPlan
        {
            ElectionTimeoutMs = 200,
            HeartbeatIntervalMs = 40,
            SnapshotEntries = random.Pick([10, 100]),
            TrailingEntries = random.Pick([2, 100]),
            Crash = plan.Member.Crash,
        },
        FaultsMs = 10_000,
        RecoveryMs = 60_000,
    };

    public static SimulationResult Run(SimulationPlan plan, TraceRecorder? trace)
    {
        var world = new PageScenario(plan, trace);
        return world.ResultOf(() =>
        {
            try
            {
                world.Run();
            }
            catch (StateDamagedException damaged)
            {
                throw new ViolationException("a page that is in use was lost or overwritten", damaged.Message);
            }
        });
    }

    private void Run()
    {
        Hosts.ForEach(static host => host.Start());
        _cluster.Faults.Begin();
        Repeat(Second / 15, member => Enumerable.Range(0, Random.Between(1, 4)).ToList().ForEach(_ => member.Write()));
        Repeat(Second / 10, static member => member.Read());
        Repeat(Second / 2, static member => member.Flush());
        Repeat(Second / 4, static member => member.Tidy());
        RunUntil(NowNs + (Plan.FaultsMs * 1_000_000L));

        Note(-1, "all faults end", TraceKind.Recovery);
        _cluster.Heal();
        int[] before = [.. _members.Select(static member => member.Commits)];
        bool AllCommit() => _members.TrueForAll(member => member.Commits > before[member.Number] + 3);
        RunUntil(NowNs + (RecoveryMs * 1_000_000L), AllCommit);
        if (!AllCommit())
        {
            throw new ViolationException(
                "a member cannot commit", string.Join("; ", _members.Select(static member => $"{member.Id} at {member.AppliedIndex}")));
        }

        Archive?.Check(static () => new PageStore(new MemoryDisk()), store =>
        {
            using var view = new FileView(store, store.Pin());
            History.Restored(History.Identify(view), store.Applied.Index);
        });
    }

    private void Repeat(long meanNs, Action<PageMember> act) => Later(Random.Exponential(meanNs), () =>
    {
        if (Random.Pick(_members) is { State: MemberState.Up, IsRunning: true } member)
        {
            act(member);
        }

        Repeat(meanNs, act);
    });
}
