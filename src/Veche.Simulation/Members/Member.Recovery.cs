using Google.Protobuf;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Recovery;
using Veche.Simulation.Disks;
using Veche.Store;
using Veche.Store.Backups;
using Veche.Store.Members;

namespace Veche.Simulation.Members;

/// <summary>What is left without a majority: the commit hint, forcing a new cluster, and restoring a backup.</summary>
internal sealed partial class Member
{
    /// <summary>The operator wants the next start to force.</summary>
    private bool _isToForce;

    /// <summary>It is started with <c>--force-new-cluster</c>: on purpose, or because the setting was left in its file.</summary>
    public bool HasForceSetting { get; set; }

    /// <summary>Its last start had that setting.</summary>
    public bool StartedWithForceSetting { get; private set; }

    /// <summary>Restarts it as the only member. The setting stays until the operator removes it.</summary>
    public void ForceNewCluster()
    {
        Host.Kill();
        _isToForce = true;
        HasForceSetting = true;
        Host.Start();
    }

    /// <summary>Fills its empty disks from a backup.</summary>
    /// <param name="backup">As <c>veche snapshot save</c> writes it, without the hash at its end.</param>
    /// <param name="point">The position that the state stands for, with the members of the new cluster.</param>
    /// <param name="term">The term that they start in.</param>
    public void Restore(byte[] backup, SnapshotPoint point, long term)
    {
        _home = new VirtualStoreHome(_random.Fork());
        KeyValueStore.Import(_home, directory: null, BackupFile.Open(new MemoryStream(backup), checkHash: false), point.Position, bumpRevision: 0);
        RestoredLog.Begin(Host.Disk, Host.LogOptions with { InitialBase = point }, term);
    }

    private long ReadCommitHint()
    {
        long hint = Peers is null || _store!.AwaitsState ? 0 : CommitHint.Read(Host.Disk, Peers.LogIncarnation, Host.Log);
        if (hint > _store!.Applied.Index)
        {
            _world.Count("starts that apply without a leader");
        }

        return hint;
    }

    private void WriteCommitHint()
    {
        try
        {
            CommitHint.Write(Host.Disk, Peers!.LogIncarnation, Replica!.Applied);
        }
        catch (IOException)
        {
            _world.Count("commit hints not written");
        }
    }

    public override LogRecovery Recover(LogRecovery recovery) => Peers is null ? recovery : ForceIfAsked(recovery);

    private LogRecovery ForceIfAsked(LogRecovery recovery)
    {
        LogPosition last = recovery.Log.Last;
        byte[] context = MemberRoster.ForcedChange(Id, Peers!.InitialUrls.Keys.Order()).ToByteArray();
        ForceOutcome outcome = ForcedCluster.Apply(Host.Disk, Host.LogOptions, ref recovery, HasForceSetting, context);
        StartedWithForceSetting = HasForceSetting;
        if ((outcome == ForceOutcome.Forced) != _isToForce)
        {
            throw new ViolationException(
                _isToForce ? "a cluster is not forced when asked" : "a cluster is forced a second time", $"{Id} starts behind {last} with {outcome}");
        }

        _isToForce = false;
        if (outcome == ForceOutcome.Forced)
        {
            List<Entry> forced = [];
            recovery.Log.Read(last.Index + 1, last.Index + 1, long.MaxValue, forced);
            if (_world.Judge.Canon.Append(forced[0], last.Term) is { } wrong)
            {
                throw new ViolationException("logs do not match", $"{Id}: {wrong}");
            }
        }
        else if (outcome == ForceOutcome.AlreadyForced)
        {
            _world.Count("starts with the force setting left over");
        }

        return recovery;
    }
}
