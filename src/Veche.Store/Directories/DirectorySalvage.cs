using System.Security.Cryptography;
using Veche.Replica.Storage;
using Veche.Store.Backups;

namespace Veche.Store.Directories;

/// <summary>Writes a snapshot file from the data directories of stopped members that are all damaged.</summary>
/// <param name="volume">Where they are.</param>
/// <param name="runId">Random, for the name of its scratch directory.</param>
internal sealed class DirectorySalvage(StoreVolume volume, string runId)
{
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

        if (files.Exists(path))
        {
            throw new IOException($"{path} exists, and may be a better snapshot than this one. Name a new file");
        }

        SalvageReport? report = null;
        string scratch = $"{path}.{runId}{DataFiles.ScratchSuffix}";
        files.Write(path, file =>
        {
            using var opened = new SalvagedLogs(files, directories, walDirectories);
            IEnumerable<string> stores = directories.SelectMany(directory => In(directory).Engines);
            report = DataFiles.WithScratch(files, scratch, () => StoreSalvage.Run(stores, opened.Logs, scratch, backup => backup.WriteTo(file), progress, volume));
            file.Position = 0;
            file.Write(SHA256.HashData(file));
        });
        return report!;
    }
}
