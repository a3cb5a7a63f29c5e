using System.Security.Cryptography;
using Veche.Log;
using Veche.Server.Membership;
using Veche.Server.Start;
using Veche.Store;
using Veche.Store.Backups;

namespace Veche.Server.Snapshots;

/// <summary>Writes a snapshot file from the data directories of stopped members that are all damaged.</summary>
internal static class SnapshotSalvage
{
    /// <exception cref="IOException">A directory is not a member's, they are of different clusters, or the file exists or cannot be written.</exception>
    public static SalvageReport Run(IReadOnlyList<string> directories, IReadOnlyList<string> walDirectories, string path, Action<long> progress)
    {
        if (directories.FirstOrDefault(static directory => !File.Exists(DataDirectory.IdentityIn(directory))) is { } other)
        {
            throw new IOException($"{other} is not the data directory of a member: it has no identity.json");
        }

        if (directories.DistinctBy(static directory => MemberIdentityFile.Read(directory)!.ClusterId).Count() > 1)
        {
            throw new IOException("these directories are of different clusters");
        }

        if ((directories.FirstOrDefault(static directory => IsInUse(DataDirectory.LogIn(directory))) ?? walDirectories.FirstOrDefault(IsInUse))
            is { } running)
        {
            throw new IOException($"a member runs on {running}, and its latest writes are not in its store yet. Stop it first");
        }

        if (Path.Exists(path))
        {
            throw new IOException($"{path} exists, and may be a better snapshot than this one. Name a new file");
        }

        string scratch = $"{path}.{Path.GetRandomFileName()}";
        using var file = new AtomicFile(path, path + ".part", ownerOnly: true);
        PrivateDirectory.Create(scratch);
        try
        {
            using var opened = new SalvagedLogs(directories, walDirectories);
            SalvageReport report = StoreSalvage.Run(directories.SelectMany(StoresIn), opened.Logs, scratch, backup => backup.WriteTo(file.Stream), progress);
            file.Stream.Position = 0;
            file.Stream.Write(SHA256.HashData(file.Stream));
            file.Commit();
            return report;
        }
        finally
        {
            Directory.Delete(scratch, recursive: true);
        }
    }

    public static bool IsInUse(string directory)
    {
        try
        {
            using RealDisk? log = Directory.Exists(directory) ? new RealDisk(directory) : null;
            return false;
        }
        catch (IOException exception)
        {
            // A read-only copy cannot be locked either, and no member runs on it.
            return exception is DirectoryInUseException;
        }
    }

    /// <summary>The one in use, and those that were put aside as damaged.</summary>
    private static IEnumerable<string> StoresIn(string directory) => Directory.GetDirectories(directory, DataDirectory.DamagedStoreIn(string.Empty) + "*")
        .Append(DataDirectory.StoreIn(directory))
        .Where(Directory.Exists)
        .SelectMany(static home => Directory.GetDirectories(home, "*store-*"))
        .Order(StringComparer.Ordinal);
}
