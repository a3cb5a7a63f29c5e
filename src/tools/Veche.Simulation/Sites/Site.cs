using Veche.Api.Replication;
using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Autopilot;
using Veche.Simulation.Faults;
using static Veche.Simulation.Faults.FaultKind;

namespace Veche.Simulation.Sites;

/// <summary>One of the clusters.</summary>
internal sealed class Site
{
    private readonly StandbyScenario _world;
    private readonly int _number;
    private readonly List<SiteMember> _machines;

    public Site(StandbyScenario world, int number)
    {
        _world = world;
        _number = number;
        FaultPlan faults = world.Plan.Faults.Only(
            Partition, OneWay, Clog, Kill, PowerLoss, PowerLossAtSwitch, TotalPowerLoss, EarlyTimeout, Transfer, DiskFull, SyncStall, Alarm);
        Cluster = new SimulatedCluster(world, world.Plan.Member, faults) { HasConnections = true, Faults = { LeaderShare = 0.5 } };
        Cluster.Faults.Define(Transfer, () => Leader?.Step(new ReplicaInput.Transfer(world.NowNs, world.Random.Pick(Members).Id)));
        Founders = Configuration.Of(Enumerable.Range(world.Hosts.Count, world.IsCombined ? Fleet.MachineCount : world.Plan.Nodes).Select(SimulatedCluster.IdOf));
        _machines = [.. Founders.Voters.Select(_ => Cluster.Add(ClusterId, Founders, host => new SiteMember(world, this, host)))];
        Autopilot = world.IsCombined ? new Fleet(Cluster, isCareful: true) : null;
        Remote = new RemoteCluster { ClusterId = ClusterId, Endpoints = { ToString() } };
    }

    public SimulatedCluster Cluster { get; }

    /// <summary>Null when the founders stay the members.</summary>
    public Fleet? Autopilot { get; }

    public ulong ClusterId => 0xAUL + (ulong)_number;

    /// <summary>The machines that callers know. Under autopilot those of the committed members, once there are any.</summary>
    public List<SiteMember> Members => Autopilot is { Judge.CommittedIndex: > 0 } fleet
        ? _machines.FindAll(member => fleet.Judge.Configuration.Contains(member.Id))
        : _machines;

    public Configuration Founders { get; }

    /// <summary>How the other clusters know it.</summary>
    public RemoteCluster Remote { get; }

    public IReadOnlyList<Site> Others => [.. _world.Sites.Where(site => site != this)];

    /// <summary>The cluster that it follows; null for none.</summary>
    public Site? Source => Canon.State.Source is { } source ? _world.SiteOf(source) : null;

    /// <summary>Until it first follows, a standby is an empty primary that has no clients.</summary>
    public bool HasJoined => _number == 0 || Canon.State.Generation > 0;

    public bool IsPrimary => HasJoined && Canon.State.Role == ClusterRole.Primary;

    /// <summary>What it was last restored from; null for nothing. Messages to the cluster that it was before do not arrive.</summary>
    public SiteBackup? RestoredFrom { get; set; }

    public bool Knows(Site other) => Canon.State.Standbys.Any(known => known.ClusterId == other.ClusterId);

    /// <summary>What it has committed.</summary>
    public SiteCanon Canon { get; } = new();

    /// <summary>The member that leads in the highest term; null for none.</summary>
    public SiteMember? Leader => (SiteMember?)Cluster.Leader?.Application;

    public override string ToString() => $"site {ClusterId:X}";
}
