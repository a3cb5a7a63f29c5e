using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Primitives;
using Veche.Embedding.Sqlite;
using Veche.Embedding.Sqlite.Changes;
using Veche.Hosting;
using Veche.Pages;

namespace Veche.Embedding.EntityFrameworkCore.Tests;

/// <summary>Notifications of commits, by table.</summary>
public sealed class ChangeTests
{
    private static readonly string[] Tables = ["rows", "keyed", "child", "logged", "text"];

    /// <summary>The model is each table's content, read with SQL. Several commits may lie between two comparisons.</summary>
    [Theory]
    [InlineData(512, "NONE")]
    [InlineData(1024, "FULL", Traits = ["Category", "Slow"])]
    [InlineData(4096, "NONE", Traits = ["Category", "Slow"])]
    [InlineData(4096, "FULL")]
    [InlineData(65536, "NONE", Traits = ["Category", "Slow"])]
    public async Task Every_changed_table_is_found_and_none_that_no_statement_touched(int pageBytes, string autoVacuum)
    {
        await using Databases databases = await Databases.StartAsync(1, $"""
            PRAGMA page_size = {pageBytes}; PRAGMA auto_vacuum = {autoVacuum};
            CREATE TABLE rows (k INTEGER PRIMARY KEY, v); CREATE TABLE keyed (k PRIMARY KEY, v) WITHOUT ROWID; CREATE TABLE other (k INTEGER PRIMARY KEY, v);
            CREATE TABLE child (k INTEGER PRIMARY KEY REFERENCES rows ON DELETE CASCADE, v); CREATE TABLE logged (k, v); CREATE VIRTUAL TABLE text USING fts5(
                k, v);
            CREATE TRIGGER logs AFTER DELETE ON other BEGIN INSERT INTO logged VALUES (old.k, 0); END
            """);
        DatabaseMember member = DatabaseRegistration.Of(databases.Cluster[1]).Member;
        using SqliteConnection connection = databases.Open(1);
        var (random, diff) = (new Random(pageBytes + autoVacuum.Length), new TableDiff(member));
        string[] Contents() => [.. Tables.Select(table => connection.Run($"SELECT hex(k), hex(v) FROM {table}"))];
        string[] before = Contents();
        for (int round = 0; round < 120; round++)
        {
            using PinnedState earlier = member.Store.Pin();
            List<string> touched = [.. Enumerable.Range(0, random.Next(1, 3)).SelectMany(_ => Change(connection, random, pageBytes))];
            using PinnedState later = member.Store.Pin();
            string[] after = Contents();
            HashSet<string> found = diff.Between(earlier.State, later.State, Tables)!;
            Assert.Subset(found, Tables.Where((_, i) => before[i] != after[i]).ToHashSet());

            // With auto_vacuum, a commit moves other tables' pages.
            Assert.Subset((autoVacuum == "FULL" ? Tables : [.. touched]).ToHashSet(), found);
            before = after;
        }
    }

    [Fact]
    public async Task Every_member_is_told_once_it_can_read_the_commit_and_no_listener_delays_another()
    {
        await using Databases databases = await Databases.StartAsync(schema: "CREATE TABLE a (v); CREATE TABLE b (v); CREATE TABLE c (v)");
        using var released = new ManualResetEventSlim();
        await databases.RunAsync(3, "SELECT * FROM a");
        IReplica<ReplicatedSqlite> replica = databases.Cluster[3];
        await using IAsyncEnumerator<TableChange> changes = replica.WatchTablesAsync(["a", "B"]).GetAsyncEnumerator();
        Assert.Equal("anything: a B", await NextAsync(changes));

        IChangeToken ofB = replica.GetChangeToken("b");
        using IDisposable blocks = replica.GetChangeToken("a", "b").RegisterChangeCallback(_ => released.Wait(), null);
        await databases.RunAsync(1, "INSERT INTO c VALUES (1); INSERT INTO a VALUES (1)");
        Assert.Equal("a", await NextAsync(changes));
        Assert.Equal("1", await databases.RunAsync(3, "SELECT v FROM a", ";Vfs=veche-stale"));
        Assert.False(ofB.HasChanged);

        // Neither the callback nor the stream takes these.
        await databases.RunAsync(2, "INSERT INTO a VALUES (2); INSERT INTO a VALUES (3); INSERT INTO b VALUES (1)");
        await UntilAsync(() => ofB.HasChanged);
        released.Set();
        while (await NextAsync(changes) is var told && told != "a B" && told != "B")
        {
            Assert.Equal("a", told);
        }

        await databases.RunAsync(1, "ALTER TABLE c ADD w");
        Assert.Equal("anything: a B", await NextAsync(changes));

        IChangeToken last = replica.GetChangeToken("b");
        await databases.Cluster.CrashAsync(3);
        Assert.True(last.HasChanged);
        await Assert.ThrowsAsync<RefusedException>(() => NextAsync(changes));
    }

