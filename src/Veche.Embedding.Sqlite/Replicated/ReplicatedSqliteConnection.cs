using System.Data;
using Microsoft.Data.Sqlite;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// A connection whose transactions, and the commands from its <see cref="CreateCommand"/>, throw <see cref="TransactionFailedException"/> and
/// <see cref="CommitUnknownException"/>. A <see cref="SqliteConnection"/> throws a plain <see cref="SqliteException"/> with their codes, and so do the methods
/// of any <see cref="SqliteDataReader"/>. EF Core does not need this class.
/// </summary>
/// <param name="connectionString">Such as <c>Data Source=shop;Vfs=veche</c>.</param>
public sealed class ReplicatedSqliteConnection(string? connectionString) : SqliteConnection(connectionString)
{
    /// <inheritdoc/>
    public override SqliteCommand CreateCommand() => new Command { Connection = this, CommandTimeout = DefaultTimeout, Transaction = Transaction };

    private sealed class Command : SqliteCommand
    {
        public override SqliteDataReader ExecuteReader(CommandBehavior behavior) => WithCause(() => base.ExecuteReader(behavior));

        public override int ExecuteNonQuery() => WithCause(base.ExecuteNonQuery);

        public override object? ExecuteScalar() => WithCause(base.ExecuteScalar);

        private T WithCause<T>(Func<T> execute)
        {
            try
            {
                return execute();
            }
            catch (SqliteException bare) when (VfsFiles.DatabaseOf(Connection)?.CauseOf(bare) is { } cause)
            {
                throw cause;
            }
        }
    }
}
