using System.Text.Json;
using Veche.Replica.Storage;
using Veche.Server.Options;
using Veche.Server.Snapshots;
using Veche.Store.Backups;
using Veche.Store.Directories;

namespace Veche.Server.Start;

/// <summary>
/// Starts from a data directory of etcd where its database has everything that its log has: one that <c>etcdutl snapshot restore</c> or <c>etcdctl snapshot
/// restore</c> has made, or that of a cluster of one that was stopped in order. Ids, names and addresses are those that etcd would go on with. Its own files
/// are then put aside.
/// </summary>
internal sealed class EtcdTakeover(ServerOptions options, ServerLog log) : IEtcdData
{
    private readonly DataFiles _data = DataDirectory.Of(options);

    public bool Exists => HasSnapFolder(_data.MemberFolder) && (File.Exists(Database) || !File.Exists(_data.Guard));

    public bool WasTakenOver => File.Exists(Database) && (Directory.Exists(_data.TakeoverMark) || TakeoverRecord.Covers(_data.Root, Database));

    private string Database => _data.EtcdDatabase;

    public void CheckBesideOwnData() => new EtcdLeftovers(options, _data.MemberFolder, Database).Check();

    public void PutAside()
    {
        if (File.Exists(Database))
        {
            _data.PutEtcdFilesAside(EtcdLog.FilesIn(LogFolder(options, _data.MemberFolder)));
        }
    }

    /// <exception cref="IOException">The path is <c>snap/db</c> of a member that Veche has taken over, or of a copy of its folder.</exception>
    public static void RefuseAsBackup(string path)
    {
        if (Path.GetFileName(path) == "db" && Directory.Exists(Path.Combine(Path.GetDirectoryName(Path.GetFullPath(path))!, DataFiles.TakeoverMarkName)))
        {
            throw new IOException($"{path} is no backup: Veche has taken that member over, and etcd's database lacks all later writes. "
                + "Use a file of `veche snapshot save`, or make one of the whole data directory with `veche snapshot salvage`");
        }
    }

    /// <exception cref="ServerStartException">It cannot be taken over; the message says how its data comes over.</exception>
    public void TakeOver()
    {
        (ClusterIdentity identity, bool mayReuseRevisions) = Identify(options, _data.MemberFolder, Database);
        long? bump = mayReuseRevisions && !options.NoBumpRevision ? null : 0;
        DataDirectory.Prepare(_data.Root);
        long revision = _data.TakeOver(
            unfinished => SnapshotRestore.Fill(unfinished, Database, checkHash: false, bump, identity), () => TakeoverRecord.Write(_data.Root, Database));
        log.TookOverEtcd(revision, _data.MemberFolder);
        foreach (string warning in RestoredAlarms.WarningsFor(Database))
        {
            log.TookOverAlarm(warning);
        }
    }

    public static EtcdLog ReadLog(ServerOptions options, string etcd) => EtcdLog.Read(LogFolder(options, etcd));

    public static IReadOnlyList<ClusterIdentity.Founder> MembersOf(EtcdLog log, BackupFile backup) =>
        log.HasRun ? [.. backup.ReadMembers().Select(EtcdLog.FounderOf)] : log.Founders;

    private static string LogFolder(ServerOptions options, string etcd) =>
        EtcdLog.FilesIn(Path.Combine(etcd, "wal")).Length > 0 ? Path.Combine(etcd, "wal") : options.WalDirectory ?? etcd;

    /// <summary>A restore as root leaves folders that the member may not look into. They must not pass for empty.</summary>
    private static bool HasSnapFolder(string etcd)
    {
        try
        {
            if (!Directory.Exists(etcd) || Directory.GetDirectories(etcd, "snap") is not [string snap])
            {
                return false;
            }

            _ = Directory.GetFiles(snap);
            return true;
        }
        catch (UnauthorizedAccessException exception)
        {
            throw new ServerStartException(
                $"user {Environment.UserName} may not read {etcd}, which holds the data or a restore: chown -R {Environment.UserName} {etcd}",
                exception);
        }
    }

    private static (ClusterIdentity Identity, bool MayReuseRevisions) Identify(ServerOptions options, string etcd, string database)
    {
        try
        {
            EtcdLog log = ReadLog(options, etcd);
            using FileStream file = File.OpenRead(database);
            var backup = BackupFile.Open(file, checkHash: false);
            IReadOnlyList<ClusterIdentity.Founder> members = MembersOf(log, backup);
            if (log.HasRun && backup.ReadAlarms().Exists(RestoredAlarms.IsFence))
            {
                // Unlike a restore, this may be an accident, and its old clients would write beside the cluster that took over.
                throw Refused(options, database, "a cutover has fenced it, and the Veche cluster that took over has the later writes", null);
            }

            string? obstacle =
                options.Witness ? "a witness holds no data"
                : members.All(member => member.Id != log.Self) ? "it does not identify this member"
                : log.HasRun && members.Count > 1 ? $"it is from a cluster of {members.Count} members, and each may be at a different log index"
                : log.HasRun && backup.ReadAppliedIndex() != log.LastIndex
                    ? "its log has entries that the database lacks, because etcd was not shut down cleanly: start etcd once more and stop it"
                : null;
            return obstacle is null
                ? (new ClusterIdentity(log.ClusterId, log.Self, members), !log.HasRun && !backup.IsBumpedByEtcd())
                : throw Refused(options, database, obstacle, null);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException or JsonException)
        {
            throw Refused(options, database, exception.Message.TrimEnd('.'), exception);
        }
    }

    private static ServerStartException Refused(ServerOptions options, string database, string obstacle, Exception? inner) => new(
        $"{options.DataDirectory} holds etcd data that cannot be migrated in place: {obstacle}. Save a snapshot while etcd runs (etcdctl snapshot save FILE) and restore it into a new directory for every member (veche restore FILE --data-dir DIRECTORY ...); if etcd can no longer run, do the same with {database} and --skip-hash-check, which loses the writes that only its log has.",
        inner);
}
