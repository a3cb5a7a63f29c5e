using Veche.Api.Replication;
using Veche.Raft;
using Veche.Store.Backups;
using Veche.Store.Engine;
using Veche.Store.Mvcc;
using Veche.Store.Standby;

namespace Veche.Store;

/// <summary>Backups in etcd's format, and back.</summary>
internal sealed partial class KeyValueStore
{
    /// <summary>Pins the state as it is now, to be written as etcd's database file. Cheap; writing it later holds up nobody.</summary>
    /// <param name="clusterVersion">What the file says the cluster's version is, such as 3.4.0.</param>
    /// <exception cref="StoreException">The store holds only a part of its source's data.</exception>
    public StoreBackup OpenBackup(string clusterVersion) => OpenBackup(clusterVersion, lineage: null);

    /// <summary>The same with the lineage of the member's log, by which a cluster can tell its own past from a clone's.</summary>
    internal StoreBackup OpenBackup(string clusterVersion, Replica.Forks.Lineage? lineage)
    {
        lock (_stateLock)
        {
            Refuse(_standby.Role == ClusterRole.Copying ? StandbyErrors.Copying : null);
            return new StoreBackup(
                _engine.OpenView().ForLongWalk(),
                new BackupState(_meta.Applied.Index, _meta.Revision, _meta.CompactRevision, _meta.ReclaimedRevision) { Lineage = lineage?.EndingAt(_meta.Applied) },
                clusterVersion);
        }
    }

    /// <summary>
    /// Fills a new store from a backup: keys with all their history, leases, users and roles, alarms. Members are left out: a restored cluster has its own.
    /// </summary>
    /// <param name="options">A directory without a store.</param>
    /// <param name="backup">Read to the end of what it says.</param>
    /// <param name="applied">The position in the log that the state stands for.</param>
    /// <returns>The revision of the restored state.</returns>
    /// <exception cref="InvalidDataException">The backup is damaged, or is none.</exception>
    /// <exception cref="IOException">The directory cannot be written.</exception>
    public static long Import(StoreOptions options, BackupFile backup, LogPosition applied) => Import(options, backup, applied, bumpRevision: 0);

    /// <summary>The same, and goes on some revisions after the backup's last one.</summary>
    /// <param name="options">A directory without a store.</param>
    /// <param name="backup">Read to the end of what it says.</param>
    /// <param name="applied">The position in the log that the state stands for.</param>
    /// <param name="bumpRevision">How many; everything up to there counts as compacted. 0 for none.</param>
    /// <returns>The revision of the restored state.</returns>
    /// <exception cref="InvalidDataException">The backup is damaged, or is none.</exception>
    /// <exception cref="IOException">The directory cannot be written.</exception>
    public static long Import(StoreOptions options, BackupFile backup, LogPosition applied, long bumpRevision) =>
        Import(new StoreHome(options.DataDirectory), options.DataDirectory, backup, applied, bumpRevision);

    /// <summary>The same over engines of any kind.</summary>
    internal static long Import(IStoreHome home, string? directory, BackupFile backup, LogPosition applied, long bumpRevision)
    {
        using IKeyValueEngine engine = home.OpenEngine();
        using (IEngineView before = engine.OpenView())
        {
            if (before.Get([KeyLayout.Meta]) is not null)
            {
                throw new IOException($"there is a store in {directory} already");
            }
        }

        var import = new BackupImport(engine);
        import.Run(backup, bumpRevision);
        using IEngineView view = engine.OpenView();
        var meta = new StoreMeta(applied, import.Revision, import.CompactRevision, import.ReclaimedRevision, StoreMeta.Uncounted, StoreMeta.Uncounted, 0, 0)
        {
            Format = import.HasReferences ? StoreMeta.ReferenceFormat : StoreMeta.InlineFormat,
        };
        byte[] bytes = new byte[StoreMeta.Length];
        meta.Counted(view).Encode(bytes);
        engine.Batch.Put([KeyLayout.Meta], bytes);
        engine.Commit();
        engine.Flush();
        return import.Revision;
    }
}
