using Veche.Log;
using Veche.Raft;
using Veche.Replica.Forks;
using Veche.Replica.Recovery;
using Veche.Replica.Storage;
using Veche.Store.Backups;

namespace Veche.Store.Directories;

/// <summary>Makes the store, the log and the identity of a new cluster's member from a snapshot.</summary>
internal sealed class StoreRestore(StoreVolume volume, StoredIdentity identity, long segmentBytes, uint salt)
{
    /// <summary>
    /// The restored state stands for the log's first entry. So a member that joins with an empty directory, or that somebody forgot to restore, lacks
    /// an entry that no log has, and is sent the whole state.
    /// </summary>
    private static readonly LogPosition Restored = Lineage.Restored;

    /// <param name="data">Empty.</param>
    /// <param name="backup">The snapshot.</param>
    /// <param name="bumpRevision">How many revisions to skip; null for a <see cref="PendingSkip"/>.</param>
    /// <returns>The revision of the restored state.</returns>
    public long Fill(DataFiles data, BackupFile backup, long? bumpRevision)
    {
        long revision = KeyValueStore.Import(new StoreHome(data.Store, volume), data.Store, backup, Restored, bumpRevision ?? 0);
        if (bumpRevision is null)
        {
            PendingSkip.AfterRestore(data, revision);
        }

        var options = new LogOptions
        {
            Identity = identity.OfLog,
            SegmentBytes = segmentBytes,
            Salt = salt,
            InitialBase = new SnapshotPoint(Restored, Configuration.Of(identity.Members.Select(static member => new MemberId(member.Id)))),
        };
        data.Files.UseDisk(data.Log, disk => RestoredLog.Begin(disk, options, Restored.Term));
        data.Files.UseDisk(data.Log, disk => LineageFile.Write(disk, Lineage.Empty.Append(Restored, backup.ReadIdentity(bumpRevision ?? 0))));
        identity.Write(data);
        return revision;
    }
}
