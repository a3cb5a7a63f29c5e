using System.Globalization;
using Veche.Hosting;
using Veche.Log;
using Veche.Replica.Start;
using Veche.Replica.Storage;
using Veche.Server.Options;
using Veche.Store;
using Veche.Store.Directories;

namespace Veche.Server.Start;

/// <summary>A server's <see cref="DataFiles"/> on the real file system, and what to do when that cannot be used.</summary>
internal static class DataDirectory
{
    public static DataFiles Of(ServerOptions options) => DataFiles.OfServer(options.DataDirectory, options.WalDirectory);

    public static string LogIn(string directory) => DataFiles.OfServer(directory).Log;

    public static string StoreIn(string directory) => DataFiles.OfServer(directory).Store;

    public static string RollbacksIn(string directory) => DataFiles.OfServer(directory).Rollbacks;

    public static string IdentityIn(string directory) => DataFiles.OfServer(directory).Identity;

    public static IEnumerable<string> CopiesIn(string directory) => DataFiles.OfServer(directory).Copies;

    public static int GenerationIn(string directory) => GenerationFiles.Read(DataFiles.OfServer(directory));

    public static string LogOf(ServerOptions options) => Of(options).Log;

    /// <summary>What is to be free on the volume of the data when the log is elsewhere, where the host looks by itself; 0 otherwise.</summary>
    public static long MinFreeBytesApart(ServerOptions options) =>
        options.Memory || LogOf(options) == LogIn(options.DataDirectory) ? 0 : VolumeLimits.Of(options.DataDirectory).MinFreeBytes;

    public static bool HasLog(ServerOptions options) => Of(options).HasLog;

    /// <summary>Runs <see cref="DirectoryStart"/>.</summary>
    public static void Start(ServerOptions options, ServerLog log, GenerationFiles? generations = null)
    {
        if (EtcdLeftovers.HasBlankDatabase(Of(options)))
        {
            Of(options).DeleteBlankEtcdDatabase();
        }

        var etcd = new EtcdTakeover(options, log);
        DirectoryStart.Run(Of(options), etcd, options.JoinExisting, generations, LayoutCheck.Run(options, etcd.Exists, log));
    }

    /// <summary>Makes the directory when there is none, and looks whether the member may write there.</summary>
    /// <exception cref="ServerStartException">It may not; the message says what to do.</exception>
    public static void Prepare(ServerOptions options)
    {
        Prepare(options.DataDirectory);
        PrivateDirectory.Create(Of(options).Home);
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
        string probe = DataFiles.OfServer(directory).WriteProbe;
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
            DataFiles.DeleteScratch(RealFileSystem.Instance, probe);
        }
    }

    /// <summary>Why a start has failed, with what to do when it is the directory.</summary>
    public static string Explain(Exception exception, ServerOptions options) =>
        options.WalDirectory is { } wal && CauseOf(exception) != Cause.Another && NamedLength(exception, wal) > NamedLength(exception, options.DataDirectory)
            ? Explain(exception, wal)
            : Explain(exception, options.DataDirectory);

    /// <summary>The length of the directory's path if the error names it, or 0. When one path begins with another, the longer one is meant.</summary>
    private static int NamedLength(Exception? exception, string directory)
    {
        string path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));
        return exception is null ? 0 : Says(exception, path) ? path.Length : NamedLength(exception.InnerException, directory);
    }

    private static string Explain(Exception exception, string directory) => CauseOf(exception) switch
    {
        Cause.Full =>
            string.Create(
                CultureInfo.InvariantCulture,
                $"there is not enough space for a member in {directory} ({FreeMib(directory)}): free some space or raise the quota, or choose another directory"),
        Cause.ReadOnly => $"{directory} is on a file system that is mounted read-only: mount it for writing, or choose another directory",
        Cause.Denied when !OperatingSystem.IsWindows() => $"user {Environment.UserName} may not write {directory}: "
            + $"give it to that user (chown -R {Environment.UserName} {directory}), or choose another directory",
        _ when exception is HostStartException { InnerException: FilesMismatchException or LogDamagedException } =>
            $"{exception.Message} If this is a copy that was made while the member ran, `veche snapshot salvage FILE {directory}` makes a snapshot of it.",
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
