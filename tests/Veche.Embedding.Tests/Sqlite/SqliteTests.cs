using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Veche.Hosting;

namespace Veche.Embedding.Tests.Sqlite;

/// <summary>Members whose state is a SQLite database.</summary>
public sealed partial class SqliteTests : IAsyncLifetime
{
    private readonly Cluster<Shop> _cluster = new(1);
    private ShopRelease _release = new();

    public async ValueTask InitializeAsync()
    {
        _cluster.Services = (_, services) => services.AddSingleton(_release);
        _cluster.Options = static options => options with { TrailingEntries = 0 };
        await _cluster.StartAsync(1);
        await RunAsync("INSERT INTO orders (name) VALUES ('a'); INSERT INTO lines VALUES (1); INSERT INTO notes VALUES ('red apple')");
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(
        "would differ", "SELECT random()", "SELECT RandomBlob(4)", "SELECT datetime(0, 'unixepoch', 'localtime')", "SELECT datetime('2020-01-01', 'utc')",
        "SELECT datetime($1, 'localtime')", "INSERT INTO stamps (at) VALUES (1)", "SELECT total_changes()",
        "SELECT sqlite_version()", "SELECT 1; SELECT random()")]
    [InlineData(
        "is refused", "COMMIT", "ROLLBACK", "END", "RELEASE veche_command", "ATTACH ':memory:' AS other", "CREATE TEMP TABLE t (a)", "CREATE TABLE t (a)",
        "DROP TABLE lines", "PRAGMA reverse_unordered_selects = 1", "SELECT * FROM pragma_page_count", "DELETE FROM veche_checkpoint", "ANALYZE",
        "SELECT count(*) FROM VECHE_checkpoint")]
    [InlineData("Use ABORT", "INSERT OR /* all */ ROLLBACK INTO orders (name) VALUES ('a')")]
    [InlineData("at random", "INSERT INTO lines (rowid) VALUES (9223372036854775807)", "UPDATE lines SET rowid = 9223372036854775807")]
    [InlineData("constraint failed", "INSERT OR FAIL INTO orders (name) VALUES ('c'), ('a')", "INSERT INTO lines VALUES (99)")]
    public async Task Bad_SQL_fails_its_caller_and_changes_nothing(string named, params string[] statements)
    {
        foreach (string statement in statements)
        {
            Exception? end = await Record.ExceptionAsync(() => RunAsync($"INSERT INTO orders (name) VALUES ('b'); {statement}", "NoW"));
            Assert.True(end is CommandFailedException && end.Message.Contains(named, StringComparison.Ordinal), $"{statement}: {end}");
        }

        Assert.Equal("2", await RunAsync("INSERT INTO orders (name) VALUES ('or rollback') RETURNING id"));
        await _cluster.RestartAsync(1);
        Assert.Equal("a,or rollback", await NamesAsync());
    }

    [Fact]
    public async Task Dates_are_calculated_and_no_command_sees_what_the_connection_did_before()
    {
        Assert.Equal("0 0", await RunAsync("SELECT last_insert_rowid() || ' ' || changes()"));
        Assert.Equal("2024-02-29 86400 now", await RunAsync("SELECT concat_ws(' ', date($1, '-1 day'), unixepoch('1970-01-02'), strftime('now', $1))", "2024-03-01"));
        Assert.Null(await RunAsync("SELECT date($1)"));
        Assert.NotNull(await _cluster[1].ReadAsync(static shop => shop.Ask("SELECT datetime('now')")));
    }

    [Fact]
    public async Task EF_Core_has_transactions_and_its_keys_go_on_after_a_restore()
    {
        Assert.Equal(3, await _cluster[1].ProposeAsync(new Place(["b", "c"])));
        Assert.Null(await _cluster[1].ProposeAsync(new Place(["d", "a"])));
        await RunAsync("DELETE FROM orders WHERE id = 3");
        var backup = new MemoryStream();
        await _cluster[1].ExportAsync(backup);

        _cluster.Founders = [2];
        _cluster.ClusterId++;
        _cluster.BeforeStart = replica => replica.RestoreAsync(new MemoryStream(backup.ToArray()));
        await _cluster.CrashAsync(1);
        await _cluster.StartAsync(2);
        Assert.Equal(4, await _cluster[2].ProposeAsync(new Place(["e"])));
        Assert.Equal(3, await _cluster[2].ReadAsync(static shop => shop.CountWithEfCore()));
        Assert.Equal("red apple", await _cluster[2].ProposeAsync(new Sql("SELECT body FROM notes('apple')")));
    }

