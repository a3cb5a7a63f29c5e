using Veche.Raft;
using Veche.Simulation.Faults;
using Veche.Simulation.Tracing;
using static Veche.Simulation.Faults.FaultKind;

namespace Veche.Simulation.Autopilot;

/// <summary>Empty machines with the same settings, which found a cluster and keep it while they break. Then it must have the wanted size.</summary>
internal sealed class AutopilotScenario : Scenario
{
    public const string Name = "autopilot";

    private const long WriteIntervalNs = 200_000_000;

    /// <summary>The state after each committed entry, by index.</summary>
    private readonly Dictionary<long, ulong> _digests = [];
    private readonly Fleet _fleet;

    private AutopilotScenario(SimulationPlan plan, TraceRecorder? trace)
        : base(plan, 0xA070_9110, Fleet.MachineCount, trace)
    {
        FaultPlan faults = plan.Faults.Only(Partition, OneWay, Clog, Kill, PowerLoss, PowerLossAtSwitch, TotalPowerLoss, EarlyTimeout, DiskFull, SyncStall);
        var cluster = new SimulatedCluster(this, plan.Member, faults) { HasConnections = true };
        for (int i = 0; i < Fleet.MachineCount; i++)
        {
            cluster.Add(clusterId: 0, Configuration.Empty, host => new DigestMember(host, (member, _) => Applied(member)));
        }

        _fleet = new Fleet(cluster, isCareful: Random.Chance(0.5));
    }

    public static SimulationResult Run(SimulationPlan plan, TraceRecorder? trace)
    {
        var world = new AutopilotScenario(plan, trace);
        return world.ResultOf(world.Run);
    }

    private void Run()
    {
        _fleet.Cluster.Faults.Begin();
        _fleet.Operator.Start();
        Write();
        RunUntil(Plan.FaultsMs * 1_000_000L);
        Note(-1, "all faults end", TraceKind.Recovery);
        _fleet.Operator.End();
        _fleet.Cluster.Heal();
        long committed = _fleet.Judge.CommittedIndex;
        bool isHealed = Recovers(() => _fleet.IsSettled && _fleet.Judge.Configuration.Voters.All(id => _fleet.MachineOf(id).Host.AppliedIndex > committed));
        Unrecoverable = isHealed ? null : _fleet.Judge.WhyUnrecoverable();
        Count(isHealed ? "clusters of the wanted size" : "lost majorities");
        if (!isHealed && (Unrecoverable is null || _fleet.Operator.IsCareful))
        {
            throw new ViolationException("the cluster does not reach the wanted size", _fleet.ToString());
        }
    }

    private void Write()
    {
        if (Random.Pick(Hosts) is { IsRunning: true } host)
        {
            host.Propose(BitConverter.GetBytes(NowNs), result => Count("operations done", result is LogPosition ? 1 : 0));
        }

        Later(Random.Below(WriteIntervalNs), Write);
    }

    private void Applied(DigestMember member)
    {
        if (!_digests.TryAdd(member.Applied.Index, member.Digest) && _digests[member.Applied.Index] != member.Digest)
        {
            throw new ViolationException("an acknowledged write is lost", $"{member.Id} has another history at {member.Applied}");
        }
    }
}
