using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Veche.Embedding.Sqlite;
using Veche.Pages;

namespace Veche.Embedding.EntityFrameworkCore.Tests;

/// <summary>What stays in the members' files.</summary>
public sealed class SpaceTests
{
    private static readonly int[] All = [1, 2, 3];

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("PRAGMA secure_delete = ON; DELETE FROM t WHERE v LIKE 'secret%'", false)]
    [InlineData("PRAGMA secure_delete = ON; DELETE FROM t WHERE v LIKE 'secret%'", true)]
    [InlineData("DELETE FROM t WHERE v LIKE 'secret%'; VACUUM", false)]
    public async Task Erased_rows_leave_every_file_of_every_member(string erase, bool restarts)
    {
        await using Databases members = await Databases.StartAsync();
        await ReclaimAsync(members, id => members.HostOf(id).Status.FirstIndex > 1);

        // Without the setting, SQLite itself leaves copies of rows in the pages that it splits.
        await members.RunAsync(
            1, $"PRAGMA secure_delete = ON; INSERT INTO t SELECT iif(i % 2, 'secret', 'public') || hex(zeroblob(i * 20)) FROM {Sql.Numbers(200)}");
        await Task.WhenAll(All.Select(id => members.Cluster[id].SnapshotAsync()));
        Assert.All(All, id => Assert.True(HasSecret(members, id)));

        await members.RunAsync(2, erase);
        await Task.WhenAll(All.Select(id => members.Cluster[id].SnapshotAsync()));
        await members.Cluster.RestartAsync(restarts ? All : []);
        await ReclaimAsync(members, id => !HasSecret(members, id));
        await members.Cluster.RestartAsync(All);
        Assert.Equal("100,ok", await members.RunAsync(3, "SELECT count(*) FROM t; PRAGMA integrity_check"));
    }

    [Fact]
    public async Task A_reader_keeps_erased_rows_only_until_it_ends()
    {
        await using Databases members = await Databases.StartAsync(1, "CREATE TABLE t AS SELECT 'secret' v");
        using SqliteConnection reader = members.Open(1);
        reader.Run("BEGIN; SELECT count(*) FROM sqlite_schema");
        await members.RunAsync(1, "PRAGMA secure_delete = 1; DELETE FROM t");
        long erased = members.StateOf(1).Applied.Index;
        await members.RunAsync(1, "CREATE TABLE later (v)");
        await ReclaimAsync(members, id => members.HostOf(id).Status.FirstIndex > erased && members.HostOf(id).Metrics.SaveSeconds.Count > 3, ids: [1]);

        Assert.Equal("secret", reader.Run("SELECT v FROM t; COMMIT"));
        await ReclaimAsync(members, id => !HasSecret(members, id), ids: [1]);
    }

    [Fact]
    public async Task VACUUM_gives_the_space_back()
    {
        await using Databases members = await Databases.StartAsync(schema: $"CREATE TABLE t AS SELECT i, randomblob(3000) v FROM {Sql.Numbers(2000)}");
        await members.RunAsync(2, "DELETE FROM t WHERE i > 20; VACUUM");
        byte[] file = await members.ExportAsync(1);
        await ReclaimAsync(members, id => new FileInfo(members.FileOf(id, PageStore.SlotsName)).Length <= file.Length && FilesOf(members, id).Sum(Length) < 3 << 20);
        await members.Cluster.RestartAsync(All);
        Assert.Equal(file, await members.ExportAsync(3));

        static long Length(string path) => new FileInfo(path) is { Exists: true } found ? found.Length : 0;
    }

    [Fact]
    public async Task On_nearly_full_disks_deletions_pass_and_the_health_is_degraded()
    {
        long minFreeBytes = 1 << 20;
        await using var members = new Databases { Options = options => options with { MinFreeDiskBytes = minFreeBytes } };
        await members.Cluster.StartAsync(All);
        await members.RunAsync(1, $"CREATE TABLE t AS SELECT i, randomblob(3000) v FROM {Sql.Numbers(100)}");
        minFreeBytes = 1L << 60;
        await members.Cluster.RestartAsync(All);
        await members.Cluster.AdvanceUntilAsync(() => Array.TrueForAll(All, id => !members.HostOf(id).HasRoom));

        await members.RevokeAsync(2, members.TakeTurnAsync(2));
        Assert.Equal(HealthStatus.Degraded, (await members.Cluster.HealthAsync(2)).Status);
        await Sql.FailsAsync(SQLitePCL.raw.SQLITE_FULL, members.RunAsync(2, "INSERT INTO t VALUES (0, randomblob(9000))"));
        await members.RunAsync(2, "DELETE FROM t WHERE i > 10");
        await members.RunAsync(3, "DELETE FROM t WHERE i = 1; VACUUM");
        Assert.Equal("9", await members.RunAsync(1, "SELECT count(*) FROM t"));
    }

    [Fact]
    public async Task On_a_nearly_full_disk_no_transaction_takes_a_free_page_and_the_log_is_dropped()
    {
        long minFreeBytes = 1 << 20;
        await using var members = new Databases(1) { Options = options => options with { MinFreeDiskBytes = minFreeBytes } };
        await members.Cluster.StartAsync(1);
        await members.RunAsync(1, $"CREATE TABLE t AS SELECT i, zeroblob(3000) v FROM {Sql.Numbers(10)}; DELETE FROM t WHERE i > 5");
        minFreeBytes = 1L << 60;
        await members.Cluster.RestartAsync(1);
        await members.Cluster.AdvanceUntilAsync(() => !members.HostOf(1).HasRoom);
        await Sql.FailsAsync(SQLitePCL.raw.SQLITE_FULL, members.RunAsync(1, "INSERT INTO t VALUES (0, zeroblob(3000))"));
        for (int i = 1; i <= 2; i++)
        {
            Assert.Equal("1", await members.RunAsync(1, $"UPDATE t SET i = -i WHERE i = {i}; SELECT changes()"));
            long written = members.StateOf(1).Applied.Index;
            await ReclaimAsync(members, id => members.HostOf(id).Status.FirstIndex > written, ids: [1]);
        }
    }

    private static string[] FilesOf(Databases members, int id) => Directory.GetFiles(members.Cluster.DirectoryOf(id), "*", SearchOption.AllDirectories);

    /// <summary>The lock of the directory is empty. A file that is deleted or truncated while this looks must be read again.</summary>
    private static bool HasSecret(Databases members, int id) => Array.Exists(FilesOf(members, id), static path =>
    {
        try
        {
            return new FileInfo(path).Length > 0 && File.ReadAllBytes(path).AsSpan().IndexOf("secret"u8) >= 0;
        }
        catch (IOException exception) when (exception is FileNotFoundException or EndOfStreamException)
        {
            return true;
        }
    });

    /// <summary>Lets the time of each member pass until something holds there.</summary>
    private static async Task ReclaimAsync(Databases members, Func<int, bool> holds, int[]? ids = null)
    {
        foreach (int id in ids ?? All)
        {
            await members.HostOf(id).ReadBarrierAsync();
            await UntilAsync(async () =>
            {
                await ManualHosts.AdvanceAsync(members.HostOf(id), holds(id) ? TimeSpan.Zero : Reclaimer.Interval);
                return holds(id);
            });
        }
    }
}
