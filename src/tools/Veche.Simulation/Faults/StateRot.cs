using Veche.Raft;
using Veche.Simulation.Members;

namespace Veche.Simulation.Faults;

/// <summary>States that are no longer what was committed. One at a time, and never where the others could not tell which one it is.</summary>
internal static class StateRot
{
    /// <summary>With fewer that hold data, one of them that differs is not a minority.</summary>
    private const int FewestStates = 3;

    public static void Inject(StoreScenario world, SimulationRandom random)
    {
        world.Operator.LiftUndecided();
        if (world.Members.Any(static member => member.IsStateWrong || member.IsQuarantined) || world.Operator.Leader() is not { } leader)
        {
            return;
        }

        Configuration configuration = leader.Core.Configuration;
        List<MemberId> voters = [.. configuration.Voters.Where(voter => !configuration.IsWitness(voter))];
        if (configuration.IsJoint || leader.Core.ConfigurationIndex > leader.Core.CommitIndex || voters.Count < FewestStates)
        {
            return;
        }

        List<Member> candidates = [.. world.Members.Where(member => member.MayRot && voters.Contains(member.Id) && world.Atlas.MayLose(member.Host))];
        if (candidates.Count > 0)
        {
            random.Pick(candidates).Rot(unreadable: random.Chance(0.3));
        }
    }
}
