using System.Globalization;
using Microsoft.Data.Sqlite;
using Veche.Embedding.Sqlite;
using Veche.Replica;

namespace Veche.Embedding.Tests.Sqlite;

/// <summary>The connection on which handlers run.</summary>
public sealed class WriterTests : IDisposable
{
    private const string Now = "2024-02-29 23:59:58.765";
    private const string Endless = "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT max(i) FROM n";

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-sqlite-").FullName;
    private readonly Writer _writer;
    private readonly LentConnection _reader;

    public WriterTests()
    {
        string path = Path.Combine(_directory, "state.db");
        _writer = new Writer(path, static _ => { });
        _writer.Connection.Run("CREATE TABLE items (id INTEGER PRIMARY KEY, parent REFERENCES items DEFERRABLE INITIALLY DEFERRED)");
        _writer.Commit(syncs: false);
        _reader = new LentConnection(path, SqliteOpenMode.ReadOnly);
    }

    public void Dispose()
    {
        _reader.Release();
        _writer.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public void A_command_is_kept_whole_or_not_at_all_and_readers_see_only_commits()
    {
        (Action Act, Type? Failure)[] endings =
        [
            (static () => { }, null),
            (() => Swallow("INSERT INTO items SELECT * FROM items"), null),
            (() => Swallow("COMMIT"), null),
            (static () => throw new FormatException(), typeof(FormatException)),
            (() => Run("INSERT INTO items VALUES (-1, -2)"), typeof(SqliteException)),
            (() => Run("INSERT INTO items (id) VALUES (9223372036854775807)"), typeof(NotSupportedException)),
            (() => Run("ANALYZE"), typeof(NotSupportedException)),
            (() => Swallow(Endless), typeof(InvalidOperationException)),
        ];
        var random = new Random(1);
        List<int> applied = [], committed = [];
        for (int id = 1; id <= 200; id++)
        {
            (Action act, Type? failure) = endings[random.Next(endings.Length)];
            Exception? thrown = Handle(isMigration: random.Next(4) == 0, () =>
            {
                Run($"INSERT INTO items (id) VALUES ({id})");
                act();
            });
            Assert.Equal(failure, thrown?.GetType());
            if (failure is null)
            {
                applied.Add(id);
            }

            if (random.Next(5) == 0)
            {
                _writer.Commit(syncs: false);
                committed = [.. applied];
            }

            Assert.Equal(applied, IdsAt(_writer.Connection));
            Assert.Equal(committed, IdsAt(_reader));
        }
    }

    [Fact]
    public void A_handler_that_goes_on_after_SQLite_has_ended_the_transaction_commits_nothing()
    {
        Assert.NotNull(Handle(isMigration: false, () =>
        {
            Swallow($"INSERT INTO items (id) {Endless}");
            Swallow("INSERT INTO items (id) VALUES (1)");
        }));
        Assert.Empty(IdsAt(_reader));
    }

    [Fact]
    public void Date_functions_give_what_SQLite_gives_for_the_time_of_the_command()
    {
        string[] functions = ["date(", "time(", "datetime(", "julianday(", "unixepoch(", "strftime('%J %f', "];
        (string Given, string Meant)[] times =
        [
            ("'now'", $"'{Now}'"), ("CAST('NoW' AS BLOB)", $"'{Now}'"), ("'subsec'", $"'{Now}', 'subsec'"), ("'2001-02-03'", "'2001-02-03'"), ("NULL", "NULL"),
        ];
        string[] modifiers = ["", ", '+1 day'", ", 'start of month', '-1 second'", ", 'now'"];
        (string Given, string Meant)[] calls =
        [
            .. from function in functions
               from time in times
               from modifier in modifiers
               select ($"{function}{time.Given}{modifier})", $"{function}{time.Meant}{modifier})"),
            .. functions.Select(static function => ($"{function.TrimEnd(',', ' ')})", $"{function}'{Now}')")),
            ("CURRENT_DATE", $"date('{Now}')"), ("CURRENT_TIME", $"time('{Now}')"), ("CURRENT_TIMESTAMP", $"datetime('{Now}')"),
            ("timediff('subsec', '2001-02-03')", $"timediff('{Now}', '2001-02-03')"), ("timediff('2001-02-03', 'now')", $"timediff('2001-02-03', '{Now}')"),
            ("strftime('now', 'now')", "'now'"),
        ];
        Assert.All(calls, call => Assert.Null(Handle(isMigration: false, () => Assert.Equal(_reader.Run($"SELECT {call.Meant}"), Run($"SELECT {call.Given}")))));
    }

    private static List<int> IdsAt(LentConnection database) => database.Query("SELECT id FROM items ORDER BY id", static row => row.GetInt32(0));

    private object? Run(string sql) => _writer.Connection.Run(sql);

    private void Swallow(string sql) => _ = Record.Exception(() => Run(sql));

    /// <summary>Returns why the command has failed, or null.</summary>
    private Exception? Handle(bool isMigration, Action handler)
    {
        long unixMs = DateTimeOffset.Parse($"{Now}Z", CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();
        _writer.Begin(isMigration, new CommandContext(unixMs, session: 1, index: 1), maxSteps: 50_000);
        Exception? thrown = Record.Exception(handler) ?? Record.Exception(_writer.End);
        if (thrown is not null)
        {
            Assert.True(_writer.TryRollBack(ref thrown) || _writer.TryBeginAgain());
        }

        return thrown;
    }
}
