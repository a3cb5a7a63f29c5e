using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Faults;
using Veche.Simulation.Members;
using Veche.Simulation.Network;
using Veche.Simulation.Tracing;
using static Veche.Simulation.Faults.FaultKind;

namespace Veche.Simulation.Embedded;

/// <summary>An application's cluster gets new code while one member's memory rots and machines fail. After the healing, its disks fill up.</summary>
internal sealed class EmbeddedScenario : Scenario
{
    public const string Name = "embedded";

    private const long Second = 1_000_000_000;

    private readonly SimulatedCluster _cluster;
    private readonly List<EmbeddedMember> _members;
    private readonly Till _reference = new(version: 2);
    private readonly List<long> _totals = [0];
    private bool _mayActivate;

    private EmbeddedScenario(SimulationPlan plan, TraceRecorder? trace)
        : base(plan, 0xE3BE_DDED, plan.Nodes, trace)
    {
        _cluster = new SimulatedCluster(this, plan.Member, plan.Faults.Only(Partition, OneWay, Clog, Kill, PowerLoss, DiskFull)) { HasConnections = true };
        Configuration founders = Configuration.Of(Enumerable.Range(0, plan.Nodes).Select(SimulatedCluster.IdOf));
        _members = [.. founders.Voters.Select(_ => _cluster.Add(clusterId: 1, founders, host => new EmbeddedMember(this, host)))];
        Faulty = plan.Nodes >= 3 ? Random.Pick(_members) : null;
        KeepsDiffering = Random.Chance(0.3);
        HashNs = Random.Pick([1_000_000, 1_000_000, 50_000_000]);
        HoldsActivation = Random.Chance(0.3);
        _mayActivate = !HoldsActivation;
    }

    /// <summary>The one whose state rots; null when there would be no majority without it.</summary>
    public EmbeddedMember? Faulty { get; }

    /// <summary>It also misreads every state that it loads.</summary>
    public bool KeepsDiffering { get; private set; }

    public long HashNs { get; }

    public bool HoldsActivation { get; }

    public static SimulationPlan Shape(SimulationPlan plan, SimulationRandom random) => plan with
    {
        Nodes = random.Pick([3, 3, 5]),
        Faults = new FaultPlan { MeanDurationMs = 1000, MeanRestartMs = 500 }
            .With(Partition, 8000).With(Clog, 5000).With(Kill, random.Pick([4000, 40_000])).With(PowerLoss, 20_000).With(DiskFull, 15_000),
        Network = new NetworkPlan { MeanDelayUs = 2000, Loss = 0.02, Duplication = 0.02, Reorders = true },
        Member = new MemberPlan
        {
            ElectionTimeoutMs = 300,
            HeartbeatIntervalMs = 50,
            SnapshotEntries = random.Pick([20, 500]),
            TrailingEntries = random.Pick([5, 500]),
            StateCheckIntervalMs = random.Between(200, 1000),
        },
        FaultsMs = 20_000,
        RecoveryMs = 120_000,
    };

    public static SimulationResult Run(SimulationPlan plan, TraceRecorder? trace)
    {
        var world = new EmbeddedScenario(plan, trace);
        return world.ResultOf(world.Run);
    }

    public long TotalAt(long index) => _totals[(int)index];

    /// <summary>A member is about to apply these.</summary>
    public void Committed(ApplyBatch batch)
    {
        for (int i = (int)(_totals.Count - batch.Entries[0].Position.Index); i < batch.Count; i++)
        {
            var next = new ApplyBatch();
            next.Add(batch.Entries[i]);
            _reference.Apply(next);
            _totals.Add(_reference.Total);
        }

        if (_reference.ActiveVersion == 2 && !(_mayActivate && Hosts.TrueForAll(static host => host.IsUpgraded)))
        {
            throw new ViolationException("new code is activated too early", $"by {batch.Last} it is held, or a member has the old code");
        }
    }

