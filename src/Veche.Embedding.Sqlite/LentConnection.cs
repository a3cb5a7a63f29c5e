using System.Data;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Data.Sqlite;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// A connection that the application gets for one command or one read, within the engine's transaction. The application cannot close it, its own transactions
/// are savepoints, and what it leaves open ends when the connection is taken back.
/// </summary>
internal sealed class LentConnection : SqliteConnection
{
    private const int MaxPrepared = 256;

    private readonly Dictionary<string, SqliteCommand> _prepared = [];
    private readonly List<SqliteDataReader> _readers = [];

    /// <summary>The thread that has it; 0 for none.</summary>
    private int _borrower;

    public LentConnection(string path, SqliteOpenMode mode, Action<SqliteConnection>? configure = null)
        : base(new SqliteConnectionStringBuilder { DataSource = path, Mode = mode, Pooling = false, DefaultTimeout = 5 }.ToString())
    {
        Lend();
        Open();
        try
        {
            configure?.Invoke(this);
        }
        catch
        {
            Release();
            throw;
        }

        _borrower = 0;
    }

    public bool IsLentHere => _borrower == Environment.CurrentManagedThreadId;

    public bool IsLent => Volatile.Read(ref _borrower) != 0;

    /// <summary>A read has changed a setting or made a temporary object, which no later read is to meet.</summary>
    public bool IsAltered { get; set; }

    /// <summary>When its read began, by the clock of the <see cref="WalLimit"/>.</summary>
    public long TakenAt { get; set; }

    /// <summary>To be told of a reader's errors, which may show damage.</summary>
    public Action<SqliteException>? OnError { get; set; }

    /// <summary>Opens a connection for one call.</summary>
    public static T With<T>(string path, SqliteOpenMode mode, Action<SqliteConnection>? configure, Func<LentConnection, T> use)
    {
        var connection = new LentConnection(path, mode, configure);
        try
        {
            return use(connection);
        }
        finally
        {
            connection.Release();
        }
    }

    public static T? FirstValue<T>(SqliteCommand command)
    {
        using SqliteDataReader reader = command.ExecuteReader();
        T? value = reader.Read() && !reader.IsDBNull(0) ? reader.GetFieldValue<T>(0) : default;
        Finish(reader);
        return value;
    }

    /// <summary>Runs the remaining statements. Disposing of the reader would too, but would hide their errors.</summary>
    public static void Finish(SqliteDataReader reader)
    {
        for (bool hasMore = true; hasMore;)
        {
            hasMore = reader.NextResult();
        }
    }

    public void Lend() => _borrower = Environment.CurrentManagedThreadId;

    public void TakeBack()
    {
        try
        {
            _readers.ForEach(static reader => reader.Dispose());
            Transaction?.Dispose();
        }
        finally
        {
            _readers.Clear();
            _borrower = 0;
        }
    }

    public override SqliteCommand CreateCommand() => new Command(this) { Connection = this, CommandTimeout = DefaultTimeout, Transaction = Transaction };

    /// <summary>Also called by <c>Dispose</c>. Only <see cref="Release"/> closes it.</summary>
    public override void Close()
    {
    }

    public void Release() => base.Close();

    /// <summary>Runs the engine's own SQL, and returns its first value.</summary>
    public object? Run(string sql, params ReadOnlySpan<object?> values) => Run(sql, values, FirstValue<object>);

    public List<T> Query<T>(string sql, Func<SqliteDataReader, T> map, params ReadOnlySpan<object?> values) => Run(sql, values, command =>
    {
        using SqliteDataReader reader = command.ExecuteReader();
        List<T> rows = [];
        while (reader.Read())
        {
            rows.Add(map(reader));
        }

        Finish(reader);
        return rows;
    });

    /// <summary>Keeps the statement prepared. It is out of the cache while it runs, so that a row's callback may run the same SQL.</summary>
    [SuppressMessage("Security", "CA2100", Justification = "The SQL is the application's own code; values are parameters.")]
    public T Run<T>(string sql, ReadOnlySpan<object?> values, Func<SqliteCommand, T> execute)
    {
        SqliteCommand command = _prepared.Remove(sql, out SqliteCommand? prepared) ? prepared : new SqliteCommand(SqlRules.Require(sql), this);
        bool isKept = false;
        try
        {
            command.Transaction = Transaction;
            for (int i = 0; i < values.Length; i++)
            {
                command.Parameters.AddWithValue($"${i + 1}", values[i] ?? DBNull.Value);
            }

            T result = execute(command);
            command.Parameters.Clear();
            isKept = _prepared.Count < MaxPrepared && _prepared.TryAdd(sql, command);
            return result;
        }
        finally
        {
            if (!isKept)
            {
                command.Dispose();
            }
        }
    }

    private sealed class Command(LentConnection owner) : SqliteCommand
    {
        /// <summary>These texts are <see cref="SqliteTransaction"/>'s. <see cref="SqlRules"/> refuses any other way to begin or end a transaction.</summary>
        [AllowNull]
        public override string CommandText
        {
            get => base.CommandText;
            set => base.CommandText = value switch
            {
                "BEGIN;" or "BEGIN IMMEDIATE;" => "SAVEPOINT application",
                "COMMIT;" => "RELEASE application",
                "ROLLBACK;" => "ROLLBACK TO application; RELEASE application",
                _ => SqlRules.Require(value ?? string.Empty),
            };
        }

        public override SqliteDataReader ExecuteReader(CommandBehavior behavior)
        {
            if (!owner.IsLentHere)
            {
                throw new InvalidOperationException("This connection was for one handler or read, on its thread. Keep no connection, DbContext or lazy query.");
            }

            owner._readers.RemoveAll(static reader => reader.IsClosed);
            owner._readers.Add(base.ExecuteReader(behavior));
            return owner._readers[^1];
        }
    }
}
