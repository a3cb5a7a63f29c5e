using System.Globalization;
using Veche.Log;
using Veche.Server.Options;
using Veche.Store;

namespace Veche.Server.Start;

/// <summary>A member's data directory: what is in it, and what to do when it cannot be used.</summary>
internal static class DataDirectory
{
    private const string ProbeName = ".veche-write-test";

    /// <summary>What in it belongs to one member id. Rollback files and the audit trail outlive that.</summary>
    public static readonly string[] MemberNames =
        [LogIn(string.Empty), StoreIn(string.Empty), DamagedStoreIn(string.Empty), IdentityIn(string.Empty), Upkeep.CompactionNotes.FileName];

    public static string LogIn(string directory) => Path.Combine(directory, "log");

    public static string StoreIn(string directory) => Path.Combine(directory, "store");

    /// <summary>A state that went with a damaged log.</summary>
    public static string DamagedStoreIn(string directory) => Path.Combine(directory, "damaged-store");

    /// <summary>Writes that a failover rolled back.</summary>
    public static string RollbacksIn(string directory) => Path.Combine(directory, "rollback");

    /// <summary>The file that says who the member is.</summary>
    public static string IdentityIn(string directory) => Path.Combine(directory, "identity.json");

    /// <summary>
    /// Where a member's log is: where it was asked to be (<c>--wal-dir</c>), unless it began in the data directory. Restored members and those that were
    /// taken over from etcd do.
    /// </summary>
    public static string LogOf(ServerOptions options)
    {
        string usual = LogIn(options.DataDirectory);
        return options.WalDirectory is { } other && !Directory.Exists(usual) ? other : usual;
    }

    /// <summary>What is to be free on the volume of the data when the log is elsewhere, where the host looks by itself; 0 otherwise.</summary>
    public static long MinFreeBytesApart(ServerOptions options) =>
        options.Memory || LogOf(options) == LogIn(options.DataDirectory) ? 0 : VolumeLimits.Of(options.DataDirectory).MinFreeBytes;

    /// <summary>A directory for logs may have been there before, with other files in it. The usual one may be a new volume's mount point.</summary>
    public static bool HasLog(ServerOptions options) =>
        (LogIn(options.DataDirectory) is var usual && Directory.Exists(usual)
            && Directory.EnumerateFileSystemEntries(usual).Any(static entry => Path.GetFileName(entry) != "lost+found"))
        || (options.WalDirectory is { } other && Directory.Exists(other) && Directory.EnumerateFiles(other, "wal-*").Any());

    /// <summary>Makes the directory when there is none, and looks whether the member may write there.</summary>
    /// <exception cref="ServerStartException">It may not; the message says what to do.</exception>
    public static void Prepare(ServerOptions options)
    {
        Prepare(options.DataDirectory);
        string log = LogOf(options);
        if (log != LogIn(options.DataDirectory))
        {
            Prepare(log);
        }
    }

    /// <summary>The same for one directory.</summary>
    /// <exception cref="ServerStartException">The member may not write there.</exception>
    public static void Prepare(string directory)
    {
        string path = Path.GetFullPath(directory);
        for (string? part = path; part is not null; part = Path.GetDirectoryName(part))
        {
            if (File.Exists(part))
            {
                throw new ServerStartException(part == path
                    ? $"{directory} is a file: name a directory, or move the file away"
                    : $"{directory} cannot be made, because {part} is a file: name another directory, or move the file away");
            }
        }

        try
        {
            PrivateDirectory.Create(path);
            foreach (string part in new[] { path, LogIn(path), StoreIn(path) }.Where(Directory.Exists))
            {
                TryWriting(part, bytes: 1);
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new ServerStartException(Explain(exception, directory), exception);
        }
    }

    /// <summary>Writes so much into a file, and deletes it again.</summary>
    /// <exception cref="IOException">There is no room for it, or it cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">It may not be written.</exception>
    public static void TryWriting(string directory, int bytes)
    {
        string probe = Path.Combine(directory, ProbeName);
        try
        {
            using var file = new FileStream(probe, FileMode.Create, FileAccess.Write, FileShare.None, bufferSize: 0);
            file.Write(new byte[bytes]);
            if (bytes > 1)
            {
                DiskSync.SyncFile(file);
            }
        }
        finally
        {
            File.Delete(probe);
        }
    }

    /// <summary>Why a start has failed, with what to do when it is the directory.</summary>
    public static string Explain(Exception exception, string directory) => CauseOf(exception) switch
    {
        Cause.Full =>
            string.Create(
                CultureInfo.InvariantCulture,
                $"there is not enough space for a member in {directory} ({FreeMib(directory)}): free some space or raise the quota, or choose another --data-dir"),
        Cause.ReadOnly => $"{directory} is on a file system that is mounted read-only: mount it for writing, or choose another --data-dir",
        Cause.Denied when !OperatingSystem.IsWindows() => $"user {Environment.UserName} may not write {directory}: "
            + $"give it to that user (chown -R {Environment.UserName} {directory}), or choose another --data-dir",
        _ => exception.Message,
    };

    /// <summary>By the system's errors, and by the words of the engine, which has no numbers.</summary>
    private static Cause CauseOf(Exception? exception)
    {
        for (; exception is not null; exception = exception.InnerException)
        {
            if (exception is LogFullException
                || Volume.IsFull(exception)
                || Says(exception, "No space left on device")
                || Says(exception, " quota exceeded"))
            {
                return Cause.Full;
            }

            if ((exception is IOException && exception.HResult == 30) || Says(exception, "Read-only file system"))
            {
                return Cause.ReadOnly;
            }

            if (exception is UnauthorizedAccessException || Says(exception, "Permission denied"))
            {
                return Cause.Denied;
            }
        }

        return Cause.Another;
    }

    private static bool Says(Exception exception, string text) => exception.Message.Contains(text, StringComparison.Ordinal);

    private static string FreeMib(string directory)
    {
        try
        {
            return string.Create(CultureInfo.InvariantCulture, $"{Volume.FreeBytes(directory) >> 20} MiB are free");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return "the free space is unknown";
        }
    }

    private enum Cause
    {
        Another,
        Full,
        ReadOnly,
        Denied,
    }
}
