using Veche.Raft;
using Veche.Simulation.Faults;
using Veche.Simulation.Members;

namespace Veche.Simulation;

/// <summary>The machines of one cluster, and their faults. What they replicate plugs in as an <see cref="Application"/>.</summary>
internal sealed class SimulatedCluster
{
    public SimulatedCluster(SimulatedWorld world, MemberPlan members, FaultPlan faults)
    {
        World = world;
        Plan = members;
        Atlas = new Atlas(this);
        Faults = new FaultInjector(this, faults, world.Random.Fork());
        Route = (_, to) => Find(to);
        world.Clusters.Add(this);
    }

    public SimulatedWorld World { get; }

    public MemberPlan Plan { get; }

    public Atlas Atlas { get; }

    public FaultInjector Faults { get; }

    /// <summary>All that there ever were.</summary>
    public List<MemberHost> Hosts { get; } = [];

    /// <summary>A connection ends with the process that accepted it. Without connections, a message reaches any later process.</summary>
    public bool HasConnections { get; init; }

    /// <summary>The machine that a host sends a member's messages to; null for none. By default the one that has that id.</summary>
    public Func<MemberHost, MemberId, MemberHost?> Route { get; set; }

    /// <summary>The members' reserve. A full disk has up to 1 MiB left, so by default half of them have no space for entries either.</summary>
    public long MinFreeBytes { get; set; } = 1 << 20;

    /// <summary>All machines have the new release of a deployment, and so do those that are added.</summary>
    public bool IsDeployed { get; set; }

    /// <summary>How often a crash is drawn for a start, or for other work on directories: 0 for never, 0.5 for always. It may fall after the end.</summary>
    public double CrashShare { get; set; }

    /// <summary>No machine starts while this is set.</summary>
    public bool IsLost { get; set; }

    /// <summary>The leader of the highest term that is not paused. It may be deposed without knowing it.</summary>
    public MemberHost? Leader => Hosts.Where(static host => host is { State: MemberState.Up, Leads: true }).MaxBy(static host => host.Core.Term);

    /// <summary>The id of the member on a machine, unless autopilot draws one.</summary>
    public static MemberId IdOf(int number) => new((ulong)number + 1);

    /// <summary>Adds a machine with an empty disk, which is down.</summary>
    /// <param name="clusterId">The cluster id in its log.</param>
    /// <param name="founders">The configuration that its log begins with; empty when it joins.</param>
    /// <param name="create">Makes what runs on it.</param>
    public TApplication Add<TApplication>(ulong clusterId, Configuration founders, Func<MemberHost, TApplication> create)
        where TApplication : Application
    {
        var host = new MemberHost(this, clusterId, founders, create);
        Hosts.Add(host);
        World.Hosts.Add(host);
        return (TApplication)host.Application;
    }

    public MemberHost? Find(MemberId id)
    {
        // Once for each message, so without a closure.
        foreach (MemberHost host in Hosts)
        {
            if (host.Id == id)
            {
                return host;
            }
        }

        return null;
    }

    /// <summary>Ends all faults, and starts every machine that is down.</summary>
    public void Heal()
    {
        Faults.End();
        World.Network.Heal();
        Hosts.ForEach(static host => host.Start());
    }
}
