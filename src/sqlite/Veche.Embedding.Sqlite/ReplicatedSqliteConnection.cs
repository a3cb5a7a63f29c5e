using Microsoft.Data.Sqlite;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// A <see cref="SqliteConnection"/> that is stricter in two ways. A command from its <see cref="CreateCommand"/> throws a failure that the driver discards at
/// once, and not only when it is disposed of. And closing it rolls back a transaction that was begun with SQL. EF Core does not need this class.
/// </summary>
/// <param name="connectionString">Such as <c>Data Source=shop.db</c>.</param>
public sealed class ReplicatedSqliteConnection(string? connectionString) : SqliteConnection(connectionString)
{
    /// <inheritdoc/>
    public override SqliteCommand CreateCommand() => new Command { Connection = this, CommandTimeout = DefaultTimeout, Transaction = Transaction };

    /// <inheritdoc/>
    public override void Close()
    {
        VfsFiles.DatabaseOf(this)?.DiscardAbandoned(this);
        base.Close();
    }

    private sealed class Command : SqliteCommand
    {
        public override int ExecuteNonQuery() => Checked(base.ExecuteNonQuery());

        public override object? ExecuteScalar() => Checked(base.ExecuteScalar());

        private T Checked<T>(T result) => VfsFiles.DatabaseOf(Connection)?.TakeHiddenError() is { } hidden ? throw hidden : result;
    }
}
