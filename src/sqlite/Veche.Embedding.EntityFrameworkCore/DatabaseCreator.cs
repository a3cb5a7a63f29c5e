using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore.Storage;

namespace Veche.Embedding.EntityFrameworkCore;

/// <summary>A replicated database always exists, and deleting it empties it. All members may call <c>EnsureCreated</c> at once.</summary>
internal sealed class DatabaseCreator : RelationalDatabaseCreator
{
    private readonly SchemaChange _change;

    public DatabaseCreator(RelationalDatabaseCreatorDependencies dependencies)
        : this(dependencies, new SchemaChange(dependencies.CurrentContext.Context, dependencies.ContextOptions))
    {
    }

    private DatabaseCreator(RelationalDatabaseCreatorDependencies dependencies, SchemaChange change)
        : base(dependencies with { ContextOptions = change.Options }) => _change = change;

    private SqliteConnection Connection => (SqliteConnection)Dependencies.Connection.DbConnection;

    public override bool Exists() => true;

    /// <summary>Starts the member.</summary>
    public override void Create() => WhileOpen(static () => true);

    public override bool HasTables() => WhileOpen(() =>
    {
        using SqliteCommand command = Connection.CreateCommand();
        command.CommandText = "SELECT count(*) FROM sqlite_schema WHERE type = 'table'";
        return command.ExecuteScalar() is not 0L;
    });

    public override bool CanConnect()
    {
        try
        {
            HasTables();
            return true;
        }
        catch (SqliteException)
        {
            return false;
        }
    }

    public override Task<bool> CanConnectAsync(CancellationToken cancellationToken) => Task.Run(CanConnect, cancellationToken).WaitAsync(cancellationToken);

    public override void Delete() => _change.Run(() =>
    {
        using var empty = new SqliteConnection("Data Source=:memory:");
        empty.Open();
        empty.BackupDatabase(Connection);
    });

    public override bool EnsureCreated()
    {
        bool isCreated = false;
        _change.Run(() => isCreated = base.EnsureCreated());
        return isCreated;
    }

    public override async Task<bool> EnsureCreatedAsync(CancellationToken cancellationToken)
    {
        bool isCreated = false;
        await _change.RunAsync(async () => isCreated = await base.EnsureCreatedAsync(cancellationToken).ConfigureAwait(false), cancellationToken)
            .ConfigureAwait(false);
        return isCreated;
    }

    private bool WhileOpen(Func<bool> work)
    {
        Dependencies.Connection.Open();
        try
        {
            return work();
        }
        finally
        {
            Dependencies.Connection.Close();
        }
    }
}
