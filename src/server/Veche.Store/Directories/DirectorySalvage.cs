using System.Security.Cryptography;
using Veche.Raft;
using Veche.Replica.Forks;
using Veche.Replica.Storage;
using Veche.Store.Backups;

namespace Veche.Store.Directories;

/// <summary>Writes a snapshot file from the data directories of stopped members that are all damaged.</summary>
/// <param name="volume">Where they are.</param>
/// <param name="runId">Random, for the name of its scratch directory.</param>
internal sealed class DirectorySalvage(StoreVolume volume, string runId)
{
    /// <summary>The directory whose history to keep where there are two. Default null: such a salvage is refused.</summary>
    public string? Chosen { get; init; }

    /// <exception cref="IOException">A directory is not a member's, they are of different clusters, or the file exists or cannot be written.</exception>
    public SalvageReport Run(IReadOnlyList<string> directories, IReadOnlyList<string> walDirectories, string path, Action<long> progress)
    {
        IFileSystem files = volume.Files;
        DataFiles In(string directory) => new(files, directory);
        bool IsInUse(string log) => DataFiles.IsInUse(files, log);
        if (directories.FirstOrDefault(directory => !files.FileExists(In(directory).Identity)) is { } other)
        {
            throw new IOException($"{other} is not the data directory of a member: it has no identity.json");
        }

        if (directories.DistinctBy(directory => StoredIdentity.Read(In(directory))!.Cluster).Count() > 1)
        {
            throw new IOException("these directories are of different clusters");
        }

        if ((directories.FirstOrDefault(directory => IsInUse(In(directory).Log)) ?? walDirectories.FirstOrDefault(IsInUse))
            is { } running)
        {
            throw new IOException($"a member runs on {running}, and its latest writes are not in its store yet. Stop it first");
        }

        if (Chosen is not null && !directories.Contains(Chosen))
        {
            throw new IOException($"--history must be one of the directories: {string.Join(", ", directories)}");
        }

        // A log names only its member, so both would get the same one, and the other's history would go unseen.
        if (walDirectories.Count > 1 && directories.Where(directory => !files.DirectoryExists(In(directory).Log))
            .GroupBy(directory => StoredIdentity.Read(In(directory))!.Member).FirstOrDefault(static same => same.Count() > 1) is { } twins)
        {
            throw new IOException($"{string.Join(" and ", twins)} are copies of one member, and nothing shows which --wal-dir belongs to which. "
                + "Copy each one's log into a folder named log inside it");
        }

        if (files.Exists(path))
        {
            throw new IOException($"{path} exists, and may be a better snapshot than this one. Name a new file");
        }

        SalvageReport? report = null;
        string scratch = $"{path}.{runId}{DataFiles.ScratchSuffix}";
        files.Write(path, file =>
        {
            using var opened = new SalvagedLogs(files, directories, walDirectories);
            List<string> stores = [.. directories.SelectMany(directory => In(directory).Engines)];
            List<string> leftOut = [.. KeepOneHistory(directories, opened, stores)];
            report = DataFiles.WithScratch(files, scratch, () => StoreSalvage.Run(stores, opened.Logs, scratch, backup => backup.WriteTo(file), progress, volume));
            leftOut.ForEach(report.Problems.Add);
            file.Position = 0;
            file.Write(SHA256.HashData(file));
        });
        return report!;
    }

    private IReadOnlyList<string> KeepOneHistory(IReadOnlyList<string> directories, SalvagedLogs opened, List<string> stores)
    {
        var choice = new SalvageChoice(Chosen);
        foreach (string directory in directories)
        {
            var data = new DataFiles(volume.Files, directory);
            TermRevisions revisions = new TermRevisions().Read(data);
            (Lineage lineage, MemberLog? intact) = opened.Histories.GetValueOrDefault(directory, (Lineage.Empty, null));
            if (intact is not null)
            {
                choice.Add(directory, new History(lineage, intact.Log.Last.Index), revisions, () =>
                {
                    opened.Logs.Intact.Remove(intact);
                    intact.Log.Dispose();
                });
            }

            foreach (string store in data.Engines)
            {
                LogPosition applied = AppliedOf(store);
                choice.Add(directory, new History(lineage.EndingAt(applied), applied.Index), revisions, () => stores.Remove(store));
            }
        }

        return choice.Run();
    }

    /// <summary>Zero when it cannot be read, which the salvage itself reports.</summary>
    private LogPosition AppliedOf(string store)
    {
        try
        {
            using var opened = new DamagedStore(store, volume);
            return opened.Meta?.Applied ?? LogPosition.Zero;
        }
        catch (IOException)
        {
            return LogPosition.Zero;
        }
    }
}
