using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Failures;
using Veche.Simulation.Archives;
using Veche.Simulation.Faults;
using Veche.Simulation.Members;
using Veche.Simulation.Network;
using Veche.Simulation.Tracing;
using static Veche.Simulation.Faults.FaultKind;

namespace Veche.Simulation.Embedded;

/// <summary>
/// Handlers throw while machines fail. A bad input must fail, any other command must not, and all members must have the same total at each entry. An operator
/// restarts a member that is stuck for a cause of its own, and never skips.
/// </summary>
internal sealed class ExceptionScenario : Scenario
{
    public const string Name = "exceptions";

    /// <summary>An amount that throws at every member.</summary>
    public const long Bad = 13;

    /// <summary>An amount at which any member may run out of memory, or all do.</summary>
    public const long Heavy = 14;

    /// <summary>An amount that throws like a bad input, at the members that <see cref="IsFlaky"/> names.</summary>
    public const long Flaky = 15;

    private const long Second = 1_000_000_000;

    private readonly SimulatedCluster _cluster;
    private readonly List<ExceptionMember> _members;
    private readonly List<long> _totals = [0];
    private readonly List<(long Amount, MemberId Origin)> _payments = [default];

    private ExceptionScenario(SimulationPlan plan, TraceRecorder? trace)
        : base(plan, 0xE8CE_9710, plan.Nodes, trace)
    {
        Archive = MachineArchive.Of(this, plan.Seed, () => !IsHealed);
        LosesPower = Random.Chance(0.5);
        FaultPlan faults = plan.Faults.Only(Partition, OneWay, Clog, LosesPower ? PowerLoss : Kill);
        _cluster = new SimulatedCluster(this, plan.Member, faults) { HasConnections = true };
        Configuration founders = Configuration.Of(Enumerable.Range(0, plan.Nodes).Select(SimulatedCluster.IdOf));
        _members = [.. founders.Voters.Select(_ => _cluster.Add(clusterId: 1, founders, host => new ExceptionMember(this, host)))];
    }

    /// <summary>Then a member's record may lack its newest results.</summary>
    public bool LosesPower { get; }

    public MachineArchive? Archive { get; }

    public bool IsHealed => _cluster.Faults.IsOver;

    public static SimulationPlan Shape(SimulationPlan plan, SimulationRandom random) => plan with
    {
        Nodes = random.Pick([1, 3, 3, 3, 5]),
        Faults = new FaultPlan { MeanDurationMs = 1000, MeanRestartMs = 500 }.With(Partition, 2000).With(Clog, 3000).With(Kill, 2000).With(PowerLoss, 2000),
        Network = new NetworkPlan { MeanDelayUs = random.Pick([2000, 20_000]), Loss = 0.02, Duplication = 0.02, Reorders = true },
        Member = new MemberPlan
        {
            ElectionTimeoutMs = 300,
            HeartbeatIntervalMs = 50,
            SnapshotEntries = random.Pick([10, 500]),
            TrailingEntries = random.Pick([0, 500]),
        },
        FaultsMs = 15_000,
        RecoveryMs = 120_000,
    };

    public static SimulationResult Run(SimulationPlan plan, TraceRecorder? trace)
    {
        var world = new ExceptionScenario(plan, trace);
        return world.ResultOf(world.Run);
    }

    public long TotalAt(long index) => _totals[(int)index];

    /// <summary>All members but the entry's origin, or the origin alone. An origin within a majority cannot be told from a bad input while the rest is down.</summary>
    public bool IsFlaky(MemberId member, long index) => Hosts.Count > 1 && (_payments[(int)index].Origin == member) == (index % 2 == 0);

    /// <summary>A member is about to apply these.</summary>
    public void Committed(List<Entry> entries)
    {
        foreach (Entry entry in entries.Where(entry => entry.Index == _totals.Count))
        {
            bool isPayment = CommandHeader.TryRead(entry.Data, out MemberId origin, out _, out _) && entry.Kind == EntryKind.Command;
            long amount = isPayment ? BitConverter.ToInt64(entry.Data.Span[^sizeof(long)..]) : 0;
            _payments.Add((amount, origin));
            _totals.Add(_totals[^1] + (amount == Bad ? 0 : amount));
            if (SkipLog.TargetOf(entry) is { } target && _payments[(int)target].Amount != Bad)
            {
                throw new ViolationException("an exception that is not the input's becomes a result", $"entry {entry.Index} skips entry {target}");
            }
        }
    }

    private void Run()
    {
        Hosts.ForEach(static host => host.Start());
        _cluster.Faults.Begin();
        Pay();
        RunUntil(NowNs + (Plan.FaultsMs * 1_000_000L));
        Note(-1, "all faults end", TraceKind.Recovery);
        _cluster.Heal();
        if (!Recovers(() => _cluster.Leader is { } leader && Hosts.TrueForAll(host => host.AppliedIndex == leader.Core.LastPosition.Index)))
        {
            throw new ViolationException("a member stays stuck", string.Join("; ", _members.Select(static member => $"{member.Id} at {member.AppliedIndex}")));
        }

        Archive?.Check(static () => new Till(version: 1), till =>
        {
            if (till.Total != TotalAt(till.Applied.Index))
            {
                throw new ViolationException("an archive restores what was not so", $"a total of {till.Total} at {till.Applied}");
            }
        });
    }

    private void Pay()
    {
        if (IsHealed)
        {
            return;
        }

        if (Random.Pick(_members) is { IsRunning: true } member)
        {
            long amount = Random.Chance(0.25) ? Random.Pick([Bad, Bad, Bad, Heavy, Flaky]) : Random.Between(20, 100);
            var id = new RequestId(RequestId.SessionAt(1, 0), Sequence: Events);
            member.Host.Propose(member.Till.Encode(new Till.Pay(amount), id).Memory, result =>
            {
                Count("operations done", result is CommandOutcome ? 1 : 0);
                Count("bad inputs that failed their callers", result is SkippedCommand ? 1 : 0);
            });
        }

        Later(Random.Below(Second / 4), Pay);
    }
}