    [Fact]
    public async Task A_long_read_sees_one_state_and_delays_neither_commands_nor_a_migration()
    {
        _cluster.Options = static options => options with { HoldsActivation = true };
        await DeployAsync(new ShopRelease(Migration: "ALTER TABLE orders RENAME name TO title"));
        using SemaphoreSlim begun = new(0), mayEnd = new(0);
        Task<(int, string?)> read = Task.Run(() => _cluster[1].ReadLocal(shop =>
        {
            begun.Release();
            mayEnd.Wait();
            return (shop.ActiveVersion, shop.Names());
        }));
        await begun.WaitAsync();
        await RunAsync("INSERT INTO orders (name) VALUES ('b')");
        await _cluster[1].ActivateAsync();
        await _cluster[1].SnapshotAsync();
        Assert.Equal("b", await _cluster[1].ReadAsync(static shop => shop.Ask("SELECT max(title) FROM orders")));
        mayEnd.Release();
        Assert.Equal((1, "a"), await read);
    }

    [Fact]
    public async Task A_read_cannot_write_and_what_it_leaves_open_makes_no_later_one_stale()
    {
        Assert.Throws<SqliteException>(() => _cluster[1].ReadLocal(static shop => shop.Ask("DELETE FROM orders")));
        using SqliteCommand kept = _cluster[1].ReadLocal(static shop => shop.Leak()).CreateCommand();
        kept.CommandText = "SELECT 1";
        Assert.Throws<InvalidOperationException>(kept.ExecuteScalar);
        Assert.Same(kept.Connection, _cluster[1].ReadLocal(static shop => shop.Leak()));

        SqliteDataReader open = _cluster[1].ReadLocal(static shop => new SqliteCommand("SELECT * FROM orders", shop.Leak()).ExecuteReader());
        await RunAsync("INSERT INTO orders (name) VALUES ('b')");
        Assert.Equal("a,b", await NamesAsync());
        GC.KeepAlive(open);
    }

    [Fact]
    public async Task A_handler_cannot_close_the_connection_and_its_open_transaction_is_rolled_back()
    {
        await DeployAsync(new ShopRelease
        {
            Handler = static database =>
            {
                database.Dispose();
                database.BeginTransaction();
                SqliteCommand command = database.CreateCommand();
                command.CommandText = "INSERT INTO orders (name) VALUES ('b'), ('c') RETURNING id";
                return $"{command.ExecuteReader().Read()}";
            },
        });
        Assert.Equal("True", await _cluster[1].ProposeAsync(new Custom()));
        Assert.Equal("a", await NamesAsync());
    }

    [Fact]
    public async Task A_full_disk_is_no_result_even_when_the_handler_catches_it()
    {
        static void Write() => throw new SqliteException("database or disk is full", 13);
        await DeployAsync(new ShopRelease { Handler = static _ => Record.Exception(Write)?.Message });
        Task proposal = _cluster[1].ProposeAsync(new Custom(), "key").AsTask();
        await UntilAsync(() => _cluster[1].Stuck is not null || proposal.IsCompleted);
        Assert.IsType<IOException>(_cluster[1].Stuck?.Exception);
        Assert.Contains("disk", (await _cluster.HealthAsync(1)).Description, StringComparison.Ordinal);

        await DeployAsync(new ShopRelease { Handler = static _ => "written" });
        Assert.Equal("written", await _cluster[1].ProposeAsync(new Custom(), "key"));
    }

