using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using Veche.Embedding.Sqlite;

namespace Veche.Embedding.EntityFrameworkCore;

/// <summary>A rollback throws when its reads cannot be confirmed. The transaction has ended all the same, so the context must forget it.</summary>
internal sealed class TransactionFactory(RelationalTransactionFactoryDependencies dependencies) : IRelationalTransactionFactory
{
    public RelationalTransaction Create(
        IRelationalConnection connection,
        DbTransaction transaction,
        Guid transactionId,
        IDiagnosticsLogger<DbLoggerCategory.Database.Transaction> logger,
        bool transactionOwned) => new Transaction(connection, transaction, transactionId, logger, transactionOwned, dependencies.SqlGenerationHelper);

    private sealed class Transaction(
        IRelationalConnection connection,
        DbTransaction transaction,
        Guid id,
        IDiagnosticsLogger<DbLoggerCategory.Database.Transaction> logger,
        bool isOwned,
        ISqlGenerationHelper sql)
        : RelationalTransaction(connection, transaction, id, logger, isOwned, sql)
    {
        public override void Dispose()
        {
            try
            {
                base.Dispose();
            }
            catch (TransactionFailedException)
            {
                ClearTransaction();
                throw;
            }
        }

        public override async ValueTask DisposeAsync()
        {
            try
            {
                await base.DisposeAsync().ConfigureAwait(false);
            }
            catch (TransactionFailedException)
            {
                await ClearTransactionAsync().ConfigureAwait(false);
                throw;
            }
        }
    }
}
