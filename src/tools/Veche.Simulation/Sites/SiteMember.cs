using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Members;
using Veche.Store;

namespace Veche.Simulation.Sites;

/// <summary>A store that follows another cluster, or is followed. Raft's own rules are judged in a <see cref="StoreScenario"/>, not here.</summary>
internal sealed class SiteMember(StandbyScenario world, Site site, MemberHost host) : ServerApplication(host)
{
    /// <summary>The batch that is being applied has saved the revisions after this one in a rollback file.</summary>
    private long _savedAfter;

    public Site Site => site;

    /// <summary>What its process does about the other clusters; null while no member runs.</summary>
    public StandbyProcess? Standby { get; private set; }

    /// <summary>Proposes a command. The callback gets the store's answer, or null when there is none.</summary>
    public void Propose(Command command, Action<object?> done)
    {
        byte[] bytes = command.ToByteArray();
        if (!Host.HasRoom && !Store.MayUseReserve(bytes))
        {
            world.Count("commands refused by a full disk");
            Host.After(0, () => done(StoreErrors.NoSpace));
            return;
        }

        Host.Propose(bytes, result => done(result is RefusedSubmission ? null : result));
    }

    public override IStateMachine OpenState()
    {
        base.OpenState();
        if (world.IsCombined)
        {
            // Before the deployment, the stores have format 1.
            Store.LargeValueBytes = site.Cluster.IsDeployed ? 1 : int.MaxValue;
        }

        Store.RollingBack = forkRevision =>
        {
            _savedAfter = Math.Min(_savedAfter, forkRevision);
            world.Judge.RollsBack(this, forkRevision);
        };
        return Store;
    }

    public override void Started()
    {
        world.Judge.Holds(this);
        Standby = new StandbyProcess(world, this, Host.Random);
        Standby.AskAtStart();
    }

    public override void Stepped(ReplicaInput input, ReplicaOutput output)
    {
        if (output.LeadershipChanged && Host.Leads)
        {
            world.Count("terms led");
        }
    }

    public override bool TryApply(List<Entry> entries, ApplyBatch batch)
    {
        entries.ForEach(entry => world.Judge.Commits(site, entry));
        _savedAfter = long.MaxValue;
        Store.Apply(batch);
        if (entries.Exists(entry => site.Canon.DropsOnlyCopyAt.TryGetValue(entry.Index, out long oldest) && oldest <= _savedAfter))
        {
            throw new ViolationException("a standby drops writes that its source lacks without saving them", $"{Id} at {Store.Applied}");
        }

        if (Store.NeedsTidying && Host.Random.Chance(0.5))
        {
            Store.ReclaimSlice(Host.Random.Between(1, 50));
        }

        world.Count(Store.Format == 1 ? "batches applied in store format 1" : "batches applied in store format 2");
        world.Judge.Holds(this);
        return true;
    }

    public override void Answered() => Host.After(0, Standby!.Applied);

    public override void Installed() => world.Judge.Holds(this);

    public override void CloseState()
    {
        base.CloseState();
        Standby = null;
    }
}