    [Fact]
    public async Task After_a_snapshot_anything_may_have_changed()
    {
        await using var databases = new Databases { Options = static options => options with { TrailingEntries = 0 } };
        await databases.Cluster.StartAsync(1, 2, 3);
        await databases.RunAsync(1, "CREATE TABLE a (v); CREATE TABLE b (v)");
        (int leader, int follower, _) = await databases.RolesAsync();
        await databases.TakeTurnAsync(leader);
        await databases.RunAsync(follower, "SELECT * FROM a");
        await using IAsyncEnumerator<TableChange> changes = databases.Cluster[follower].WatchTablesAsync(["a"]).GetAsyncEnumerator();
        await NextAsync(changes);

        databases.CutOff(follower);
        await databases.RunAsync(leader, $"INSERT INTO b VALUES (1); INSERT INTO a SELECT zeroblob(3000) FROM {Sql.Numbers(5)}");
        await databases.Cluster[leader].SnapshotAsync();
        await UntilAsync(() => databases.HostOf(leader).Status.FirstIndex > databases.HostOf(follower).Status.LastIndex + 1);
        databases.Heal();
        Assert.Equal("anything: a", await NextAsync(changes));

        // This changes only a page that came with the snapshot.
        await databases.RunAsync(leader, "UPDATE a SET v = randomblob(3000) WHERE rowid = 4");
        Assert.EndsWith("a", await NextAsync(changes));
    }

