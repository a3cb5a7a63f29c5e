using System.Security.Cryptography;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Recovery;
using Veche.Server.Membership;
using Veche.Server.Options;
using Veche.Server.Start;
using Veche.Store;
using Veche.Store.Backups;

namespace Veche.Server.Snapshots;

/// <summary>Makes the data directory of one member of a new cluster out of a snapshot, Veche's or etcd's.</summary>
public static class SnapshotRestore
{
    /// <summary>
    /// The restored state stands for the log's first entry. So a member that joins with an empty directory, or that somebody forgot to restore, lacks
    /// an entry that no log has, and is sent the whole state.
    /// </summary>
    private static readonly LogPosition Restored = new(1, 1);

    /// <summary>Restores.</summary>
    /// <param name="snapshot">The file.</param>
    /// <param name="checkHash">See <see cref="BackupFile.Open"/>.</param>
    /// <param name="options">Whose directory it will be: name, cluster, token, directory.</param>
    /// <returns>The revision of the restored state.</returns>
    /// <exception cref="IOException">The snapshot cannot be read, or the directory exists or cannot be written.</exception>
    /// <exception cref="InvalidDataException">The snapshot is damaged, or is none.</exception>
    /// <exception cref="OptionException">The settings make no sense.</exception>
    public static long Run(string snapshot, bool checkHash, ServerOptions options) => Run(snapshot, checkHash, options, bumpRevision: 0);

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
    public static long Run(string snapshot, bool checkHash, ServerOptions options, long bumpRevision)
    {
        ClusterIdentity identity = ClusterIdentity.Of(options);
        string directory = CheckDirectory(options);

        // It gets its name when it is whole.
        string unfinished = directory + ".restoring";
        if (Directory.Exists(unfinished))
        {
            Directory.Delete(unfinished, recursive: true);
        }

        PrivateDirectory.Create(unfinished);
        try
        {
            long revision = Fill(unfinished, snapshot, checkHash, bumpRevision, identity);
            if (Directory.Exists(directory))
            {
                Directory.Delete(directory);
            }

            DurablePath.Move(unfinished, directory);
            return revision;
        }
        finally
        {
            // A restore beside a running member must not leave half a copy on that member's disk.
            if (Directory.Exists(unfinished))
            {
                Directory.Delete(unfinished, recursive: true);
            }
        }
    }

    /// <summary>The whole path of the directory that is to be made.</summary>
    /// <exception cref="IOException">There is something in it.</exception>
    internal static string CheckDirectory(ServerOptions options)
    {
        string directory = Path.TrimEndingDirectorySeparator(Path.GetFullPath(options.DataDirectory));
        return Directory.Exists(directory) && Directory.EnumerateFileSystemEntries(directory).Any()
            ? throw new IOException($"data-dir \"{options.DataDirectory}\" exists; a snapshot is only restored into a new one")
            : directory;
    }

    /// <summary>Makes everything that a member's directory has in it.</summary>
    internal static long Fill(string directory, string snapshot, bool checkHash, long bumpRevision, ClusterIdentity identity)
    {
        long revision;
        using (FileStream file = File.OpenRead(snapshot))
        {
            revision = KeyValueStore.Import(
                new StoreOptions { DataDirectory = DataDirectory.StoreIn(directory) }, BackupFile.Open(file, checkHash).WithoutFence(), Restored, bumpRevision);
        }

        BeginLog(DataDirectory.LogIn(directory), identity);
        MemberIdentityFile.Write(directory, identity);
        return revision;
    }

    private static void BeginLog(string directory, ClusterIdentity identity)
    {
        using var disk = new RealDisk(directory);
        var options = new LogOptions
        {
            Identity = new LogIdentity(identity.ClusterId, identity.Self),
            SegmentBytes = VolumeLimits.Of(directory).LogSegmentBytes,
            Salt = BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(sizeof(uint))),
            InitialBase = new SnapshotPoint(Restored, Configuration.Of(identity.Members.Select(static member => member.Id))),
        };
        RestoredLog.Begin(disk, options, Restored.Term);
    }
}
