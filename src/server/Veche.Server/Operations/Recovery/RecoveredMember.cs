using Veche.Archive;
using Veche.Hosting.Archiving;
using Veche.Log;
using Veche.Replica.Autopilot;
using Veche.Replica.Storage;
using Veche.Server.Options;
using Veche.Server.Snapshots;
using Veche.Server.Start;
using Veche.Store;
using Veche.Store.Backups;
using Veche.Store.Directories;

namespace Veche.Server.Recovery;

/// <summary>Builds the first member of a generation in a scratch directory. Every source becomes a snapshot, which is restored; none is changed.</summary>
internal sealed class RecoveredMember(ServerOptions options, Generations generations, string scratch)
{
    private readonly List<string> _warnings = [];

    public string Directory => Path.Combine(scratch, "member");

    private string Snapshot => Path.Combine(scratch, "snapshot.db");

    private string Store => Path.Combine(scratch, "store" + DataFiles.ScratchSuffix);

    /// <returns>What to tell the operator.</returns>
    /// <exception cref="IOException">The source cannot be read, or the volume is full.</exception>
    /// <exception cref="InvalidDataException">The source is damaged, or lacks the point.</exception>
    public string Build(RecoveryRequest request, Stream input)
    {
        DataFiles.DeleteScratch(RealFileSystem.Instance, scratch);
        DurablePath.CreateDirectory(scratch);
        string source = request.Source switch
        {
            RecoverySource.Snapshot => Receive(input),
            RecoverySource.Archive => ReadArchive(request),
            _ => ReadStopped(request.Location ?? string.Empty),
        };
        DataFiles.DeleteScratch(RealFileSystem.Instance, Store);
        long revision;
        using (FileStream file = File.OpenRead(Snapshot))
        {
            revision = BackupFile.Open(file, checkHash: request is { Source: RecoverySource.Snapshot, SkipsHashCheck: false }).ReadRevision();
        }

        // A random token: two recoveries never have one cluster id.
        ServerOptions alone = options with
        {
            DataDirectory = Directory,
            WalDirectory = null,
            InitialCluster = [(options.Name, options.AdvertisePeerUrls[0])],
            InitialClusterToken = Guid.NewGuid().ToString(),
        };
        long byClock = PendingSkip.RevisionAt(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()) - revision;
        long start = SnapshotRestore.Run(Snapshot, checkHash: false, alone, Math.Max(generations.BumpFrom(revision), byClock));
        return string.Join('\n', _warnings.Concat(RestoredAlarms.WarningsFor(Snapshot)).Select(static warning => $"warning: {warning}").Prepend(
            $"recovered revision {revision} from {source}. Generation {generations.Wanted} starts at revision {start}, with all before it compacted"));
    }

    private string Receive(Stream input)
    {
        using FileStream file = File.Create(Snapshot);
        input.CopyTo(file);
        return file.Length > 0 ? "the snapshot" : throw new InvalidDataException("the snapshot is empty. `kubectl exec` passes its input only with -i");
    }

    private string ReadArchive(RecoveryRequest request)
    {
        string location = request.Location ?? options.Archive ?? throw new IOException("this process has no --veche-archive. Name an archive with --from");
        using ArchiveReader archive = ArchiveReader.Open(location, request.ClusterId, request.KeyFiles.Append(options.ArchiveKeyFile).OfType<string>());
        using KeyValueStore store = KeyValueStore.Open(new StoreOptions { DataDirectory = Store });
        RestoredPoint point = archive.Restore(store, new ArchiveTarget(request.Revision, request.TimeMs) { Timeline = request.Timeline });
        _warnings.AddRange(point.Warnings);
        Save(store);
        return $"the archive, as of {ArchiveReader.Text(point.Time.ToUnixTimeMilliseconds())}, with {point.Keys} keys";
    }

    /// <param name="copy">The name of a kept copy; empty for the process's own data.</param>
    private string ReadStopped(string copy)
    {
        string directory = Path.Combine(options.DataDirectory, copy);
        using KeyValueStore store = new StoppedStore(StoreVolume.Real).OpenIntact(DataDirectory.Of(options), copy, Store);
        Save(store);
        return $"{directory}, with {store.Keys} keys";
    }

    private void Save(KeyValueStore store)
    {
        using StoreBackup backup = store.OpenBackup(EtcdVersion.Server);
        using FileStream file = File.Create(Snapshot);
        backup.WriteTo(file);
    }
}
