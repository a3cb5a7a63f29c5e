using System.Collections.Concurrent;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using SQLitePCL;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// Gives an application's database its path in this process. It opens nothing before the first connection, so <c>dotnet ef</c> starts no member.
/// </summary>
internal sealed class DatabaseRegistration : IDisposable
{
    private static readonly StringComparer PathComparer = OperatingSystem.IsLinux() ? StringComparer.Ordinal : StringComparer.OrdinalIgnoreCase;

    /// <summary>By absolute path. A path stays here when its application has ended, so that it does not become a local file.</summary>
    private static readonly ConcurrentDictionary<string, Claimed> ByPath = new(PathComparer);

    /// <summary>The absolute paths by the text that was registered, which keeps its meaning when the current directory changes.</summary>
    private static readonly ConcurrentDictionary<string, string> Paths = new(PathComparer);

    [ThreadStatic]
    private static bool _isImporting;

    private readonly IServiceProvider _services;
    private readonly Lazy<DatabaseMember> _member;
    private volatile bool _hidesNoData;

    public DatabaseRegistration(string path, IServiceProvider services)
    {
        (Path, _services, _member) = (path, services, new Lazy<DatabaseMember>(Start));

        Claimed claimed = ByPath[path];
        bool isUnderTest = services.GetRequiredService<TestApplication>().IsUnderTest;
        bool hadApplication;
        lock (claimed)
        {
            // Tools build an application several times, and neither run it nor dispose of it.
            claimed.Applications.RemoveAll(other => !isUnderTest && !other.IsInUse);
            claimed.Applications.Add(isUnderTest || claimed.Applications.Count == 0
                ? this
                : throw new InvalidOperationException($"Another application in this process has the database '{path}'. Dispose of it, or choose another path."));
            (hadApplication, claimed.HadApplication, claimed.IsUnderTest) = (claimed.HadApplication, true, isUnderTest);
            if (isUnderTest)
            {
                LocalPath.Unblock(path);
            }
        }

        if (hadApplication)
        {
            // Pooled connections belong to the earlier application.
            SqliteConnection.ClearAllPools();
        }
    }

    /// <summary>Absolute.</summary>
    public string Path { get; }

    public DatabaseMember Member => _member.Value;

    /// <summary>Why connections are refused; null when they are not.</summary>
    private string? Refusal => (_hidesNoData |= ByPath[Path].IsUnderTest || !LocalPath.HasDatabase(Path)) ? null
        : $"'{Path}' is an ordinary SQLite file, whose data the replicated database would hide. Call ImportDatabaseAsync with this path first, or move it away.";

    private bool IsInUse => _member.IsValueCreated || _services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.IsCancellationRequested;

    /// <summary>From now on, no connection of this process opens a local file there. Returns the absolute path, as Microsoft.Data.Sqlite finds it.</summary>
    public static string Claim(string dataSource)
    {
        Vfs.Register();
        string directory = AppDomain.CurrentDomain.GetData("DataDirectory") as string ?? string.Empty;
        string path = Vfs.Resolve(System.IO.Path.Combine(directory, dataSource.Replace("|DataDirectory|", string.Empty, StringComparison.OrdinalIgnoreCase)))
            ?? throw new ArgumentException($"SQLite cannot use the path '{dataSource}'. Choose a shorter one.", nameof(dataSource));
        Paths[dataSource] = path;
        if (ByPath.TryAdd(path, new Claimed()) && File.Exists(path))
        {
            // A pooled connection would keep the local file.
            SqliteConnection.ClearAllPools();
        }

        return path;
    }

    /// <summary>The registered path that a connection means; null for any other file. Under test, only a connection that names the VFS means it.</summary>
    public static string? PathOf(string dataSource, bool namesVfs) =>
        (Paths.GetValueOrDefault(dataSource) ?? Vfs.Resolve(dataSource)) is { } path && ByPath.TryGetValue(path, out Claimed? claimed)
            && (namesVfs || !claimed.IsUnderTest) ? path : null;

    /// <summary>The member for a new connection, started if need be. Applications that share a path under test share the first one's.</summary>
    public static DatabaseMember Open(string path)
    {
        DatabaseRegistration database;
        lock (ByPath[path])
        {
            database = ByPath[path].Applications.FirstOrDefault() ?? throw new SqliteException(
                $"The application that replicates '{path}' is not built yet, or has ended. Open the database after Build.", raw.SQLITE_CANTOPEN);
        }

        return !_isImporting && database.Refusal is { } refusal ? throw new SqliteException(refusal, raw.SQLITE_CANTOPEN) : database.Member;
    }

    /// <summary>Opens a connection although a local file is at its path.</summary>
    public static void OpenForImport(SqliteConnection connection)
    {
        _isImporting = true;
        try
        {
            connection.Open();
        }
        finally
        {
            _isImporting = false;
        }
    }

    public static DatabaseRegistration Of(IReplica<ReplicatedSqlite> replica) =>
        (replica as ReplicaService<ReplicatedSqlite>)?.Services?.GetKeyedServices<DatabaseRegistration>(KeyedService.AnyKey).FirstOrDefault()
        ?? throw new ArgumentException("Pass the replica that AddReplicatedSqlite has registered.", nameof(replica));

    /// <summary>The file at the path has been imported.</summary>
    public void AllowLocalFile() => _hidesNoData = true;

    public void Dispose()
    {
        lock (ByPath[Path])
        {
            if (ByPath[Path].Applications.Remove(this) && ByPath[Path].Applications.Count > 0)
            {
                SqliteConnection.ClearAllPools();
            }
        }
    }

    private DatabaseMember Start()
    {
        ILogger log = _services.GetRequiredService<ILoggerFactory>().CreateLogger("Veche.Replica.Sqlite");
        try
        {
            ReplicatedSqliteOptions options = _services.GetRequiredService<IOptions<ReplicatedSqliteOptions>>().Value;
            var replica = _services.GetRequiredKeyedService<ReplicaService<ReplicatedSqlite>>(string.Empty);
            replica.StartingAsync(_services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping).GetAwaiter().GetResult();
            if (!ByPath[Path].IsUnderTest)
            {
                LocalPath.Block(Path, log);
            }

            return replica.StateMachine.Attach(
                new DatabaseMember(replica, options, log) { Path = Path, IsUnderTest = ByPath[Path].IsUnderTest }, () => Refusal);
        }
        catch (Exception exception)
        {
            log.CannotOpen(Path, exception.Message);
            throw;
        }
    }

    /// <summary>Is its own lock.</summary>
    private sealed class Claimed
    {
        public List<DatabaseRegistration> Applications { get; } = [];

        public bool IsUnderTest { get; set; }

        public bool HadApplication { get; set; }
    }
}
