using Veche.Raft;
using Veche.Replica.Recovery;
using Veche.Replica.Start;
using Veche.Store;
using Veche.Store.Backups;

namespace Veche.Simulation.Members;

/// <summary>What is left without a majority: forcing a new cluster, and restoring a backup.</summary>
internal sealed partial class Member
{
    /// <summary>The operator wants the next start to force.</summary>
    private bool _isToForce;

    /// <summary>Its last start had <c>--force-new-cluster</c>: on purpose, or because the setting was left in its file.</summary>
    public bool StartedWithForceSetting { get; private set; }

    /// <summary>Restarts it as the only member. The setting stays until the operator removes it.</summary>
    public void ForceNewCluster()
    {
        Host.Kill();
        _isToForce = true;
        Host.Forces = true;
        Host.Start();
    }

    /// <summary>Fills its empty disks from a backup.</summary>
    /// <param name="backup">As <c>veche snapshot save</c> writes it, without the hash at its end.</param>
    /// <param name="point">The position that the state stands for, with the members of the new cluster.</param>
    /// <param name="term">The term that they start in.</param>
    public void Restore(byte[] backup, SnapshotPoint point, long term)
    {
        var home = new StoreHome(Host.Data.Store, Volume);
        KeyValueStore.Import(home, directory: null, BackupFile.Open(new MemoryStream(backup), checkHash: false), point.Position, bumpRevision: 0);
        Host.Data.Files.UseDisk(Host.Data.Log, disk => RestoredLog.Begin(disk, Host.LogOptions with { InitialBase = point }, term));
    }

    private void JudgeForce(OpenedMember opened)
    {
        ForceOutcome outcome = opened.Force;
        LogPosition last = opened.Log.Last;
        StartedWithForceSetting = Host.Forces;
        if ((outcome == ForceOutcome.Forced) != _isToForce)
        {
            throw new ViolationException(
                _isToForce ? "a cluster is not forced when asked" : "a cluster is forced a second time", $"{Id} starts behind {last} with {outcome}");
        }

        _isToForce = false;
        if (outcome == ForceOutcome.Forced)
        {
            List<Entry> forced = [];
            opened.Log.Read(last.Index, last.Index, long.MaxValue, forced);
            if (_world.Judge.Canon.Append(forced[0], opened.Log.PositionAt(last.Index - 1)?.Term ?? 0) is { } wrong)
            {
                throw new ViolationException("logs do not match", $"{Id}: {wrong}");
            }
        }
        else if (outcome == ForceOutcome.AlreadyForced)
        {
            _world.Count("starts with the force setting left over");
        }
    }
}
