using System.Text;
using System.Text.Json.Serialization;
using Microsoft.Data.Sqlite;
using Veche.Embedding;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Tests;

/// <summary>Moves money. The result is the receiver's new balance; null when the transfer is invalid or not covered. Only "bank" may be overdrawn.</summary>
internal sealed record Transfer(string From, string To, int Amount) : ICommand<long?>;

[JsonSerializable(typeof(Transfer))]
[JsonSerializable(typeof(long?))]
internal sealed partial class LedgerFormats : JsonSerializerContext;

/// <summary>Balances in a transactional store. One transaction is always open; a crash rolls it back, and the member applies those commands again from its log.</summary>
internal sealed class Ledger : DurableStateMachine, IDisposable
{
    /// <summary>Reads run beside each other and beside a commit, and a connection takes one caller at a time.</summary>
    private readonly Lock _lock = new();
    private readonly SqliteConnection _database;

    public Ledger(StateDirectory directory)
        : base(LedgerFormats.Default)
    {
        Handle<Transfer, long?>("transfer", Apply);
        Directory.CreateDirectory(directory.Path);
        _database = new SqliteConnection(new SqliteConnectionStringBuilder { DataSource = Path.Combine(directory.Path, "ledger.db"), Pooling = false }.ToString());
        _database.Open();
        Run("PRAGMA journal_mode = WAL");
        Run("""
            PRAGMA synchronous = FULL;
            CREATE TABLE IF NOT EXISTS accounts (name TEXT PRIMARY KEY, balance INTEGER NOT NULL) WITHOUT ROWID;
            CREATE TABLE IF NOT EXISTS checkpoint (id INTEGER PRIMARY KEY, bytes BLOB NOT NULL);
            BEGIN
            """);
        if (Run("SELECT bytes FROM checkpoint") is byte[] checkpoint)
        {
            Resume(checkpoint);
        }
    }

    public int Fee { get; init; }

    public long BalanceOf(string name) => Run("SELECT balance FROM accounts WHERE name = $1", name) as long? ?? 0;

    public void Dispose()
    {
        lock (_lock)
        {
            _database.Dispose();
        }
    }

    protected override void Commit(byte[] checkpoint) => Run("REPLACE INTO checkpoint VALUES (1, $1); COMMIT; BEGIN", checkpoint);

    protected override IStateImage OpenImage() => new Image(_database.ConnectionString, Applied);

    protected override void Load(Stream source)
    {
        using var reader = new BinaryReader(source, Encoding.UTF8, leaveOpen: true);
        Run("SAVEPOINT load; DELETE FROM accounts");
        try
        {
            while (reader.ReadBoolean())
            {
                Run("INSERT INTO accounts VALUES ($1, $2)", reader.ReadString(), reader.ReadInt64());
            }
        }
        catch
        {
            Run("ROLLBACK TO load");
            throw;
        }
    }

    private long? Apply(Transfer transfer)
    {
        if (transfer is not { From: not null, To: not null, Amount: > 0 } || (transfer.From != "bank" && BalanceOf(transfer.From) < transfer.Amount))
        {
            return null;
        }

        const string Add = "INSERT INTO accounts VALUES ($1, $2) ON CONFLICT DO UPDATE SET balance = balance + $2";
        Run(Add, transfer.From, -transfer.Amount);
        Run(Add, transfer.To, transfer.Amount - Fee);
        return BalanceOf(transfer.To);
    }

    private object? Run(string sql, params object[] values)
    {
        lock (_lock)
        {
            using SqliteCommand command = _database.CreateCommand();
            command.CommandText = sql;
            command.Parameters.AddRange(values.Select(static (value, i) => new SqliteParameter($"${i + 1}", value)));
            return command.ExecuteScalar();
        }
    }

    /// <summary>A query on a connection of its own. It sees the state of the moment it began, while later commands are applied.</summary>
    private sealed class Image : IStateImage
    {
        private readonly SqliteConnection _connection;
        private readonly SqliteDataReader _rows;

        public Image(string connectionString, LogPosition applied)
        {
            Applied = applied;
            _connection = new SqliteConnection(connectionString);
            _connection.Open();
            _rows = new SqliteCommand("SELECT name, balance FROM accounts ORDER BY name", _connection).ExecuteReader();
        }

        public LogPosition Applied { get; }

        public void WriteTo(Stream destination)
        {
            using var writer = new BinaryWriter(destination, Encoding.UTF8, leaveOpen: true);
            while (_rows.Read())
            {
                writer.Write(true);
                writer.Write(_rows.GetString(0));
                writer.Write(_rows.GetInt64(1));
            }

            writer.Write(false);
        }

        public void Dispose()
        {
            _rows.Dispose();
            _connection.Dispose();
        }
    }
}
