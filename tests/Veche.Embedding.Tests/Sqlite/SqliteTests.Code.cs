using System.Globalization;
using Microsoft.Data.Sqlite;
using Veche.Hosting;

namespace Veche.Embedding.Tests.Sqlite;

/// <summary>What usual code does in a handler, a migration or a read.</summary>
public sealed partial class SqliteTests
{
    private const string Endless = "WITH RECURSIVE up(n) AS (SELECT 1 UNION ALL SELECT n FROM up) SELECT count(*) FROM up";

    private static readonly Dictionary<string, Func<SqliteConnection, string?>> Mistakes = new()
    {
        ["a second context within a query"] = static database =>
        {
            using var outer = new Shop.ShopContext(database);
            return $"{outer.Orders.AsEnumerable().Sum(_ => new Shop.ShopContext(database).Orders.Count())}";
        },
        ["a disposed context"] = static database =>
        {
            var context = new Shop.ShopContext(database);
            IQueryable<Shop.Order> lazy = context.Orders.Where(static order => order.Id > 0);
            context.Dispose();
            return $"{lazy.Count()}";
        },
        ["a row that its full-text index never had"] = Running("DELETE FROM orders WHERE name = 'a'"),
        ["a rollback on a conflict"] = Running("INSERT OR ROLLBACK INTO orders (name) VALUES ('a')"),
        ["an endless query"] = Running(Endless),
        ["an endless write"] = Running($"UPDATE orders SET name = ({Endless})"),
        ["an endless write whose error is caught"] = static database => Record.Exception(() => Running($"UPDATE orders SET name = ({Endless})")(database))?.Message,
    };

    public static TheoryData<string> EachMistake => [.. Mistakes.Keys];

    [Theory]
    [MemberData(nameof(EachMistake))]
    public async Task A_mistake_fails_its_caller_and_keeps_the_commands_before_it(string mistake)
    {
        const string Search = """
            CREATE VIRTUAL TABLE search USING fts5(name, content = orders, content_rowid = id);
            CREATE TRIGGER forget AFTER DELETE ON orders BEGIN INSERT INTO search (search, rowid, name) VALUES ('delete', old.id, old.name); END
            """;
        await ActivateAsync(new ShopRelease(Migration: Search) { Handler = Mistakes[mistake] });
        await _cluster[1].SnapshotAsync();
        await RunAsync("INSERT INTO orders (name) VALUES ('b')");
        string? stamp = await _cluster[1].ProposeAsync(new Stamp());
        await AssertFailsAloneAsync();
        await AssertFailsAloneAsync();

        Assert.Equal(stamp, await RunAsync("SELECT group_concat(at || ' ' || dice) FROM stamps"));
        Assert.Equal("a,b", await NamesAsync());
        await _cluster[1].ExportAsync(Stream.Null);
    }

    [Fact]
    public async Task The_database_refuses_another_thread_that_the_handler_waits_for()
    {
        Shop? running = null;
        await DeployAsync(new ShopRelease { Handler = _ => Task.Factory.StartNew(running!.Names, default, TaskCreationOptions.LongRunning, TaskScheduler.Default).Result });
        running = _cluster[1].ReadLocal(static shop => shop);
        await AssertFailsAloneAsync();
    }

    [Fact]
    public async Task A_handler_that_does_not_return_is_shown_until_it_does()
    {
        using SemaphoreSlim begun = new(0), mayEnd = new(0);
        _cluster.Options = static options => options with { RequestTimeoutMs = 600_000 };
        await DeployAsync(new ShopRelease { Handler = _ => $"{begun.Release()} {mayEnd.Wait(Timeout.Infinite)}" });
        Task proposal = _cluster[1].ProposeAsync(new Custom()).AsTask();
        await begun.WaitAsync();
        StuckEntry? early = _cluster[1].Stuck;
        await ManualHosts.AdvanceAsync(_cluster[1].Host, TimeSpan.FromSeconds(31));
        StuckEntry? late = _cluster[1].Stuck;
        mayEnd.Release();
        await proposal;
        Assert.Equal((null, "custom", null), (early, late?.Command, _cluster[1].Stuck));
    }

    [Fact]
    public async Task A_violated_constraint_takes_one_entry_and_stays_failed()
    {
        var duplicate = new Sql("INSERT INTO orders (name) VALUES ('b'); INSERT INTO orders (name) VALUES ('a')");
        long before = _cluster[1].Host.Status.AppliedIndex;
        CommandFailedException failed = await Assert.ThrowsAsync<CommandFailedException>(async () => await _cluster[1].ProposeAsync(duplicate, "key"));
        Assert.IsType<SqliteException>(failed.InnerException);
        await RunAsync("UPDATE orders SET name = 'z'");
        Assert.Equal(before + 2, _cluster[1].Host.Status.AppliedIndex);

        // First from the log, then from the checkpoint that the read has committed.
        for (int round = 0; round < 2; round++)
        {
            await _cluster.RestartAsync(1);
            await Assert.ThrowsAsync<CommandFailedException>(async () => await _cluster[1].ProposeAsync(duplicate, "key"));
            Assert.Equal("z", await NamesAsync());
        }
    }

