using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Mistakes;

namespace Veche.Simulation.Autopilot;

/// <summary>Puts the machines of a cluster under autopilot, whatever they replicate.</summary>
internal sealed class Fleet
{
    public const int MachineCount = 7;

    private readonly Dictionary<MemberId, Machine> _machines = [];

    /// <param name="cluster">It has connections, and <see cref="MachineCount"/> machines that have never run.</param>
    /// <param name="isCareful">See <see cref="FleetOperator.IsCareful"/>.</param>
    public Fleet(SimulatedCluster cluster, bool isCareful)
    {
        Cluster = cluster;
        cluster.CrashShare = 0.3;
        RefusesRemoved = World.Random.Chance(0.5);
        Machines = [.. cluster.Hosts.Select(host => new Machine(this, host))];
        Machines.ForEach(static machine => machine.Host.Supervisor = machine);
        Judge = new AutopilotJudge(World, this);
        Operator = new FleetOperator(World, this, isCareful);
        cluster.Route = static (from, to) => ((Machine)from.Supervisor!).Connections.To(to);
    }

    public SimulatedCluster Cluster { get; }

    public SimulatedWorld World => Cluster.World;

    public List<Machine> Machines { get; }

    public AutopilotJudge Judge { get; }

    /// <summary>Set when the operator may fork the cluster. It then takes the place of <see cref="Judge"/>, which knows one history.</summary>
    public LastCopyJudge? Copies { get; set; }

    /// <summary>A removed member is refused in the handshake, as by the server. The embedded engine lets it ask.</summary>
    public bool RefusesRemoved { get; }

    /// <summary>False when servers take their first members from flags, and only an operator changes them.</summary>
    public bool HasAutopilot { get; init; } = true;

    public FleetOperator Operator { get; }

    /// <summary>The wanted number of voters run, with one configuration and one size in their settings, and their autopilot has nothing to do.</summary>
    public bool IsSettled => Judge.Configuration is { IsJoint: false, Learners.Count: 0 } members && members.Voters.Count == Operator.Size
        && members.Voters.All(id => MachineOf(id) is { Status.Activity: AutopilotActivity.Idle, Host: { IsRunning: true } host } machine
            && host.Id == id && machine.Options.Size == Operator.Size && host.Core.Configuration.Equals(members));

    public MemberId NewId(Machine machine)
    {
        var id = new MemberId(World.Random.Next() | 1);
        _machines[id] = machine;
        return id;
    }

    public Machine MachineOf(MemberId member) => _machines[member];

    public override string ToString() =>
        string.Join("; ", Machines.Where(static machine => machine.Host.HasProcess).Select(static machine => $"{machine.Address} is {machine.Status}"));
}
