using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Members;
using Veche.Simulation.Network;

namespace Veche.Simulation.Verdicts;

/// <summary>
/// What <c>veche status</c> and <c>veche plan</c> say may fail, can fail. This takes so many voters away for good, with what they have not sent yet, beside
/// all that are not healthy. The scenario then demands progress of the survivors.
/// </summary>
/// <param name="cluster">Under load.</param>
/// <param name="random">Chooses the victims.</param>
/// <param name="isIntact">False for a member with damage that it cannot know of yet.</param>
internal sealed class ToleranceJudge(SimulatedCluster cluster, SimulationRandom random, Func<MemberHost, bool> isIntact)
{
    public const string Property = "the cluster does not survive what it said may fail";

    /// <summary>Whatever is broken now. Returns the survivors; null when nothing may fail.</summary>
    public List<MemberHost>? TestStatus() => cluster.Leader is { } leader ? TakeAway(leader, leader.Core.BehindWitnesses, "status") : null;

    /// <summary>
    /// A plan speaks of a cluster in which all has been healthy for a while, so this heals the network first. Distances stay. What the leader thinks of its
    /// followers is no excuse. Null when the cluster does not get there.
    /// </summary>
    public List<MemberHost>? TestPlan()
    {
        SimulatedWorld world = cluster.World;
        long whileNs = 4 * cluster.Plan.ElectionTimeoutMs * 1_000_000L;
        NetworkPlan before = world.Network.Plan;
        cluster.Heal();
        world.Network.Plan = world.Network.Plan with { MinDelayUs = before.MinDelayUs, NearMember = before.NearMember };
        cluster.Hosts.ForEach(from => cluster.Hosts.ForEach(to => world.Network.Between(from.Number, to.Number).Blocks = 0));
        bool IsHealthy() => cluster.Leader is { Core: var core } leader && Healthy(leader).Count == core.Configuration.Voters.Count;
        bool staysHealthy = world.RunUntil(world.NowNs + whileNs, IsHealthy);
        for (int timeouts = 0; staysHealthy && timeouts < 4; timeouts++)
        {
            // A witness stands in for a follower that is still catching up. Status reports that; a plan does not speak of it.
            long dueIndex = cluster.Leader!.Core.Configuration.Witnesses.Count > 0 ? cluster.Leader.Core.LastPosition.Index : 0;
            staysHealthy = !world.RunUntil(world.NowNs + (whileNs / 4), () => !IsHealthy())
                && cluster.Leader!.Core.Followers.All(follower => follower.Match >= dueIndex);
        }

        return staysHealthy ? TakeAway(cluster.Leader!, [], "plan") : null;
    }

    private List<MemberHost>? TakeAway(MemberHost leader, IReadOnlyList<MemberId> behindWitnesses, string who)
    {
        Configuration configuration = leader.Core.Configuration;
        List<MemberHost> survivors = Healthy(leader);
        int mayFail = FaultTolerance.Of(
            survivors.Count,
            survivors.Count(host => configuration.MayTakeOver(host.Id) && !behindWitnesses.Contains(host.Id)),
            configuration.Quorums.CommitOf(configuration.Voters.Count),
            configuration.Quorums.ElectionOf(configuration.Voters.Count));
        if (mayFail <= 0 || leader.Replica!.PendingChange is not null)
        {
            return null;
        }

        cluster.World.Count($"failures that {who} allows", mayFail);
        cluster.World.Note(-1, $"{who} says that {mayFail} may fail");
        for (int i = 0; i < mayFail; i++)
        {
            survivors.Remove(survivors.Contains(leader) && random.Chance(0.8) ? leader : random.Pick(survivors));
        }

        cluster.Hosts.Except(survivors).ToList().ForEach(static host => host.TakeAway());
        return survivors;
    }

    /// <summary>The voters that could confirm a read. None during a change of members, of which status promises nothing.</summary>
    private List<MemberHost> Healthy(MemberHost leader) => cluster.Hosts.FindAll(host =>
        host is { State: MemberState.Up, Replica: { Trust: StateTrust.Trusted, Core: { IsRecovering: false, Ailments: Ailments.None } core } }
        && core.Leader == leader.Id && core.Term == leader.Core.Term && core.CommitIndex >= leader.Core.ConfigurationIndex
        && !core.Configuration.IsJoint && core.Configuration.IsVoter(host.Id) && isIntact(host));
}
