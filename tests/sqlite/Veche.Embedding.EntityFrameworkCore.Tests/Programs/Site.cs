using System.Data.Common;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Veche.Embedding.Sqlite;

namespace Veche.Embedding.EntityFrameworkCore.Tests.Programs;

/// <summary>Where a program runs: on three members of a cluster, or on a plain file.</summary>
internal sealed class Site : DbCommandInterceptor, IAsyncDisposable
{
    private const string Schema = "CREATE TABLE t (id INTEGER PRIMARY KEY, b); CREATE TABLE seeded (id PRIMARY KEY); CREATE TABLE scratch (v)";

    private readonly bool _namesVfs;
    private ServiceProvider? _plain;

    private Site(bool namesVfs, string directory) => (_namesVfs, Directory) = (namesVfs, directory);

    public string Directory { get; }

    /// <summary>Null for the plain file.</summary>
    public Databases? Members { get; private set; }

    /// <summary>Runs in the middle of a call, when that has read or written and has not ended.</summary>
    public Func<Task> Midway { get; set; } = static () => Task.CompletedTask;

    public Action<DbContext> Seeder { get; set; } = static _ => { };

    /// <summary>Runs before each of EF Core's asynchronous commands that return no rows, with its text.</summary>
    public Func<string, Task> BeforeCommand { get; set; } = static _ => Task.CompletedTask;

    public static Site OnPlainFile(string directory)
    {
        var site = new Site(namesVfs: false, directory);
        site._plain = site.AddContext(new ServiceCollection(), 1).BuildServiceProvider();
        return site;
    }

    public static Site OnNewPlainFile()
    {
        Site site = OnPlainFile(NewDirectory());
        using SqliteConnection connection = site.Open(1);
        connection.Run($"PRAGMA journal_mode = WAL; {Schema}");
        return site;
    }

    public static async Task<Site> OnMembersAsync(bool namesVfs)
    {
        var site = new Site(namesVfs, NewDirectory()) { Members = new Databases() };
        site.Members.Services = (id, services) => site.AddContext(services, id).AddReplicatedSqlite<ProgramContext>(site.Members.NameOf(id));
        await site.Members.Cluster.StartAsync(1, 2, 3);
        await site.Members.RunAsync(1, Schema);
        await site.Members.Cluster.ConnectedAsync();
        return site;
    }

    /// <summary>Without a pool, closing a connection to the plain file ends its transaction.</summary>
    public string ConnectionString(int id) =>
        Members is null ? $"Data Source={Path.Combine(Directory, "plain.db")};Pooling=False"
        : _namesVfs ? Members.ConnectionString(id) : $"Data Source={Members.NameOf(id)}";

    /// <summary>A new local file with the name of the database, and one row in its own table t.</summary>
    public string CreateArchive(int id, string journalMode)
    {
        string path = Path.Combine(new DirectoryInfo(Directory).CreateSubdirectory($"{Guid.NewGuid():N}").FullName, Members?.NameOf(id) ?? "plain.db");
        using SqliteConnection archive = Sql.Open($"Data Source={path}");
        archive.Run($"PRAGMA synchronous = OFF; PRAGMA journal_mode = {journalMode}; CREATE TABLE t AS SELECT 'archived' v");
        return path;
    }

    public SqliteConnection Open(int id, bool isStrict = false)
    {
        SqliteConnection connection = isStrict ? new ReplicatedSqliteConnection(ConnectionString(id)) : new SqliteConnection(ConnectionString(id));
        connection.Open();
        return connection;
    }

    public ProgramContext Context(int id) => (Members?.Scope(id) ?? _plain!.CreateScope().ServiceProvider).GetRequiredService<ProgramContext>();

    public override async ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command, CommandEventData data, InterceptionResult<int> result, CancellationToken token)
    {
        await BeforeCommand(command.CommandText);
        return result;
    }

    public async ValueTask DisposeAsync()
    {
        await (Members?.DisposeAsync() ?? _plain!.DisposeAsync());
        System.IO.Directory.Delete(Directory, recursive: true);
    }

    private static string NewDirectory() => System.IO.Directory.CreateTempSubdirectory("veche-program-").FullName;

    private IServiceCollection AddContext(IServiceCollection services, int id) => services.AddDbContext<ProgramContext>(options => options
        .UseSqlite(ConnectionString(id))
        .AddInterceptors(this)
        .UseSeeding((context, _) => Seeder(context))
        .UseAsyncSeeding((context, _, _) => Sql.OnThread(() =>
        {
            Seeder(context);
            return true;
        })));
}
