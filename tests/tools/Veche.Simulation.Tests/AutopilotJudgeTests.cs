using Veche.Raft;
using Veche.Simulation.Autopilot;
using Veche.Simulation.Faults;
using Veche.Simulation.Members;
using Veche.Simulation.Network;

namespace Veche.Simulation.Tests;

public sealed class AutopilotJudgeTests
{
    /// <summary>It may hold entries, so the others must not start over.</summary>
    [Fact]
    public void Founders_without_a_majority_may_wait_for_one_that_is_switched_off()
    {
        var world = new World();
        var cluster = new SimulatedCluster(world, new MemberPlan(), FaultPlan.None) { HasConnections = true };
        for (int i = 0; i < Fleet.MachineCount; i++)
        {
            cluster.Add(clusterId: 0, Configuration.Empty, static host => new DigestMember(host, static (_, _) => { }));
        }

        var fleet = new Fleet(cluster, isCareful: true);
        fleet.Operator.Start();
        Assert.True(world.Recovers(() => world.Hosts.Exists(static host => host.IsRunning)));
        Assert.Null(fleet.Judge.WhyUnrecoverable());

        MemberHost first = world.Hosts.First(static host => host.IsRunning);
        world.Hosts.FindAll(host => host != first).ForEach(static host => host.TakeAway());
        Assert.Equal("a founder that the majority needs is switched off", fleet.Judge.WhyUnrecoverable());
    }

    private sealed class World() : SimulatedWorld(seed: 1, new NetworkPlan(), Fleet.MachineCount, trace: null)
    {
        public override int RecoveryMs => 60_000;
    }
}
