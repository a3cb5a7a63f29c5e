using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Veche.Embedding.Sqlite;
using Veche.Pages;

namespace Veche.Embedding.EntityFrameworkCore.Tests;

public sealed class OperationTests
{
    [Theory]
    [InlineData("PRAGMA page_size = 512; PRAGMA auto_vacuum = FULL")]
    [InlineData("PRAGMA page_size = 65536; PRAGMA encoding = 'UTF-16be'")]
    [InlineData("PRAGMA journal_mode = WAL")]
    public async Task Any_file_is_imported_and_a_plain_one_exported(string settings)
    {
        const string Change = "INSERT INTO t VALUES ('ещё')";
        const string Query = "SELECT rowid, v FROM t; SELECT rowid FROM words('word7'); PRAGMA user_version; PRAGMA integrity_check";
        await using Databases members = await Databases.StartAsync(1, "SELECT 1");
        string path = members.FileOf(1, "original.db");
        await Assert.ThrowsAnyAsync<IOException>(() => members.Cluster[1].ImportDatabaseAsync(path));
        using SqliteConnection original = Sql.Open($"Data Source={path}");
        original.Run($"""
            {settings}; PRAGMA user_version = 7; CREATE TABLE t (v UNIQUE); INSERT INTO t SELECT 'word' || i FROM {Sql.Numbers(2000)};
            DELETE FROM t WHERE rowid % 3 = 0; CREATE VIRTUAL TABLE words USING fts5(v); INSERT INTO words SELECT v FROM t; ANALYZE
            """);

        Assert.True(await members.Cluster[1].ImportDatabaseAsync(path));
        await members.RunAsync(1, Change);
        Assert.False(await members.Cluster[1].ImportDatabaseAsync(path));
        await members.TakeTurnAsync(1);
        File.WriteAllBytes(members.FileOf(1, "exported.db"), await members.ExportAsync(1));
        using SqliteConnection exported = Sql.Open($"Data Source={members.FileOf(1, "exported.db")}");
        Assert.Equal(original.Run($"{Change}; {Query}"), exported.Run(Query));
    }

    /// <summary>The schema is rewritten to put each flaw into the file.</summary>
    [Theory]
    [InlineData("CREATE TABLE t (v CHECK (v > 1), w)", "CREATE INDEX i ON t (v)", null)]
    [InlineData("CREATE TABLE t (v, w)", "CREATE INDEX i ON t (of_the_application(v))", null)]
    [InlineData("CREATE TABLE t (v CHECK (v > 1), w)", "CREATE INDEX i ON t (v + (v = 2))", "row 2 missing from index")]
    [InlineData("CREATE TABLE t (v, w)", "CREATE INDEX i ON t (of_the_application(v))", "*** in database")]
    public async Task An_import_refuses_damage_but_not_what_an_application_may_have_done(string table, string index, string? finding)
    {
        await using Databases members = await Databases.StartAsync(1, "SELECT 1");
        string path = members.FileOf(1, "original.db");
        using (SqliteConnection original = Sql.Open($"Data Source={path}"))
        {
            original.Run($"""
                PRAGMA synchronous = OFF; CREATE TABLE t (v, w); CREATE INDEX i ON t (v); INSERT INTO t VALUES (1, 1), (2, 2); CREATE TABLE lost (v);
                PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = iif(name = 't', '{table}', '{index}') WHERE tbl_name = 't';
                DELETE FROM sqlite_schema WHERE name = 'lost' AND {finding == "*** in database"}
                """);
        }

        Exception? refusal = await Record.ExceptionAsync(() => members.Cluster[1].ImportDatabaseAsync(path));
        Assert.Contains(finding ?? "imported whole", refusal?.Message ?? "imported whole", StringComparison.Ordinal);
        Assert.Equal(finding is null ? "3" : "0", await members.RunAsync(1, "SELECT count(*) FROM sqlite_schema"));
    }

    [Theory]
    [InlineData(-1, false)]
    [InlineData(-3, true)]
    [InlineData(-4096, false)]
    [InlineData(1, false)]
    [InlineData(0, true)]
    public async Task A_file_that_was_cut_short_is_not_imported(int addedBytes, bool isLinked)
    {
        await using Databases members = await Databases.StartAsync(1, "SELECT 1");
        string path = members.FileOf(1, "original.db");
        using (SqliteConnection original = Sql.Open($"Data Source={path}"))
        {
            original.Run("CREATE TABLE t AS SELECT 'pay 1000000' v");
        }

        using (FileStream file = File.OpenWrite(path))
        {
            file.SetLength(file.Length + addedBytes);
        }

        path = isLinked ? File.CreateSymbolicLink(path + "-link", path).FullName : path;
        Assert.Equal(addedBytes < 0, await Record.ExceptionAsync(() => members.Cluster[1].ImportDatabaseAsync(path)) is IOException);
        Assert.Equal(addedBytes < 0 ? "" : "pay 1000000", await members.RunAsync(1, "CREATE TABLE IF NOT EXISTS t (v); SELECT v FROM t"));
    }

