using System.Text.Json;
using Veche.Replica.Storage;
using Veche.Server.Membership;
using Veche.Server.Options;
using Veche.Server.Snapshots;
using Veche.Store;
using Veche.Store.Backups;

namespace Veche.Server.Start;

/// <summary>
/// etcd's database beside Veche's own data, as when a restore is copied over <c>member/</c>. Unless it is the one that was taken over, the
/// directory holds two states, and the operator has to choose.
/// </summary>
internal sealed class EtcdLeftovers(ServerOptions options, string etcd, string database)
{
    private readonly string _directory = options.DataDirectory;

    /// <exception cref="ServerStartException">There are two states.</exception>
    public void Check()
    {
        if (!File.Exists(database) || TakeoverRecord.Covers(_directory, database))
        {
            return;
        }

        if (WasTakenWithoutRecord())
        {
            TakeoverRecord.Write(_directory, database);
            return;
        }

        DataFiles data = DataDirectory.Of(options);
        bool sharesLogFolder = Path.GetRelativePath(data.EtcdLog, data.Log) == ".";
        string[] ofEtcd = sharesLogFolder ? [data.EtcdSnapshots] : [data.EtcdSnapshots, data.EtcdLog];
        throw new ServerStartException(
            $"{_directory} holds two states: Veche's own ({Describe(OwnState)}), and one of etcd in {etcd} that it has not taken over "
            + $"({Describe(EtcdState)}). Nothing was changed. To keep Veche's: {MoveAdvice.Aside(data, "member-unused", ofEtcd)}. "
            + "To start from etcd's instead, as after a restore, at every member: "
            + MoveAdvice.Aside(data, "before-restore", [.. data.MemberPaths, .. MoveAdvice.LogFilesApart(data)]));
    }

    /// <summary>A tool such as <c>etcdutl defrag</c> has found no database in the guard's folder, and has created one without a bucket.</summary>
    public static bool HasBlankDatabase(DataFiles data)
    {
        if (!File.Exists(data.Guard) || !File.Exists(data.EtcdDatabase))
        {
            return false;
        }

        try
        {
            using FileStream file = File.OpenRead(data.EtcdDatabase);
            return BackupFile.Open(file, checkHash: false).Database.Buckets.Count == 0;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            // The start goes on to say what is wrong with it.
            return false;
        }
    }

    private static string Describe(Func<string> state)
    {
        try
        {
            return state();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException or JsonException)
        {
            return $"unreadable: {exception.Message}";
        }
    }

    /// <summary>A version without records wrote its identity after it had read the database, and kept etcd's cluster id.</summary>
    private bool WasTakenWithoutRecord()
    {
        if (File.Exists(TakeoverRecord.PathIn(_directory)) || MemberIdentityFile.Read(_directory) is not { } identity)
        {
            return false;
        }

        if (MemberIdentityFile.RecordsTakeovers(_directory))
        {
            return false;
        }

        string wal = Path.Combine(etcd, "wal");
        return File.GetLastWriteTimeUtc(database) <= File.GetLastWriteTimeUtc(DataDirectory.IdentityIn(_directory))
            && (EtcdLog.FilesIn(wal).Length == 0 || EtcdLog.Read(wal).ClusterId == identity.ClusterId);
    }

    private string OwnState()
    {
        using var store = KeyValueStore.Open(StoreHome.ToRead(DataDirectory.StoreIn(_directory)) ?? throw new IOException("it has no store"));
        DateTime written = Directory.EnumerateFiles(DataDirectory.LogOf(options)).Select(File.GetLastWriteTimeUtc).DefaultIfEmpty().Max();
        return $"members {string.Join(' ', store.Members.Select(static member => member.Name))}, revision {store.CurrentRevision} or later, written {written:u}";
    }

    private string EtcdState()
    {
        using FileStream file = File.OpenRead(database);
        var backup = BackupFile.Open(file, checkHash: false);
        IEnumerable<string> names = EtcdTakeover.MembersOf(EtcdTakeover.ReadLog(options, etcd), backup).Select(static member => member.Name);
        return $"members {string.Join(' ', names)}, revision {backup.Summarize().Revision}, written {File.GetLastWriteTimeUtc(database):u}";
    }
}
