using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Sqlite.Migrations.Internal;

#pragma warning disable EF1001 // The provider's own class has to be extended, as EF Core's manual does for a custom history table.

namespace Veche.Embedding.EntityFrameworkCore;

/// <summary>
/// Makes the write turn the lock of a migration. The provider's lock is a row, which a killed process leaves behind. All of the migration's transactions
/// commit as one when the lock is released.
/// </summary>
internal sealed class MigrationHistory(HistoryRepositoryDependencies dependencies) : SqliteHistoryRepository(dependencies)
{
    public override IMigrationsDatabaseLock AcquireDatabaseLock() => AcquireDatabaseLockAsync(CancellationToken.None).GetAwaiter().GetResult();

    public override async Task<IMigrationsDatabaseLock> AcquireDatabaseLockAsync(CancellationToken cancellationToken)
    {
        var connection = (SqliteConnection)Dependencies.Connection.DbConnection;
        if (connection.IsInTransaction())
        {
            // The caller's own transaction is the lock.
            return new TurnLock(this, connection: null, cancellationToken);
        }

        // A new process takes long to build this the first time. Other members' writers need not wait for that.
        _ = GetCreateIfNotExistsScript();
        WarmUp.Before(Dependencies.CurrentContext.Context);
        await (connection.Replicated() ?? throw new InvalidOperationException("Open the connection before taking the lock."))
            .BeginBatchAsync(cancellationToken).ConfigureAwait(false);
        return new TurnLock(this, connection, cancellationToken);
    }

    private sealed class TurnLock(IHistoryRepository history, SqliteConnection? connection, CancellationToken cancellationToken) : IMigrationsDatabaseLock
    {
        public IHistoryRepository HistoryRepository => history;

        /// <summary>EF Core does not tell its lock of a failure. A migration that succeeds ends with a commit.</summary>
        public void Dispose()
        {
            if (connection.Replicated() is { } database)
            {
                database.EndBatch(connection!, commits: !database.IsBatchIncomplete && !cancellationToken.IsCancellationRequested);
                cancellationToken.ThrowIfCancellationRequested();
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
