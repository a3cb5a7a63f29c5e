using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Time.Testing;
using Veche.Embedding.Sqlite;
using Veche.Raft;

namespace Veche.Embedding.Tests.Sqlite;

/// <summary>The connections that are lent to an application, and the write-ahead log that they hold.</summary>
public sealed class ConnectionTests : IDisposable
{
    private const string Count = "SELECT count(*) FROM items";

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-sqlite-").FullName;
    private readonly List<SqliteConnection> _opened = [];
    private readonly Random _random = new(1);
    private readonly Writer _writer;
    private readonly ReaderPool _readers;

    public ConnectionTests()
    {
        string path = Path.Combine(_directory, "state.db");
        _writer = new Writer(path, static _ => { });
        _readers = new ReaderPool(path, _opened.Add);
        Commit("CREATE TABLE items AS VALUES (1), (2)");
    }

    private int OpenReaders => _opened.Count(static connection => connection.Handle is not null);

    public void Dispose()
    {
        _readers.Dispose();
        _writer.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public void A_reader_sees_the_commit_before_it_was_taken_and_up_to_eight_unaltered_ones_are_used_again()
    {
        (Func<LentConnection, object?> Act, bool Spoils)[] uses =
        [
            (static reader => reader.Run(Count), false),
            (static reader => reader.BeginTransaction(), false),
            (static reader => CommandOf(reader, "SELECT * FROM items").ExecuteReader(), false),
            (static reader => new SqliteCommand("SELECT * FROM items", reader).ExecuteReader(), true),
            (static reader => reader.Run("CREATE TEMP TABLE items (a); SELECT 1"), true),
            (static reader => reader.Run("PRAGMA case_sensitive_like = 1"), true),
        ];
        long rows = 2;
        int idle = 0;
        foreach (int atOnce in new[] { 1, 3, 30, 2, 5, 12 })
        {
            List<(LentConnection Reader, bool IsImage, long Rows)> taken = [];
            while (taken.Count < atOnce)
            {
                bool isImage = _random.Next(6) == 0;
                taken.Add((_readers.Take(isImage), isImage, rows++));
                Commit("INSERT INTO items VALUES (0)");
                idle -= isImage || idle == 0 ? 0 : 1;
                Assert.Equal(idle + taken.Count, OpenReaders);
            }

            foreach ((LentConnection reader, bool isImage, long seen) in taken)
            {
                (Func<LentConnection, object?> act, bool spoils) = uses[_random.Next(uses.Length)];
                reader.Lend();
                Assert.Equal(seen, reader.Run(Count));
                object? left = act(reader);
                _readers.Return(reader, isImage);
                GC.KeepAlive(left);
                idle += isImage || spoils || idle == 8 ? 0 : 1;
            }

            Assert.Equal(idle, OpenReaders);
        }

        LentConnection late = _readers.Take();
        _readers.Dispose();
        _readers.Return(late);
        Assert.Equal(0, OpenReaders);
    }

    [Fact]
    public void A_connection_that_fails_or_was_for_one_call_is_closed()
    {
        List<Exception> reported = [];
        _readers.OnError = reported.Add;
        Commit("DROP TABLE veche_counter");
        Assert.Equal([Assert.Throws<SqliteException>(() => _readers.Take())], reported);
        Assert.False(LentConnection.With(":memory:", SqliteOpenMode.Memory, _opened.Add, static database => database.IsLent));
        Assert.Throws<SqliteException>(() => new LentConnection(":memory:", SqliteOpenMode.Memory, connection =>
        {
            _opened.Add(connection);
            CommandOf(connection, "nonsense").ExecuteNonQuery();
        }));
        Assert.Throws<SqliteException>(() => new Writer(":memory:", connection =>
        {
            _opened.Add(connection);
            CommandOf(connection, "PRAGMA query_only = 1").ExecuteNonQuery();
        }));
        Assert.Equal((4, 0), (_opened.Count, OpenReaders));
    }

    [Fact]
    public void All_statements_of_a_text_run_and_the_error_of_any_is_thrown()
    {
        LentConnection database = _writer.Connection;
        Func<string, object?>[] ways = [sql => database.Run(sql), sql => database.Query(sql, static row => row[0]).Single()];
        foreach (Func<string, object?> run in ways)
        {
            long before = (long)run($"{Count}; SELECT 8; SELECT 9; INSERT INTO items VALUES (0)")!;
            Assert.Equal(before + 1, run(Count));
            Assert.Throws<SqliteException>(() => run("SELECT 1; SELECT 2; SELECT 3; SELECT json('{')"));
        }

        Assert.Equal((null, null, 5L), (database.Run("SELECT NULL"), database.Run("SELECT 1 WHERE 0"), database.Run("SELECT ifnull($1, $2 - $3)", null, 7, 2)));
    }

    [Fact]
    public void Up_to_256_texts_stay_prepared_and_one_may_run_within_itself()
    {
        LentConnection.With(":memory:", SqliteOpenMode.Memory, configure: null, static database =>
        {
            SqliteCommand[] Prepare() => [.. Enumerable.Range(0, 300).Select(i => database.Run($"VALUES ({i}), ($1)", [], static command => command))];
            Assert.Equal(256, Prepare().Intersect(Prepare()).Count());
            const string Text = "VALUES (1), ($1)";
            Assert.Equal([2, 6], database.Query(Text, outer => database.Query(Text, static inner => inner.GetInt32(0), outer[0]).Sum(), 5));
            return true;
        });
    }

    [Fact]
    public void A_connection_serves_only_while_it_is_lent_and_keeps_only_what_was_committed()
    {
        LentConnection database = _writer.Connection;
        long rows = 2;
        foreach (string end in _random.GetItems(["commit", "rollback", "leave"], 12))
        {
            database.Lend();
            SqliteTransaction transaction = database.BeginTransaction();
            database.Run("INSERT INTO items VALUES (0)");
            Action? finish = end switch { "commit" => transaction.Commit, "rollback" => transaction.Rollback, _ => null };
            finish?.Invoke();
            SqliteDataReader[] left = [CommandOf(database, Count).ExecuteReader(), CommandOf(database, Count).ExecuteReader()];
            database.TakeBack();
            rows += end == "commit" ? 1 : 0;
            Assert.Equal((rows, true), (database.Run(Count), left.All(static reader => reader.IsClosed)));
            Assert.Throws<InvalidOperationException>(CommandOf(database, Count).ExecuteScalar);
        }
    }

    [Fact]
    public void A_long_log_is_emptied_when_no_read_runs_and_may_double_when_that_fails()
    {
        const long Max = WalLimit.MaxBytes;
        using FileStream file = File.Create(Path.Combine(_directory, "wal"));
        var time = new FakeTimeProvider();
        var wal = new WalLimit(file.Name) { Time = time, Patience = TimeSpan.Zero };
        long limit = Max;
        void Resize(long bytes)
        {
            file.SetLength(bytes);
            wal.Measure();
            limit = bytes <= Max ? Max : limit;
        }

        foreach (long bytes in _random.GetItems([Max, Max + 1, (2 * Max) + 2, (2 * Max) + 3], 200))
        {
            (bool hasRead, bool hasImage, int busyAttempts, int attempts) = (_random.Next(3) == 0, _random.Next(4) == 0, _random.Next(3), 0);

            // Neither a long image nor the reads of earlier rounds make it wait.
            long begunAt = wal.BeginRead(isImage: true);
            long? read = hasRead ? wal.BeginRead(isImage: false) : null, image = hasImage ? wal.BeginRead(isImage: true) : null;
            time.Advance(TimeSpan.FromHours(1));
            wal.EndRead(isImage: true, begunAt);
            Resize(bytes);
            bool isExceeded = bytes > limit && !hasImage, isEmptied = isExceeded && !hasRead && busyAttempts < 2;
            Assert.Equal(isExceeded, wal.IsExceeded);
            wal.Enforce(() => Resize(attempts++ < busyAttempts ? bytes : 0));
            limit = isExceeded && !isEmptied ? 2 * bytes : limit;
            Assert.Equal((isEmptied ? 0 : bytes, false, false), (wal.Bytes, wal.IsExceeded, wal.IsWaiting));
            foreach ((bool isImage, long? since) in new[] { (true, image), (false, read) }.Where(static use => use.Item2 is not null))
            {
                wal.EndRead(isImage, since!.Value);
            }
        }
    }

    [Fact]
    public void A_check_of_the_database_ends_with_its_callers_exception_and_leaves_no_hook_behind()
    {
        Commit("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 2000) INSERT INTO items SELECT i FROM n");
        LentConnection reader = _readers.Take();
        Assert.Throws<FormatException>(() => IntegrityCheck.Require(reader, static () => throw new FormatException()));
        Assert.Equal(2000L, reader.Run("SELECT max(column1 + 0) FROM items"));
        _readers.Return(reader);
    }

    [Fact]
    public void An_image_is_written_once_and_replaces_a_database_only_when_it_is_complete()
    {
        string scratch = Path.Combine(_directory, "scratch");
        using var image = new DatabaseImage(_readers, scratch, LogPosition.Zero);
        Commit("DELETE FROM items");
        using var written = new MemoryStream();
        image.WriteTo(written);
        Assert.Equal(0, OpenReaders);
        Assert.Throws<InvalidOperationException>(() => image.WriteTo(Stream.Null));

        byte[] bytes = written.ToArray();
        void Load(byte[] source) => ScratchFile.Use(scratch, path => Assert.Null(DatabaseImage.Load(new MemoryStream(source), _writer, path, static _ => { })));
        Assert.Throws<InvalidDataException>(() => Load([0, .. bytes[1..]]));
        Assert.All([bytes[..12], bytes[..^1], bytes[..^4096], [.. bytes, 0]], source => Assert.Throws<EndOfStreamException>(() => Load(source)));
        Assert.Equal(0L, _writer.Connection.Run(Count));
        byte[] keepAlive = new byte[8 + (256 << 10)];
        Load([.. bytes[..8], .. keepAlive, .. keepAlive, .. bytes[8..]]);
        Assert.Equal(2L, _writer.Connection.Run(Count));
        Assert.Empty(Directory.GetFiles(scratch));
    }

    [Theory]
    [InlineData("", null, 2)]
    [InlineData("INSERT INTO items VALUES (1); INSERT INTO own VALUES (1, x'07')", null, 1)]
    [InlineData("INSERT INTO items VALUES (1)", "no checkpoint", 2)]
    [InlineData("INSERT INTO own VALUES (1, x'07'), (2, x'08')", "more than a checkpoint", 2)]
    [InlineData("INSERT INTO own VALUES (x'07', x'08')", "more than a checkpoint", 2)]
    [InlineData("DROP TABLE own", "no such table", 2)]
    public void Another_database_is_adopted_only_with_exactly_one_checkpoint(string sql, string? refusal, long rows)
    {
        string foreign = Path.Combine(_directory, "foreign.db"), scratch = Path.Combine(_directory, "scratch");
        LentConnection.With(foreign, SqliteOpenMode.ReadWriteCreate, configure: null, database =>
            database.Run($"PRAGMA synchronous = OFF; PRAGMA journal_mode = WAL; CREATE TABLE items (a); CREATE TABLE own (a, b); {sql}"));
        Exception? thrown = Record.Exception(() => DatabaseImage.Adopt(foreign, "own", _writer, scratch));
        Assert.Contains(refusal ?? "adopted", ((IOException?)thrown)?.Message ?? "adopted", StringComparison.Ordinal);
        Assert.Equal(rows, _writer.Connection.Run(Count));
        Assert.True(rows == 2 || _writer.Connection.Run("SELECT hex(bytes) FROM veche_checkpoint") is "07");
        Assert.Empty(Directory.GetFiles(scratch));
    }

    private static SqliteCommand CommandOf(SqliteConnection connection, string sql)
    {
        SqliteCommand command = connection.CreateCommand();
        command.CommandText = sql;
        return command;
    }

    private void Commit(string sql)
    {
        _writer.Connection.Run(sql);
        _writer.Commit(syncs: false);
    }
}