    [Fact]
    public async Task A_large_transaction_survives_restarts_a_replacement_and_a_restore()
    {
        await using var members = new Databases { Options = static options => options with { TrailingEntries = 0 } };
        await members.Cluster.StartAsync(1, 2, 3);
        await members.RunAsync(1, $"CREATE TABLE t AS SELECT randomblob(3000) v FROM {Sql.Numbers(1500)}");
        byte[] file = await members.ExportAsync(2);
        await members.RunAsync(1, "BEGIN; UPDATE t SET v = randomblob(3000); ROLLBACK");
        Assert.Empty(Directory.GetFiles(members.FileOf(1, "."), "scratch*"));
        await Task.WhenAll(Enumerable.Range(1, 3).Select(id => members.Cluster[id].SnapshotAsync()));
        await members.Cluster.CrashAsync(1, 2, 3);
        await members.Cluster.StartAsync(1, 2, 4);
        await members.Cluster[await members.Cluster.LeaderAsync()].ReplaceMemberAsync(3, 4, members.Cluster.AddressOf(4));
        using var backup = new MemoryStream();
        await members.Cluster[4].ExportAsync(backup);

        await using var restored = new Databases(1);
        restored.Cluster.ClusterId++;
        restored.Cluster.BeforeStart = replica => replica.RestoreAsync(new MemoryStream(backup.ToArray()));
        await restored.Cluster.StartAsync(1);
        Assert.True((await restored.ExportAsync(1)).AsSpan().SequenceEqual(file));
        Assert.Equal("1499", await restored.RunAsync(1, "DELETE FROM t WHERE rowid = 1; SELECT count(*) FROM t"));
    }

    [Theory]
    [InlineData("written there")]
    [InlineData("written elsewhere")]
    [InlineData("never read")]
    [InlineData("checkpoint")]
    [InlineData("deleted")]
    public async Task Damage_is_repaired_and_never_spreads(string kind)
    {
        await using var members = new Databases
        {
            Options = options => options with { TrailingEntries = 0, StateCheckInterval = TimeSpan.FromMilliseconds(kind == "never read" ? 100 : 0) },
        };
        await members.Cluster.StartAsync(1, 2, 3);
        (int leader, int damaged, _) = await members.RolesAsync();
        await members.RunAsync(damaged, "CREATE TABLE t (v); INSERT INTO t VALUES ('good')");
        await members.TakeTurnAsync(leader);
        await members.Cluster[damaged].SnapshotAsync();
        long lastByte = members.StateOf(damaged).Pages[1].Offset + Page.Bytes - 1;
        await members.Cluster.CrashAsync(damaged);
        string path = members.FileOf(damaged, kind == "checkpoint" ? Checkpoint.Name : PageStore.SlotsName);
        byte[] bytes = File.ReadAllBytes(path);
        bytes[kind == "checkpoint" ? 30 : lastByte] ^= 1;
        File.WriteAllBytes(path, kind == "deleted" ? [] : bytes);
        await members.Cluster.StartAsync(damaged);

        if (kind == "written there")
        {
            await Sql.FailsAsync(TransactionFailedException.Code, members.RunAsync(damaged, "INSERT INTO t SELECT v FROM t"));
        }
        else if (kind != "never read")
        {
            await members.RunAsync(leader, "INSERT INTO t SELECT v FROM t");
        }

        await members.Cluster.AdvanceUntilAsync(() => members.HostOf(damaged).Metrics.Peers.Any(static peer => peer.SnapshotsReceived.Succeeded > 0)
            && members.HostOf(damaged) is { Agreement.Differs: null, Status.Trust: Replica.StateTrust.Trusted });
        Assert.Equal("good", await members.RunAsync(damaged, "INSERT INTO t SELECT v FROM t; SELECT DISTINCT v FROM t"));
        Assert.Equal(await members.ExportAsync(leader), await members.ExportAsync(damaged));
    }

    [Fact]
    public async Task A_full_disk_refuses_writes_and_serves_reads()
    {
        await using Databases members = await Databases.StartAsync(1);
        using SqliteConnection connection = members.Open(1);
        connection.Run("INSERT INTO t VALUES (1); BEGIN; INSERT INTO t VALUES (2)");
        members.HostOf(1).StateHasRoom = false;
        connection.Fails(SQLitePCL.raw.SQLITE_FULL, "COMMIT");
        connection.Fails(SQLitePCL.raw.SQLITE_FULL, "INSERT INTO t VALUES (3)");
        Assert.Equal("1", connection.Run("SELECT v FROM t"));
        Assert.Equal(HealthStatus.Degraded, (await members.Cluster.HealthAsync(1)).Status);
        members.HostOf(1).StateHasRoom = true;
        Assert.Equal("1,4", connection.Run("INSERT INTO t VALUES (4); SELECT v FROM t"));
    }
}
