using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore.Storage;

namespace Veche.Embedding.EntityFrameworkCore;

/// <summary>A replicated database always exists, and deleting it empties it. All members may call <c>EnsureCreated</c> at once.</summary>
internal sealed class DatabaseCreator(RelationalDatabaseCreatorDependencies dependencies) : RelationalDatabaseCreator(dependencies)
{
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

    public override void Delete() => InBatch(() =>
    {
        using var empty = new SqliteConnection("Data Source=:memory:");
        empty.Open();
        empty.BackupDatabase(Connection);
        return true;
    });

    public override bool EnsureCreated() => InBatch(base.EnsureCreated);

    public override async Task<bool> EnsureCreatedAsync(CancellationToken cancellationToken)
    {
        if (Connection.IsInTransaction())
        {
            return await base.EnsureCreatedAsync(cancellationToken).ConfigureAwait(false);
        }

        WarmUp.Before(Dependencies.CurrentContext.Context);
        await Dependencies.Connection.OpenAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await Connection.Replicated()!.BeginBatchAsync(cancellationToken).ConfigureAwait(false);
            return Commit(await base.EnsureCreatedAsync(cancellationToken).ConfigureAwait(false));
        }
        finally
        {
            Connection.Replicated()?.EndBatch(Connection, commits: false);
            await Dependencies.Connection.CloseAsync().ConfigureAwait(false);
        }
    }

    private bool InBatch(Func<bool> work) => Connection.IsInTransaction() ? work() : WhileOpen(() =>
    {
        WarmUp.Before(Dependencies.CurrentContext.Context);
        Connection.Replicated()!.BeginBatchAsync(CancellationToken.None).GetAwaiter().GetResult();
        try
        {
            return Commit(work());
        }
        finally
        {
            Connection.Replicated()?.EndBatch(Connection, commits: false);
        }
    });

    private bool Commit(bool result)
    {
        Connection.Replicated()!.EndBatch(Connection, commits: true);
        return result;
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
