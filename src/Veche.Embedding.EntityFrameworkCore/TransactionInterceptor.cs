using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Veche.Embedding.Sqlite;

namespace Veche.Embedding.EntityFrameworkCore;

/// <summary>Awaits the write turn before a transaction, and the confirmation after its commit.</summary>
internal sealed class TransactionInterceptor : DbTransactionInterceptor
{
    /// <summary>Transactions whose commit was not confirmed. They have ended, but a caller's <c>catch</c> commonly rolls back.</summary>
    private static readonly ConditionalWeakTable<DbTransaction, object?> Unconfirmed = [];

    public override InterceptionResult<DbTransaction> TransactionStarting(
        DbConnection connection, TransactionStartingEventData eventData, InterceptionResult<DbTransaction> result)
    {
        WarmUp.Before(eventData.Context);

        // EF Core tells no interceptor of a BEGIN that fails, so only here can the error say its cause.
        if (connection.Replicated() is { NeedsTurn: true } database)
        {
            database.Reserve();
        }

        return result;
    }

    public override async ValueTask<InterceptionResult<DbTransaction>> TransactionStartingAsync(
        DbConnection connection, TransactionStartingEventData eventData, InterceptionResult<DbTransaction> result, CancellationToken cancellationToken)
    {
        WarmUp.Before(eventData.Context);
        await (connection.Replicated()?.ReserveAsync(cancellationToken) ?? default).ConfigureAwait(false);
        return result;
    }

    public override DbTransaction TransactionStarted(DbConnection connection, TransactionEndEventData eventData, DbTransaction result)
    {
        connection.Replicated()?.EndCall();
        return result;
    }

    public override ValueTask<DbTransaction> TransactionStartedAsync(
        DbConnection connection, TransactionEndEventData eventData, DbTransaction result, CancellationToken cancellationToken) =>
        new(TransactionStarted(connection, eventData, result));

    public override ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction, TransactionEventData eventData, InterceptionResult result, CancellationToken cancellationToken)
    {
        eventData.Replicated()?.DeferCommit();
        return new(result);
    }

    public override Task TransactionCommittedAsync(DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken) =>
        eventData.Replicated()?.EndCallAsync().AsTask() ?? Task.CompletedTask;

    public override InterceptionResult TransactionRollingBack(DbTransaction transaction, TransactionEventData eventData, InterceptionResult result) =>
        transaction.Connection is null && Unconfirmed.TryGetValue(transaction, out _) ? InterceptionResult.Suppress() : result;

    public override ValueTask<InterceptionResult> TransactionRollingBackAsync(
        DbTransaction transaction, TransactionEventData eventData, InterceptionResult result, CancellationToken cancellationToken) =>
        new(TransactionRollingBack(transaction, eventData, result));

    public override void TransactionFailed(DbTransaction transaction, TransactionErrorEventData eventData)
    {
        if (eventData.Exception is TransactionFailedException or CommitUnknownException)
        {
            Unconfirmed.TryAdd(transaction, null);
        }

        eventData.Replicated()?.EndFailedCall(eventData.Exception);
    }

    public override Task TransactionFailedAsync(DbTransaction transaction, TransactionErrorEventData eventData, CancellationToken cancellationToken)
    {
        TransactionFailed(transaction, eventData);
        return Task.CompletedTask;
    }
}
