using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Veche.Embedding.Sqlite;

/// <summary>A batch is several of a connection's transactions that keep the turn, and commit as one. EF Core needs several for one migration.</summary>
internal sealed partial class DatabaseHandle
{
    private Batch? _batch;

    public bool IsInBatch => _batch is not null;

    /// <inheritdoc cref="AwaitTurnAsync"/>
    public async Task BeginBatchAsync(CancellationToken cancellationToken)
    {
        if (_view is not null || _ticket is not null)
        {
            throw new InvalidOperationException("End this connection's transaction and close its readers before a migration.");
        }

        Adopt(await AwaitTurnAsync(cancellationToken).ConfigureAwait(false));
        _batch = new Batch();
    }

    /// <summary>Waits until this member has the turn, and returns its number. No transaction begins.</summary>
    public async Task<long> FindTurnAsync(CancellationToken cancellationToken)
    {
        Adopt(await AwaitTurnAsync(cancellationToken).ConfigureAwait(false));
        long turn = _ticket!.Turn;
        Release();
        return turn;
    }

    /// <summary>Commits or discards the batch, if there is one.</summary>
    public void EndBatch(SqliteConnection connection, bool commits)
    {
        if (_batch is not { } batch)
        {
            return;
        }

        if (raw.sqlite3_get_autocommit(connection.Handle) == 0)
        {
            raw.sqlite3_exec(connection.Handle, "ROLLBACK");
        }

        using Pages.FileView view = _ticket!.View!;
        (_batch, _cached) = (null, null);
        try
        {
            if (commits && (batch.Error is not null || _view is not null))
            {
                throw batch.Error ?? TransactionFailedException.Because("a reader was still open at the end of the migration. Dispose of it");
            }

            if (commits)
            {
                Publish(isExclusive: true);
            }
        }
        finally
        {
            _view = null;
            Release();

            // The connection has loaded a schema that may never be committed.
            raw.sqlite3_exec(connection.Handle, "PRAGMA writable_schema = RESET");
        }
    }

    /// <summary>Waits for as long as the member runs: the others may not have started yet, or be in a long batch.</summary>
    private async Task<Ticket> AwaitTurnAsync(CancellationToken cancellationToken)
    {
        Ticket Next() => Enter(member.Options.MigrationTimeout, Timeout.InfiniteTimeSpan, isInteractive: true);
        Ticket ticket;
        while ((ticket = await AnswerOfAsync(Next(), cancellationToken).ConfigureAwait(false)).View is null
            && member.End is null && ticket.Ended.Result!.Kind != Pages.FailureKind.Fenced)
        {
            member.Log.KeepsWaiting(ticket.Ended.Result.Reason);
        }

        return ticket;
    }

    private sealed class Batch
    {
        /// <summary>After a failed read or write, SQLite may have been unable to roll back.</summary>
        public SqliteException? Error { get; set; }
    }
}
