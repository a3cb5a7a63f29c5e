using Veche.Log;
using Veche.Raft;

// The build bans moves and deletions outside this type.
#pragma warning disable RS0030

namespace Veche.Replica.Storage;

/// <summary>
/// Owns the names in a data directory, and every move and deletion there. Only the log and RocksDB manage the files inside their own folders.
/// Each operation may be repeated after a crash.
/// </summary>
/// <param name="files">Where it is.</param>
/// <param name="root">The directory.</param>
/// <param name="walDirectory">A server's <c>--wal-dir</c>.</param>
internal sealed partial class DataFiles(IFileSystem files, string root, string? walDirectory = null)
{
    private const string LogName = "log";
    private const string StoreName = "store";
    private const string IdentityName = "identity.json";
    private const string CompactionNotesName = "auto-compaction";
    private const string AutopilotName = "autopilot";
    private const string GenerationName = "generation";
    private const string TakeoverRecordName = "taken-from-etcd.json";
    private const string DamagedStoreName = "damaged-store";

    /// <summary>Ends the name of a temporary file or directory that has no name of its own here.</summary>
    public const string ScratchSuffix = ".scratch";

    private const string RestoringSuffix = ".restoring";
    private const string ReplayingSuffix = ".replaying";
    private const string RecoveryScratchName = "recovery.part";
    private const string SourceArchiveName = "source-archive";
    private const string WriteProbeName = ".veche-write-test";

    private static readonly string[] ScratchEndings = [ScratchSuffix, RestoringSuffix, ReplayingSuffix, RecoveryScratchName, SourceArchiveName, WriteProbeName];

    public IFileSystem Files => files;

    public string Root => root;

    public string? WalDirectory => walDirectory;

    /// <summary>The log's files are in the directory itself, and whatever else is there may be the application's.</summary>
    public bool IsEmbedded { get; init; }

    /// <summary>A log in the data directory comes first, until <see cref="MoveLogToWalDirectory"/> has moved it.</summary>
    public string Log => walDirectory is not null && (!files.DirectoryExists(UsualLog) || (!HasSegments(UsualLog) && HasSegments(walDirectory)))
        ? walDirectory
        : UsualLog;

    public string UsualLog => IsEmbedded ? root : Find(LogName);

    public string Store => Find(StoreName);

    public string TermRevisions => Path.Combine(Store, "term-revisions");

    /// <summary>With the store, so that it goes wherever that goes.</summary>
    public string PendingSkip => Path.Combine(Store, "skip-revisions");

    public string Identity => Find(IdentityName);

    public string CompactionNotes => Find(CompactionNotesName);

    /// <summary>Writes that a failover rolled back.</summary>
    public string Rollbacks => In("rollback");

    /// <summary>Certificates that the member has made for itself.</summary>
    public string Fixtures => In("fixtures");

    public string Autopilot => Find(AutopilotName);

    public string LeaveRequest => In("autopilot-leave");

    public string Generation => Find(GenerationName);

    public string TakeoverRecord => Find(TakeoverRecordName);

    /// <summary>Holds only what a recovery derives from its source.</summary>
    public string RecoveryScratch => In(RecoveryScratchName);

    /// <summary>Holds only what a restore derives from an archive.</summary>
    public string ReplayScratch => ScratchOfRestore(ReplayingSuffix);

    /// <summary>Holds only what a standby derives from an archive.</summary>
    public string SourceArchive => In(SourceArchiveName);

    public string WriteProbe => In(WriteProbeName);

    /// <summary>What belongs to one member id, beside the files of a log. Rollback files and the audit trail outlive that.</summary>
    public string[] MemberPaths => IsEmbedded ? [] : [CompactionNotes, Find(DamagedStoreName), Identity, UsualLog, Store];

    /// <summary>A directory for logs may have been there before, with other files in it. The usual one may be a new volume's mount point.</summary>
    public bool HasLog => IsEmbedded
        ? ListIfExists(root).Any(static path => Recovery.RestoredFounders.IsOfAMember(NameOf(path)))
        : ListIfExists(UsualLog).Any(static path => NameOf(path) != "lost+found") || (walDirectory is not null && HasSegments(walDirectory));

    public bool HasData => files.FileExists(Identity) || HasLog;

    /// <summary>Then etcd's files beside it are not taken over.</summary>
    public bool HasOwnMember => files.FileExists(Identity) || files.DirectoryExists(UsualLog);

    public static DataFiles OfServer(string root, string? walDirectory = null) => new(RealFileSystem.Instance, root, walDirectory);

    public static DataFiles OfEmbedded(string root) => new(RealFileSystem.Instance, root) { IsEmbedded = true };

    public static bool IsLogFile(string name) => LogFiles.Includes(name);

    /// <summary>Whether a member runs on a log's directory.</summary>
    public static bool IsInUse(IFileSystem files, string log)
    {
        try
        {
            return files.DirectoryExists(log) && files.UseDisk(log, static _ => false);
        }
        catch (IOException exception)
        {
            // A read-only copy cannot be locked either, and no member runs on it.
            return exception is DirectoryInUseException;
        }
    }

    /// <summary>Deletes what its name shows to be temporary, and refuses anything else.</summary>
    public static void DeleteScratch(IFileSystem files, string path) =>
        files.Delete(IsScratch(path) ? path : throw new InvariantBrokenException($"{path} is not temporary, and must not be deleted."), recursive: true);

    /// <summary>Gives some work an empty directory, and deletes it afterwards. What an interrupted run has left there goes first.</summary>
    public static T WithScratch<T>(IFileSystem files, string path, Func<T> work)
    {
        DeleteScratch(files, path);
        files.CreateDirectory(path);
        try
        {
            return work();
        }
        finally
        {
            DeleteScratch(files, path);
        }
    }

    public void DeleteLeaveRequest() => files.Delete(LeaveRequest, recursive: false);

    public void DeletePendingSkip() => DeleteIfExists(PendingSkip);

    public void DeleteMarkerRecord() => DeleteDurably(files, MarkerRecord);

    public void DeleteAutopilotState() => DeleteDurably(files, Autopilot);

    private static bool IsScratch(string path) => Array.Exists(ScratchEndings, ending => path.EndsWith(ending, StringComparison.Ordinal));

    private static string NameOf(string path) => Path.GetFileName(path);

    private static void DeleteDurably(IFileSystem files, string path)
    {
        files.Delete(path, recursive: true);
        files.SyncDirectory(Path.GetDirectoryName(path)!);
    }

    private string In(string name) => Path.Combine(root, name);

    private IReadOnlyList<string> ListIfExists(string directory, string prefix = "") => files.DirectoryExists(directory) ? files.List(directory, prefix) : [];

    private bool HasSegments(string directory) => ListIfExists(directory, LogFiles.Segment).Any(files.FileExists);
}