    private void Run()
    {
        Hosts.ForEach(static host => host.Start());
        Write();
        Await(() => _reference.Active is not null, "the first release is not activated");
        _cluster.Faults.Begin();
        Later(Random.Below(10 * Second), () => _cluster.Faults.Deploy(maxPauseNs: 2 * Second));
        Rot();
        RunUntil(NowNs + (Plan.FaultsMs * 1_000_000L));

        Note(-1, "all faults end", TraceKind.Recovery);
        if (KeepsDiffering)
        {
            KeepsDiffering = false;
            Faulty?.Host.Kill();
        }

        _cluster.Heal();
        Await(() => _cluster.IsDeployed, "the deployment does not end");
        _mayActivate = true;
        Await(() => _reference.ActiveVersion == 2, "new code is not activated", HoldsActivation ? () => Random.Pick(_members).Activate(isOrdered: true) : null);
        Count("activations");
        AwaitAgreement();
        FillDisks();
        AwaitAgreement();
        if (Random.Chance(0.25))
        {
            CrashInALoop(Random.Pick(Hosts));
        }
    }

    /// <summary>Each start asks the leader for a check.</summary>
    private void CrashInALoop(MemberHost host)
    {
        for (int starts = 0; starts < 30; starts++)
        {
            host.Kill();
            host.Start();
            RunUntil(NowNs + (Second * 5 / 4));
        }
    }

    private void FillDisks()
    {
        MemberHost first = _cluster.Leader!;
        Fill(first);
        if (Hosts.Count >= 3)
        {
            Await(() => _cluster.Leader is { } next && next != first, "a leader without space does not hand over");
            Await(() => first.LogThread.WaitsForSpace, "a follower without space goes on writing commands");
        }

        // In any order, so that commands wait in some logs.
        List<MemberHost> rest = Hosts.FindAll(host => host != first);
        Random.Shuffle(rest);
        rest.ForEach(Fill);
        Await(() => !Hosts.Exists(static host => host.HasRoom), "commands are accepted without space");
        MemberHost? killed = Hosts.Count >= 3 && Random.Chance(0.5) ? _cluster.Leader : null;
        killed?.Kill();
        bool isFreed = false;
        Await(() => isFreed, "a cluster without space cannot free any", () => Pay(0, () => isFreed = true));
        Count("full clusters that freed space");
        _cluster.Heal();
    }

    private void Fill(MemberHost host)
    {
        host.Disk.FreeBytes = _cluster.MinFreeBytes / 4;
        NoteFault(DiskFull, host.Number, "has a full disk");
        RunUntil(NowNs + Random.Below(Second));
    }

    private void AwaitAgreement()
    {
        long committed = _totals.Count;
        Await(
            () => _cluster.Leader is not null && _members.TrueForAll(member => member.AppliedIndex > committed && !member.IsWrong && !member.IsQuarantined),
            "not every member serves the right state",
            RelieveWrongLeader);
    }

    /// <summary>A wrong state is never sent here. Without the follower that needs it, no majority could find that the leader differs.</summary>
    private void RelieveWrongLeader()
    {
        if (Faulty is { Host.Leads: true, IsWrong: true } && _members.Exists(member => member.AppliedIndex < Faulty.Core.FirstIndex - 1))
        {
            Faulty.Step(new ReplicaInput.Transfer(NowNs, MemberId.None));
        }
    }

    private void Await(Func<bool> holds, string violation, Action? everySecond = null)
    {
        for (int seconds = 0; !holds(); seconds++)
        {
            if (seconds * 1000 > RecoveryMs)
            {
                throw new ViolationException(
                    violation, string.Join("; ", _members.Select(static member => $"{member.Id} at {member.AppliedIndex}, {member.Replica?.Trust}")));
            }

            everySecond?.Invoke();
            RunUntil(NowNs + Second, holds);
        }
    }

    private void Write()
    {
        Pay(Random.Between(2, 100), () => Count("operations done"));
        Later(Random.Below(Second / 5), Write);
    }

    private void Pay(long amount, Action done)
    {
        if (Random.Pick(_members) is { IsRunning: true, IsQuarantined: false } member && (amount == 0 || member.Host.HasRoom))
        {
            var id = new RequestId(RequestId.SessionAt(1 + (NowNs / 1_000_000), (ulong)Events));
            member.Host.Propose(member.Till.Encode(new Till.Pay(amount), id).Memory, result => (result is CommandOutcome ? done : null)?.Invoke());
        }
    }

    private void Rot() => Later(Random.Exponential(5 * Second), () =>
    {
        if (_cluster.Faults.IsOver)
        {
            return;
        }

        if (Faulty is { IsRunning: true, IsQuarantined: false })
        {
            Faulty.Till.Total++;
            Note(Faulty.Number, "has a state that rots", TraceKind.Fault, fault: FaultKind.StateRot);
        }

        Rot();
    });
}
