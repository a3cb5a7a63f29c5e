using System.Data;
using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Internal;
using Veche.Embedding.Sqlite;

namespace Veche.Embedding.EntityFrameworkCore;

/// <summary>Awaits the write turn before a transaction, and the confirmation after its commit.</summary>
internal sealed class TransactionInterceptor : DbTransactionInterceptor
{
    /// <summary>Transactions whose commit was not confirmed. They have ended, but a caller's <c>catch</c> commonly rolls back.</summary>
    private static readonly ConditionalWeakTable<DbTransaction, object?> Unconfirmed = [];

    /// <summary>The last turn that was reserved for each connection. EF Core tells no interceptor when it does not get to the BEGIN.</summary>
    private static readonly ConditionalWeakTable<DbConnection, Action> Withdrawals = [];

    public override InterceptionResult<DbTransaction> TransactionStarting(
        DbConnection connection, TransactionStartingEventData eventData, InterceptionResult<DbTransaction> result)
    {
        WarmUp.Before(eventData.Context);
        return result;
    }

    public override async ValueTask<InterceptionResult<DbTransaction>> TransactionStartingAsync(
        DbConnection connection, TransactionStartingEventData eventData, InterceptionResult<DbTransaction> result, CancellationToken cancellationToken)
    {
        WarmUp.Before(eventData.Context);
        if (connection.Replicated() is { } database && await database
            .ReserveAsync(((SqliteConnection)connection).DefaultTimeout, isInteractive: !IsSaving(eventData.Context), cancellationToken)
            .ConfigureAwait(false) is { } reserved)
        {
            Withdrawals.AddOrUpdate(connection, () => database.Withdraw(reserved));
            connection.StateChange -= Withdraw;
            connection.StateChange += Withdraw;
        }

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

        eventData.Replicated()?.EndCall();
    }

    public override Task TransactionFailedAsync(DbTransaction transaction, TransactionErrorEventData eventData, CancellationToken cancellationToken)
    {
        TransactionFailed(transaction, eventData);
        return Task.CompletedTask;
    }

    /// <summary>The transaction is that of <c>SaveChanges</c>, which shows its caller nothing before it ends.</summary>
    [SuppressMessage("Usage", "EF1001", Justification = "EF Core does not tell an interceptor who begins a transaction.")]
    private static bool IsSaving(DbContext? context) => context?.GetDependencies().StateManager.SavingChanges == true;

    private static void Withdraw(object connection, StateChangeEventArgs change)
    {
        if (Withdrawals.Remove((DbConnection)connection, out Action? withdraw))
        {
            withdraw();
        }
    }
}
