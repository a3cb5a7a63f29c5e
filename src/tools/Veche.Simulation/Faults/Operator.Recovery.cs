using Veche.Raft;
using Veche.Simulation.Members;

namespace Veche.Simulation.Faults;

/// <summary>
/// Disasters and the way back from them. They strike when one member has all that is committed, so the cluster's history goes on without a gap, and every
/// other verdict keeps its force.
/// </summary>
internal sealed partial class Operator
{
    /// <summary>All members but one are lost for good, and that one is forced to be a cluster.</summary>
    public void ForceNewCluster()
    {
        long committed = world.Judge.Canon.CommittedIndex;
        bool HasEverything(Member member) =>
            IsIntact(member)
            && !member.Host.LogThread.IsBusy
            && !member.StartedWithForceSetting
            && member.Core.Configuration.Contains(member.Id)
            && member.Host.Durable.HardState.Term == HighestTerm()
            && member.Host.Durable.Holds(committed, world.Judge.Canon.CommittedTerm(committed))
            && member.Store.AppliedIndex >= member.Host.Durable.Base.Index;
        if (world.Members.Where(HasEverything).ToList() is not { Count: > 0 } candidates)
        {
            return;
        }

        Member survivor = random.Pick(candidates);
        LoseAllBut(survivor);
        world.Count("clusters forced");
        world.Note(survivor.Number, "is forced to be a cluster of its own");
        survivor.Host.Disk.FreeBytes = 1L << 40;
        survivor.Host.Disk.NextSyncFails = false;
        survivor.ForceNewCluster();
        world.Later(random.Exponential(10_000_000_000), () => survivor.Host.Forces = false);
    }

    /// <summary>A backup is taken, all members are lost, and a new cluster is restored from it, in part at the old addresses.</summary>
    public void Restore()
    {
        // A backup has neither sessions nor the running hash of the state, and an archive would begin a new timeline.
        SimulationPlan plan = world.Plan;
        if (plan is not { Member: { DurableState: true, StateCheckIntervalMs: null }, Workload.Sessions: 0, Habits.Pipelines: 0, Archives: false }
            || world.Members.Count + plan.Nodes > StoreScenario.MaxMembers
            || world.Members.FirstOrDefault(member => IsIntact(member) && member.Store.AppliedIndex == world.Judge.Canon.CommittedIndex) is not { } source
            || source.Store.AppliedIndex == 0)
        {
            return;
        }

        byte[] snapshot = ServerApplication.SnapshotOf(source.Store);
        LogPosition position = source.Store.Applied;
        LoseAllBut(null);
        world.Count("clusters restored");
        world.Note(-1, $"a new cluster is restored from a backup of index {position.Index}");
        var urls = new Dictionary<MemberId, string>();
        for (int i = 0; i < plan.Nodes; i++)
        {
            urls.Add(SimulatedCluster.IdOf(world.Members.Count + i), FreeUrl(urls.Values));
        }

        Configuration founders = Configuration.Of(urls.Keys);
        world.BeginRestoredCluster(founders);
        List<Member> restored = [.. urls.Select(_ => world.AddMember(joins: true, urls: urls))];
        restored.ForEach(member => member.Restore(snapshot, founders));
        restored.ForEach(static member => member.Host.Start());
    }

    private bool IsIntact(Member member) =>
        member is { State: MemberState.Up, IsWitness: false, IsBelieved: true }
        && !world.Atlas.ExpectsRuin(member.Number)
        && !world.Atlas.IsRecovering(member.Number);

    private long HighestTerm() => world.Members
        .Where(member => member.Host.ClusterId == world.ClusterId)
        .Max(static member => Math.Max(member.Issued.HardState.Term, member.Host.Durable.HardState.Term));

    private void LoseAllBut(Member? survivor)
    {
        foreach (Member member in world.Members.Where(member => member != survivor && member.State is not (MemberState.Ruined or MemberState.Retired)))
        {
            member.Host.Wipe();
        }
    }
}
