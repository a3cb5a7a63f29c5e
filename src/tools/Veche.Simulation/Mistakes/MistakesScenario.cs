using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Autopilot;
using Veche.Simulation.Faults;
using Veche.Simulation.Members;
using Veche.Simulation.Tracing;
using Veche.Simulation.Verdicts;

namespace Veche.Simulation.Mistakes;

/// <summary>A cluster and a <see cref="CarelessOperator"/>. In the end it must recover: by itself if it can, and otherwise by the runbook.</summary>
internal sealed class MistakesScenario : Scenario
{
    public const string Name = "mistakes";

    /// <summary>The same with the store in place of a digest, and in half of the seeds without autopilot.</summary>
    public const string OnServersName = "server-mistakes";

    public const int MachineCount = 5;

    private const long WriteIntervalNs = 150_000_000;
    private const long RunbookAfterNs = 8_000_000_000;

    private readonly Fleet _fleet;
    private readonly LastCopyJudge _judge;
    private readonly CarelessOperator _operator;
    private readonly Dictionary<ulong, SharedArchive> _archives = [];
    private long _lastAcknowledged;

    private MistakesScenario(SimulationPlan plan, TraceRecorder? trace)
        : base(plan, 0x0B5E_55ED, MachineCount, trace)
    {
        FaultPlan faults = plan.Faults.Only(FaultKind.Partition, FaultKind.OneWay, FaultKind.Clog, FaultKind.Kill, FaultKind.PowerLoss, FaultKind.TotalPowerLoss);
        var cluster = new SimulatedCluster(this, plan.Member, faults) { HasConnections = true };
        bool hasServers = plan.Scenario == OnServersName;
        string? walDirectory = hasServers && Random.Chance(0.5) ? "wal" : null;
        Archives = hasServers && Random.Chance(0.5);
        for (int i = 0; i < MachineCount; i++)
        {
            cluster.Add<Application>(clusterId: 0, Configuration.Empty, host => hasServers ? new StoreMember(this, host) : new DigestMember(host, Applied));
            Hosts[i].WalDirectory = walDirectory;
        }

        _fleet = new Fleet(cluster, isCareful: false) { HasAutopilot = !hasServers || Random.Chance(0.5) };
        _fleet.Copies = _judge = new LastCopyJudge(_fleet);
        _operator = new CarelessOperator(_fleet, IsSettled);
    }

    public LastCopyJudge Judge => _judge;

    public bool Archives { get; }

    /// <summary>A hash of each set of keys that a server has had.</summary>
    public HashSet<ulong> States { get; } = [];

    /// <summary>By the id of each cluster that a recovery has founded.</summary>
    public Dictionary<ulong, int> Generations { get; } = [];

    public static SimulationResult Run(SimulationPlan plan, TraceRecorder? trace)
    {
        var world = new MistakesScenario(plan, trace);
        return world.ResultOf(world.Run);
    }

    /// <summary>Each has a standby.</summary>
    public SharedArchive ArchiveOf(ulong clusterId)
    {
        if (!_archives.TryGetValue(clusterId, out SharedArchive? archive))
        {
            _archives[clusterId] = archive = new SharedArchive(this);
            new ArchiveStandby(this, clusterId, archive).Begin();
        }

        return archive;
    }

    private void Run()
    {
        _operator.Start();
        _fleet.Cluster.Faults.Begin();
        Write();
        RunUntil(Plan.FaultsMs * 1_000_000L);
        Note(-1, "all faults end", TraceKind.Recovery);
        _operator.End();
        _fleet.Cluster.Heal();
        long healedNs = NowNs;
        bool Serves() => _lastAcknowledged > healedNs && IsSettled();
        bool IsRunbookDue() => (_operator.NeedsRunbook || _judge.HasForked) && NowNs > healedNs + RunbookAfterNs;
        if (Recovers(() => Serves() || IsRunbookDue()) && !Serves())
        {
            Count(Excuses.Runbook);
            Note(-1, "the operator follows the runbook");
            _operator.FollowRunbook();
            RunUntil(NowNs + CarelessOperator.RunbookNs);
            healedNs = NowNs;
            Recovers(Serves);
        }

        _judge.Check();
        Count("forked clusters", _judge.HasForked ? 1 : 0);
        if (!Serves())
        {
            throw new ViolationException("the cluster does not reach the wanted size", _fleet.ToString());
        }

        long takenNs = NowNs;
        if (new ToleranceJudge(_fleet.Cluster, Random, static _ => true).TestStatus() is not null && !Recovers(() => _lastAcknowledged > takenNs))
        {
            throw new ViolationException(ToleranceJudge.Property, _fleet.ToString());
        }
    }

    /// <summary>The only members are the wanted number of voters, with one configuration, and their autopilot has nothing to do.</summary>
    private bool IsSettled()
    {
        if (!_fleet.HasAutopilot)
        {
            return _fleet.Cluster.Leader is { Core: var leader } && !leader.Configuration.IsJoint && leader.Configuration.Voters.All(id =>
                Hosts.FindAll(host => host.IsRunning && host.Id == id) is [{ Core: { IsRecovering: false } core }] && core.Leader == leader.Id);
        }

        List<Machine> members = _fleet.Machines.FindAll(static machine => machine.Identity is not null);
        return members.Count == _operator.Size && members.TrueForAll(machine =>
            machine is { Status.Activity: AutopilotActivity.Idle, Host.Replica: { IsSuspended: false, Core.Configuration: { IsJoint: false } all } }
            && all.Voters.Count == members.Count && members.TrueForAll(other => all.IsVoter(other.Host.Id)));
    }

    private void Applied(DigestMember member, Committed entry) => _judge.Applied(member, entry);

    private void Write()
    {
        long write = NowNs;
        if (Random.Pick(Hosts) is { IsRunning: true } host)
        {
            host.Propose(host.Application.IsServer ? StoreMember.Put(write) : BitConverter.GetBytes(write), result =>
            {
                if (result is LogPosition or Api.PutResponse)
                {
                    Count("operations done");
                    _judge.Acknowledged(_lastAcknowledged = write);
                }
            });
        }

        Later(1 + Random.Below(WriteIntervalNs), Write);
    }
}