    [Fact]
    public async Task Time_and_ids_are_the_same_in_a_replay_and_at_another_member()
    {
        const string Times = """
            INSERT INTO stamps (dice) VALUES (concat_ws(',',
                current_date || ' ' || current_time, date() || ' ' || time(CAST('now' AS BLOB)), datetime($1), strftime('%F %T'),
                substr(datetime('subsec'), 1, 19), datetime('now' || char(0) || 'x', timediff('now', $1))))
            RETURNING at || ',' || dice
            """;
        const string All = "SELECT group_concat(at || dice) FROM stamps";
        Assert.Single((await RunAsync(Times, "NoW"))!.Split(',').Distinct());
        string[] stamps = $"{await _cluster[1].ProposeAsync(new Stamp())} {await _cluster[1].ProposeAsync(new Stamp())}".Split(' ');
        Assert.NotEqual("0", stamps[0]);
        Assert.Equal(4, stamps.Distinct().Count(static text => Guid.TryParse(text, out Guid id) && id.Version == 7));
        string? stored = await RunAsync(All);

        await _cluster.RestartAsync(1);
        await _cluster.StartAsync(2);
        await _cluster[1].AddMemberAsync(2, _cluster.AddressOf(2));
        Assert.Equal((stored, stored), (await RunAsync(All), await _cluster[2].ReadAsync(static shop => shop.Ask(All))));
    }

    [Theory]
    [InlineData("CREATE INDEX days ON stamps (date(at))")]
    [InlineData("ALTER TABLE stamps ADD day AS (lower(at) || DATE(at))")]
    public async Task The_time_gets_into_no_index_or_generated_column(string migration)
    {
        await RunAsync("SELECT date('now')");
        await ActivateAsync(new ShopRelease(Migration: $"{migration}; CREATE TABLE other (a AS (1 + (1)), b DEFAULT (datetime('now')))"));
        await Assert.ThrowsAsync<CommandFailedException>(() => RunAsync("INSERT INTO stamps VALUES ($1, 1) RETURNING *", "now"));
        Assert.NotNull(await RunAsync("INSERT INTO other DEFAULT VALUES RETURNING b"));
    }

    [Fact]
    public async Task Every_connection_has_the_same_functions_settings_and_culture()
    {
        const string Probe = "SELECT fold('a') || ('abc' REGEXP 'b') || ('a' LIKE 'A')";
        var german = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        german.NumberFormat.NumberDecimalSeparator = ",";
        CultureInfo.CurrentCulture = german;
        static string Half() => 0.5.ToString(CultureInfo.CurrentCulture);
        await ActivateAsync(new ShopRelease(Migration: "CREATE INDEX folded ON orders (fold(name))") { Handler = static _ => Half() });

        _cluster[1].ReadLocal(static shop => shop.Ask("PRAGMA case_sensitive_like = ON"));
        Assert.Equal(("A11", "A11"), (await RunAsync(Probe), _cluster[1].ReadLocal(static shop => shop.Ask(Probe))));
        Assert.Equal(("0.5", "0.5", "0,5"), (await _cluster[1].ProposeAsync(new Custom()), _cluster[1].ReadLocal(static _ => Half()), Half()));
    }

    [Fact]
    public async Task Migrations_that_need_rows_or_their_own_version_block_no_later_start()
    {
        var third = new ShopRelease(Migration: "SELECT 1") { Later = [static shop => shop.Ask($"CREATE TABLE at{shop.ActiveVersion} (a)"), static _ => { }] };
        await ActivateAsync(third);
        ShopRelease fifth = third with { Later = [.. third.Later, static shop => shop.Ask("CREATE TABLE t (n NOT NULL); INSERT INTO t SELECT sum(id) FROM orders")] };
        await ActivateAsync(fifth);
        await _cluster.RestartAsync(1);
        await ActivateAsync(fifth with { Later = [.. fifth.Later, static _ => { }] });
        Assert.Equal("1", await RunAsync("SELECT n + (SELECT count(*) FROM at3) FROM t"));
    }

    [Fact]
    public async Task A_generated_script_runs_unedited_and_fails_as_a_whole()
    {
        const string Script = """
            BEGIN TRANSACTION;
            CREATE TABLE "ef_temp_orders" (id INTEGER PRIMARY KEY, name TEXT, at TEXT DEFAULT (CURRENT_TIMESTAMP));
            INSERT INTO "ef_temp_orders" (id, name) SELECT id, name FROM orders;
            COMMIT;
            PRAGMA foreign_keys = 0;
            BEGIN TRANSACTION;
            DROP TABLE orders;
            ALTER TABLE "ef_temp_orders" RENAME TO orders;
            COMMIT;
            PRAGMA foreign_keys = 1;
            """;
        await Assert.ThrowsAsync<CommandFailedException>(() => ActivateAsync(new ShopRelease(Migration: $"{Script} SELECT missing")));
        Assert.Contains("missing", ((IReplicaHealth)_cluster[1]).MigrationFailure?.Message, StringComparison.Ordinal);
        Assert.Equal("2", await RunAsync("SELECT count(*) FROM pragma_table_info('orders')"));
        await ActivateAsync(new ShopRelease(Migration: Script));
        Assert.Equal("19", await RunAsync("SELECT length(at) FROM lines JOIN orders ON id = ordered"));
    }

    private static Func<SqliteConnection, string?> Running(string sql) => database => $"{new SqliteCommand(sql, database).ExecuteScalar()}";

    private async Task ActivateAsync(ShopRelease release)
    {
        await DeployAsync(release);
        await _cluster[1].ActivateAsync();
    }

    private async Task AssertFailsAloneAsync()
    {
        Task proposal = _cluster[1].ProposeAsync(new Custom()).AsTask();
        await UntilAsync(() => _cluster[1].Stuck is not null || proposal.IsCompleted);
        Assert.Null(_cluster[1].Stuck?.Exception);
        await Assert.ThrowsAsync<CommandFailedException>(() => proposal);
    }
}