    [Fact]
    public async Task A_migration_that_rebuilds_a_table_keeps_the_rows_that_refer_to_it()
    {
        await DeployAsync(new ShopRelease(Migration: """
            CREATE TABLE rebuilt (id INTEGER PRIMARY KEY, name TEXT) STRICT; INSERT INTO rebuilt SELECT id, upper(name) FROM orders;
            DROP TABLE orders; ALTER TABLE rebuilt RENAME TO orders;
            ALTER TABLE orders ADD cents INTEGER NOT NULL DEFAULT 0 CHECK (cents >= 0); ALTER TABLE stamps DROP dice; CREATE INDEX days ON stamps (date(at))
            """));
        await _cluster[1].ActivateAsync();
        Assert.Equal("A", await RunAsync("SELECT name FROM lines JOIN orders ON id = ordered"));
        Assert.Equal("0", await RunAsync("DELETE FROM orders; SELECT count(*) FROM lines"));
        await _cluster.RestartAsync(1);
    }

    [Theory]
    [InlineData("INSERT INTO orders (name) VALUES ('a')")]
    [InlineData("DELETE FROM orders")]
    [InlineData("UPDATE orders SET name = random()")]
    public async Task A_migration_that_fails_is_rolled_back_and_the_old_release_returns(string statement)
    {
        await DeployAsync(new ShopRelease(Migration: $"DROP TABLE stamps; {statement}"));
        Assert.Equal("0", await RunAsync("SELECT count(*) FROM stamps"));
        await Assert.ThrowsAsync<CommandFailedException>(() => _cluster[1].ActivateAsync());
        await DeployAsync(new ShopRelease());
        Assert.Equal("a", await NamesAsync());
    }

    [Theory]
    [InlineData("name TEXT", "title TEXT", "table orders")]
    [InlineData("fts5(body);", "fts5(body); INSERT INTO stamps VALUES (1, 1)", "the SQL of version 1")]
    [InlineData("ordered INTEGER", "ordered REAL", "table lines")]
    [InlineData("fts5(body);", "fts5(body); CREATE INDEX more ON lines (ordered)", "index more")]
    [InlineData("CREATE TABLE stamps", "-- CREATE TABLE stamps", "table stamps")]
    public async Task A_schema_that_is_edited_without_a_migration_does_not_start(string old, string edited, string named)
    {
        var release = new ShopRelease(ShopRelease.First.Replace(old, edited, StringComparison.Ordinal));
        Assert.Contains(named, (await Assert.ThrowsAsync<HostStartException>(() => DeployAsync(release))).Message, StringComparison.Ordinal);
        _release = new ShopRelease(ShopRelease.First.Replace(", ", ", -- a comment\r\n", StringComparison.Ordinal));
        await _cluster.StartAsync(1);
        Assert.Equal("a", await NamesAsync());
    }

    [Fact]
    public async Task Members_compare_rows_and_not_pages_and_repair_the_one_that_differs()
    {
        _cluster.Options = static options => options with { TrailingEntries = 0, StateCheckInterval = TimeSpan.FromMilliseconds(50) };
        await _cluster.RestartAsync(1);
        await _cluster.StartAsync(2, 3);
        await _cluster[1].AddMemberAsync(2, _cluster.AddressOf(2));
        await _cluster[1].SnapshotAsync();
        await _cluster[1].AddMemberAsync(3, _cluster.AddressOf(3));
        await _cluster.AdvanceUntilAsync(() => Enumerable.Range(1, 3).All(id => ((ReplicaHost)_cluster[id].Host).Agreement.AgreedIndex > 0));
        await _cluster.CrashAsync(3);
        using (var outside = new SqliteConnection($"Data Source={_cluster.DirectoryOf(3)}/state/state.db;Pooling=false"))
        {
            outside.Open();
            new SqliteCommand("UPDATE orders SET name = 'z'", outside).ExecuteNonQuery();
        }

        await _cluster.StartAsync(3);
        await _cluster.AdvanceUntilAsync(() => ((ReplicaHost)_cluster[3].Host).Agreement.Repairs > 0);
        Assert.Equal("a", await _cluster[3].ReadAsync(static shop => shop.Names()));
        Assert.Contains(_cluster.Applications.Logged, static line => line.Contains("$state.orders", StringComparison.Ordinal));
    }

    private Task DeployAsync(ShopRelease release)
    {
        _release = release;
        return _cluster.RestartAsync(1);
    }

    private async Task<string?> RunAsync(string sql, string? value = null) => await _cluster[1].ProposeAsync(new Sql(sql, value));

    private async Task<string?> NamesAsync() => await _cluster[1].ReadAsync(static shop => shop.Names());
}