    [Fact]
    public async Task A_name_that_is_no_table_matches_every_commit()
    {
        await using Databases databases = await Databases.StartAsync(1, "CREATE TABLE a (v); CREATE VIEW seen AS SELECT * FROM a");
        for (int commit = 0; commit < 2; commit++)
        {
            IChangeToken token = databases.Cluster[1].GetChangeToken("seen", "missing");
            await databases.RunAsync(1, "INSERT INTO a VALUES (1)");
            await UntilAsync(() => token.HasChanged);
        }

        Assert.All(["'seen' is watched", "'missing' is watched"], text =>
            Assert.Single(databases.Cluster.Applications.Logged, line => line.Contains(text, StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Watches_need_names_and_their_number_is_limited()
    {
        await using Databases databases = await Databases.StartAsync(1);
        IReplica<ReplicatedSqlite> replica = databases.Cluster[1];
        Assert.Throws<ArgumentException>(() => replica.GetChangeToken());
        Assert.Throws<ArgumentException>(() => replica.GetChangeToken("t", ""));
        for (int i = 0; i < 1024; i++)
        {
            replica.GetChangeToken("t", $"u{i}");
        }

        Assert.Throws<InvalidOperationException>(() => replica.GetChangeToken("t"));
        Assert.False(replica.GetChangeToken("U7", "T", "t").HasChanged);
    }

    [Fact]
    public async Task Anything_may_have_changed_while_the_schema_is_not_the_one_of_both_versions()
    {
        await using Databases databases = await Databases.StartAsync(1, "CREATE TABLE a (v); CREATE TABLE b (v)");
        DatabaseMember member = DatabaseRegistration.Of(databases.Cluster[1]).Member;
        using SqliteConnection connection = databases.Open(1);
        var diff = new TableDiff(member);
        string Compare(string sql, string afterwards = "SELECT 1")
        {
            using PinnedState earlier = member.Store.Pin();
            connection.Run(sql);
            using PinnedState later = member.Store.Pin();
            connection.Run(afterwards);
            return diff.Between(earlier.State, later.State, ["a", "b"]) is { } changed ? string.Join(' ', changed) : "anything";
        }

        Assert.Equal("a", Compare("INSERT INTO a VALUES (1)"));
        Assert.Equal("anything", Compare("ALTER TABLE a RENAME TO c; ALTER TABLE b RENAME TO a; ALTER TABLE c RENAME TO b"));
        Assert.Equal("anything", Compare("INSERT INTO a VALUES (1)", afterwards: "CREATE TABLE é (v)"));
        Assert.Equal("a", Compare("INSERT INTO a VALUES (1)"));
        Assert.Equal("", Compare("INSERT INTO é VALUES (1)"));
        Assert.Equal("anything", Compare("CREATE TABLE É (v)"));
        Assert.Equal("anything", Compare("INSERT INTO a VALUES (1)"));
        Assert.Equal("anything", Compare("DROP TABLE a; DROP TABLE b; DROP TABLE é; DROP TABLE É"));
        Assert.Equal("", Compare("SELECT 1"));
    }

    private static async Task<string> NextAsync(IAsyncEnumerator<TableChange> changes)
    {
        Assert.True(await changes.MoveNextAsync());
        return (changes.Current.MayBeAnything ? "anything: " : null) + string.Join(' ', changes.Current.Tables.Order(StringComparer.OrdinalIgnoreCase));
    }

    /// <summary>Commits something, and returns the tables that it may touch.</summary>
    private static string[] Change(SqliteConnection connection, Random random, int pageBytes)
    {
        string table = random.GetItems(["rows", "rows", "keyed", "keyed", "other", "other"], 1)[0];
        (int key, int bytes) = (random.Next(300), random.GetItems([3, 40, pageBytes / 4, pageBytes - 36, pageBytes, 3 * pageBytes], 1)[0] + random.Next(4));
        string Key(string number) => table == "keyed" ? $"printf('%03d%.*c', {number}, {random.GetItems([1, pageBytes / 2], 1)[0]}, 'k')" : number;
        switch (random.Next(8))
        {
            case < 3:
                connection.Run($"INSERT OR IGNORE INTO {table} SELECT {Key($"{key} + i")}, zeroblob({bytes}) FROM {Sql.Numbers(bytes > 2000 ? 2 : 60)}");
                return [table];
            case 3:
                connection.Run($"DELETE FROM {table}" + (random.Next(4) == 0 ? null : $" WHERE CAST(k AS INTEGER) BETWEEN {key} AND {key + 60}"));
                return [table, table == "rows" ? "child" : table == "other" ? "logged" : table];
            case 4:
                // The same length, and only the last byte, which is on an overflow page.
                connection.Run($"UPDATE {table} SET v = CAST(zeroblob(length(v) - 1) || char({1 + (key % 100)}) AS BLOB) "
                    + $"WHERE k = (SELECT k FROM {table} ORDER BY length(v) DESC)");
                return [table];
            case 5 when connection.Run("SELECT k FROM rows ORDER BY length(v) DESC LIMIT 1") is [_, ..] row:
                using (var blob = new SqliteBlob(connection, "rows", "v", long.Parse(row)))
                {
                    blob.Position = random.NextInt64(blob.Length);
                    blob.WriteByte((byte)key);
                }

                return ["rows"];
            case 6:
                connection.Run("INSERT OR IGNORE INTO child SELECT k, 0 FROM rows LIMIT 20");
                return ["child"];
            default:
                connection.Run($"INSERT INTO text VALUES ('{key}', 'words')");
                return ["text"];
        }
    }
}
