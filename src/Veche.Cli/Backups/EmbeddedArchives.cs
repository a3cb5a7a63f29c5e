using Veche.Archive;
using Veche.Hosting;
using Veche.Hosting.Archiving;
using Veche.Log;
using Veche.Pages;
using Veche.Raft;
using Veche.Replica;
using Veche.Server.Archiving;
using Veche.Server.Options;
using Veche.Store.Images;

namespace Veche.Cli.Backups;

/// <summary>What an archive holds.</summary>
internal enum ArchiveContent
{
    Store,
    Database,

    /// <summary>An application's own state machine, whose commands only that application can apply.</summary>
    StateMachine,
}

/// <summary>The scratch states into which the command restores the archives of embedded clusters.</summary>
internal static class EmbeddedArchives
{
    /// <summary>An archive without a readable base counts as a store's. Its verification then names the damage.</summary>
    public static ArchiveContent ContentOf(ArchiveReader archive) => archive.Holds(ImageFormat.Magic) != false ? ArchiveContent.Store
        : archive.Holds(StateCodec.Magic) == true ? ArchiveContent.Database
        : ArchiveContent.StateMachine;

    /// <param name="content">Of the archive.</param>
    /// <param name="workDirectory">Null keeps the state in memory.</param>
    public static IVerifiedState CreateState(ArchiveContent content, string? workDirectory)
    {
        if (content != ArchiveContent.Database)
        {
            return content == ArchiveContent.Store ? new VerifiedStore(workDirectory) : new UnappliedState();
        }

        if (workDirectory is null)
        {
            return new VerifiedMachine(new PageStore(new MemoryDisk()));
        }

        string directory = Path.Combine(workDirectory, Guid.NewGuid().ToString("N"));
        var disk = new RealDisk(directory);
        return new VerifiedMachine(new PageStore(disk), () =>
        {
            disk.Dispose();
            Directory.Delete(directory, recursive: true);
        });
    }

    /// <summary>Writes a point of a database's archive as an ordinary SQLite file, as a backup, or as both. No existing file is replaced.</summary>
    public static RestoredPoint RestoreDatabase(ArchiveReader archive, ArchiveTarget target, string? sqlite, string? backup, TextWriter notes)
    {
        string[] paths = [.. new[] { sqlite, backup }.OfType<string>().Select(Path.GetFullPath)];

        // SQLite would apply the journal of an earlier file of that name to the new one.
        if (paths.SelectMany(static path => new[] { path, path + "-wal", path + "-journal" }).FirstOrDefault(Path.Exists) is { } existing)
        {
            throw new OptionException($"{existing} exists already. Choose another name, or move it away");
        }

        if (paths.Distinct().Count() < paths.Length || !paths.All(static path => Directory.Exists(Path.GetDirectoryName(path))))
        {
            throw new OptionException("--sqlite and --backup each take the name of a new file in a directory that exists");
        }

        // Beside the result: TMPDIR is often too small for a database.
        using var work = WorkDirectory.Beside(paths[0], notes);
        using var disk = new RealDisk(work.Path);
        using var store = new PageStore(disk);
        RestoredPoint point = archive.Restore(new ReplayedMachine(store), target);
        Write(sqlite, file =>
        {
            using var view = new FileView(store, store.Pin());
            view.CopyTo(file.Write);
        });
        Write(backup, file => ReplicaArchive.WriteBackupAsync(store, archive.ClusterId, file, CancellationToken.None).GetAwaiter().GetResult());
        return point;
    }

    private static void Write(string? path, Action<Stream> write)
    {
        if (path is not null)
        {
            using var file = new AtomicFile(Path.GetFullPath(path), $"{path}.{Guid.NewGuid():N}.part", ownerOnly: true);
            write(file.Stream);
            file.Commit();
        }
    }

    /// <summary>Reads every object and follows the entries, without applying them.</summary>
    private sealed class UnappliedState : IVerifiedState, IReplayedState
    {
        public IReplayedState State => this;

        public LogPosition Applied { get; private set; }

        public void Restore(Stream image, LogPosition applied)
        {
            image.CopyTo(Stream.Null);
            Applied = applied;
        }

        public void Apply(ApplyBatch batch) => Applied = batch.Last;

        public bool DiffersFrom(IVerifiedState other) => false;

        public int SameBetween(long first, long last) => 0;

        public IEnumerable<string> Findings() => [];

        public void Tidy()
        {
            // It holds no data.
        }

        public void Dispose()
        {
            // It holds no data.
        }
    }
}
