using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Veche.Embedding.Sqlite;

namespace Veche.Embedding.EntityFrameworkCore;

/// <summary>
/// Repeats a save, <c>ExecuteUpdate</c> or <c>ExecuteDelete</c> that had no effect because its member lost the write turn. It repeats nothing within the
/// application's own transaction, and none of the application's code. So unlike a retrying strategy of EF Core, it refuses no transaction and buffers no query.
/// </summary>
internal sealed class RetryFactory(ExecutionStrategyDependencies dependencies) : IExecutionStrategyFactory
{
    private const int MaxAttempts = 3;

    /// <summary>The application's own strategy wins. A test may have swapped in a provider that is not relational.</summary>
    public IExecutionStrategy Create() =>
        dependencies.Options.Extensions.OfType<RelationalOptionsExtension>().FirstOrDefault()?.ExecutionStrategyFactory?.Invoke(dependencies)
        ?? new Strategy(dependencies.CurrentContext.Context);

    private sealed class Strategy(DbContext context) : IExecutionStrategy
    {
        public bool RetriesOnFailure => false;

        private bool IsInTransaction => context.Database.CurrentTransaction is not null
            || (context.Database.GetDbConnection() is var connection && (connection.IsInTransaction() || connection.Replicated() is { IsInBatch: true }));

        public TResult Execute<TState, TResult>(
            TState state, Func<DbContext, TState, TResult> operation, Func<DbContext, TState, ExecutionResult<TResult>>? verifySucceeded)
        {
            for (int attempt = 1; ; attempt++)
            {
                try
                {
                    return operation(context, state);
                }
                catch (Exception exception) when (HadNoEffect(exception, operation, attempt))
                {
                    // Not in the filter, which runs before the operation has ended its own transaction.
                    if (IsInTransaction)
                    {
                        throw;
                    }
                }
            }
        }

        public async Task<TResult> ExecuteAsync<TState, TResult>(
            TState state,
            Func<DbContext, TState, CancellationToken, Task<TResult>> operation,
            Func<DbContext, TState, CancellationToken, Task<ExecutionResult<TResult>>>? verifySucceeded,
            CancellationToken cancellationToken)
        {
            for (int attempt = 1; ; attempt++)
            {
                try
                {
                    return await operation(context, state, cancellationToken).ConfigureAwait(false);
                }
                catch (Exception exception) when (HadNoEffect(exception, operation, attempt))
                {
                    if (IsInTransaction)
                    {
                        throw;
                    }
                }
            }
        }

        /// <summary>The application's code arrives as its own delegate, or wrapped by <see cref="ExecutionStrategyExtensions"/>.</summary>
        private static bool HadNoEffect(Exception exception, Delegate operation, int attempt) => attempt < MaxAttempts
            && (exception is DbUpdateException ? exception.InnerException : exception) is TransactionFailedException { IsTurnLost: true }
            && operation.Method.DeclaringType is { } owner && owner.DeclaringType != typeof(ExecutionStrategyExtensions)
            && (owner.Assembly == typeof(DbContext).Assembly || owner.Assembly == typeof(RelationalConnection).Assembly);
    }
}
