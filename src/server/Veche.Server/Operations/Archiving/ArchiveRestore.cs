using Veche.Archive;
using Veche.Hosting.Archiving;
using Veche.Replica.Storage;
using Veche.Server.Options;
using Veche.Server.Snapshots;
using Veche.Store;
using Veche.Store.Backups;

namespace Veche.Server.Archiving;

/// <summary>Makes the data directory of one member of a new cluster out of an archive, as <see cref="SnapshotRestore"/> does out of a snapshot.</summary>
internal static class ArchiveRestore
{
    /// <summary>Restores.</summary>
    /// <param name="archive">Where from.</param>
    /// <param name="target">Which point in time.</param>
    /// <param name="options">Whose directory it will be: name, cluster, token, directory.</param>
    /// <param name="bumpRevision">Without one, the cluster skips revisions at its first start.</param>
    /// <exception cref="IOException">The archive cannot be read, or the directory exists or cannot be written.</exception>
    /// <exception cref="InvalidDataException">The point is not in the archive, or the archive is damaged.</exception>
    /// <exception cref="OptionException">The settings make no sense.</exception>
    public static RestoredPoint Restore(ArchiveReader archive, ArchiveTarget target, ServerOptions options, long? bumpRevision)
    {
        string directory = SnapshotRestore.CheckDirectory(options);
        string work = DataFiles.OfServer(directory).ReplayScratch;
        return DataFiles.WithScratch(RealFileSystem.Instance, work, () =>
        {
            string snapshot = Path.Combine(work, "snapshot.db");
            RestoredPoint point;
            using (KeyValueStore store = KeyValueStore.Open(new StoreOptions { DataDirectory = Path.Combine(work, "store") }))
            {
                point = archive.Restore(store, target);
                using StoreBackup backup = store.OpenBackup(EtcdVersion.Server);
                using FileStream file = File.Create(snapshot);
                backup.WriteTo(file);
            }

            long revision = SnapshotRestore.Restore(snapshot, checkHash: false, options, bumpRevision);
            return point with { Revision = revision };
        });
    }
}
