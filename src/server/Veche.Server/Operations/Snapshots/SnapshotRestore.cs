using System.Security.Cryptography;
using Veche.Replica.Storage;
using Veche.Server.Membership;
using Veche.Server.Options;
using Veche.Server.Start;
using Veche.Store.Backups;
using Veche.Store.Directories;

namespace Veche.Server.Snapshots;

/// <summary>Makes the data directory of one member of a new cluster out of a snapshot, Veche's or etcd's.</summary>
internal static class SnapshotRestore
{
    /// <summary>Restores. At its first start, the cluster jumps over the revisions that clients may have seen, and compacts all before.</summary>
    /// <param name="snapshot">The file.</param>
    /// <param name="checkHash">See <see cref="BackupFile.Open"/>.</param>
    /// <param name="options">Whose directory it will be: name, cluster, token, directory.</param>
    /// <returns>The revision of the restored state.</returns>
    /// <exception cref="IOException">The snapshot cannot be read, or the directory exists or cannot be written.</exception>
    /// <exception cref="InvalidDataException">The snapshot is damaged, or is none.</exception>
    /// <exception cref="OptionException">The settings make no sense.</exception>
    public static long Run(string snapshot, bool checkHash, ServerOptions options) => Restore(snapshot, checkHash, options, bumpRevision: null);

    /// <summary>
    /// Restores, and goes on some revisions after the snapshot's last one, so that clients never see a revision again that they have
    /// seen with something else in it.
    /// </summary>
    /// <param name="snapshot">The file.</param>
    /// <param name="checkHash">See <see cref="BackupFile.Open"/>.</param>
    /// <param name="options">Whose directory it will be: name, cluster, token, directory.</param>
    /// <param name="bumpRevision">How many; everything up to there counts as compacted. 0 for none.</param>
    /// <returns>The revision of the restored state.</returns>
    /// <exception cref="IOException">The snapshot cannot be read, or the directory exists or cannot be written.</exception>
    /// <exception cref="InvalidDataException">The snapshot is damaged, or is none.</exception>
    /// <exception cref="OptionException">The settings make no sense.</exception>
    public static long Run(string snapshot, bool checkHash, ServerOptions options, long bumpRevision) => Restore(snapshot, checkHash, options, bumpRevision);

    internal static long Restore(string snapshot, bool checkHash, ServerOptions options, long? bumpRevision)
    {
        ClusterIdentity identity = ClusterIdentity.Of(options);
        string directory = CheckDirectory(options);
        EtcdTakeover.RefuseAsBackup(snapshot);
        long revision = DataFiles.OfServer(directory).Restore(unfinished => Fill(unfinished, snapshot, checkHash, bumpRevision, identity));
        DataFiles.OfServer(directory, options.WalDirectory).MoveLogToWalDirectory();
        return revision;
    }

    /// <summary>The whole path of the directory that is to be made.</summary>
    /// <exception cref="IOException">There is something in it, or a log in the directory for the log.</exception>
    internal static string CheckDirectory(ServerOptions options)
    {
        string directory = Path.TrimEndingDirectorySeparator(Path.GetFullPath(options.DataDirectory));
        var data = DataFiles.OfServer(directory, options.WalDirectory);
        return !data.MayRestore ? throw new IOException($"data-dir \"{options.DataDirectory}\" exists; a snapshot is only restored into a new one")
            : data is { WalDirectory: { } taken, HasFreeWalDirectory: false } ? throw new IOException($"wal-dir \"{taken}\" has a log; move its files away")
            : directory;
    }

    /// <summary>Makes everything that a member's directory has in it.</summary>
    internal static long Fill(DataFiles data, string snapshot, bool checkHash, long? bumpRevision, ClusterIdentity identity)
    {
        using FileStream file = File.OpenRead(snapshot);
        uint salt = BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(sizeof(uint)));
        return new StoreRestore(StoreVolume.Real, MemberIdentityFile.ToStored(identity), VolumeLimits.Of(data.Root).LogSegmentBytes, salt)
            .Fill(data, BackupFile.Open(file, checkHash).WithoutFence(), bumpRevision);
    }
}
