using System.Collections.Concurrent;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// Gives an application's database its name in this process. It opens nothing before the first connection, so <c>dotnet ef</c> starts no member.
/// </summary>
internal sealed class DatabaseRegistration : IDisposable
{
    /// <summary>Null for a name whose application has ended.</summary>
    private static readonly ConcurrentDictionary<string, DatabaseRegistration?> Names = [];

    private readonly IServiceProvider _services;
    private readonly Lazy<DatabaseMember> _member;

    public DatabaseRegistration(string name, IServiceProvider services)
    {
        (Name, _services, _member) = (name, services, new Lazy<DatabaseMember>(Start));
        Vfs.Register();
        if (Names.TryAdd(name, this))
        {
            return;
        }

        // Tools build an application several times, and neither run it nor dispose of it.
        Names[name] = Names[name] is { IsInUse: true }
            ? throw new InvalidOperationException($"Another application in this process has the database '{name}'. Dispose of it, or choose another name.")
            : this;

        // Pooled connections belong to the earlier application.
        SqliteConnection.ClearAllPools();
    }

    public string Name { get; }

    public DatabaseMember Member => _member.Value;

    private bool IsInUse => _member.IsValueCreated || _services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.IsCancellationRequested;

    public static DatabaseRegistration Find(string name) => Names.GetValueOrDefault(name) ?? throw new InvalidOperationException(
        $"No replicated database is called '{name}'. Use the name given to AddReplicatedSqlite as the Data Source, after the application is built.");

    public static DatabaseRegistration Of(IReplica<ReplicatedSqlite> replica) =>
        (replica as ReplicaService<ReplicatedSqlite>)?.Services?.GetKeyedServices<DatabaseRegistration>(KeyedService.AnyKey).FirstOrDefault()
        ?? throw new ArgumentException("Pass the replica that AddReplicatedSqlite has registered.", nameof(replica));

    public void Dispose() => Names.TryUpdate(Name, null, this);

    private DatabaseMember Start()
    {
        ILogger log = _services.GetRequiredService<ILoggerFactory>().CreateLogger("Veche.Replica.Sqlite");
        try
        {
            ReplicatedSqliteOptions options = _services.GetRequiredService<IOptions<ReplicatedSqliteOptions>>().Value;
            var replica = _services.GetRequiredKeyedService<ReplicaService<ReplicatedSqlite>>(string.Empty);
            replica.StartingAsync(_services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping).GetAwaiter().GetResult();
            return replica.StateMachine.Attach(new DatabaseMember(replica, options, log));
        }
        catch (Exception exception)
        {
            // SQLite passes only a code on to its caller.
            log.CannotOpen(Name, exception.Message);
            throw;
        }
    }
}
