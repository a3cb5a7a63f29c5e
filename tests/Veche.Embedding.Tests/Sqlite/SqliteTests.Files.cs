using System.Diagnostics.Metrics;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Veche.Embedding.Sqlite;
using Veche.Hosting;

namespace Veche.Embedding.Tests.Sqlite;

/// <summary>The database as a file.</summary>
public sealed partial class SqliteTests
{
    private string DatabasePath => Path.Combine(_cluster.DirectoryOf(1), "state", "state.db");

    [Theory]
    [InlineData(Damage.TablePage, "backup")]
    [InlineData(Damage.IndexEntry, "backup")]
    [InlineData(Damage.IndexEntry, "compaction")]
    [InlineData(Damage.TablePage, "read")]
    [InlineData(Damage.Header, "local read")]
    [InlineData(Damage.Schema, "local read")]
    [InlineData(Damage.KeptResult, "local read")]
    [InlineData(Damage.TablePage, "command")]
    public async Task Whatever_meets_damage_fails_and_makes_the_member_unhealthy(Damage damage, string what)
    {
        await _cluster[1].SnapshotAsync();
        await _cluster.CrashAsync(1);
        damage.Inflict(DatabasePath);
        await _cluster.StartAsync(1);
        Task meeting = what switch
        {
            "backup" => _cluster[1].ExportAsync(Stream.Null),
            "compaction" => _cluster[1].CompactAsync(),
            "read" => _cluster[1].ReadAsync(static shop => shop.Ask("SELECT name FROM orders NOT INDEXED")).AsTask(),
            "local read" => Task.Run(() => _cluster[1].ReadLocal(static shop => shop.Names())),
            _ => RunAsync("INSERT INTO orders (name) VALUES ('b')"),
        };

        // A command is retried until the member stops.
        await (what == "command" ? Task.CompletedTask : Assert.ThrowsAnyAsync<Exception>(() => meeting));
        await UntilAsync(async () => (await _cluster.HealthAsync(1)).Description?.Contains("is damaged", StringComparison.Ordinal) == true);
        Assert.Equal((null, false), (_cluster[1].Failure, meeting.IsCompletedSuccessfully));
    }

    [Fact]
    public async Task A_backup_is_verified_to_its_end()
    {
        var backup = new MemoryStream();
        long index = await _cluster[1].ExportAsync(backup);
        byte[] bytes = backup.ToArray();
        Assert.Equal(index, await ReplicaBackup.VerifyAsync(new MemoryStream(bytes)));
        await Assert.ThrowsAsync<InvalidDataException>(() => ReplicaBackup.VerifyAsync(new MemoryStream(bytes[..^1])));
        bytes[^100] ^= 1;
        await Assert.ThrowsAsync<InvalidDataException>(() => ReplicaBackup.VerifyAsync(new MemoryStream(bytes)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_new_read_waits_for_a_long_log_to_be_emptied_but_not_for_good(bool isPatient)
    {
        WalLimit wal = _cluster[1].ReadLocal(static shop => shop.Wal);
        wal.Patience = isPatient ? TimeSpan.FromHours(1) : TimeSpan.Zero;
        using SemaphoreSlim begun = new(0), mayEnd = new(0);
        Task first = Task.Run(() => _cluster[1].ReadLocal(_ => (begun.Release(), mayEnd.Wait(Timeout.Infinite))));
        await begun.WaitAsync();
        await RunAsync("INSERT INTO stamps VALUES (1, zeroblob(34000000))");
        await _cluster[1].SnapshotAsync();

        Task<long> second = Task.Run(() => _cluster[1].ReadLocal(_ => new FileInfo($"{DatabasePath}-wal").Length));
        await UntilAsync(() => (isPatient && wal.IsWaiting) || second.IsCompleted);
        await RunAsync("INSERT INTO orders (name) VALUES ('b')");
        mayEnd.Release();
        await first;
        Assert.Equal(isPatient, await second < WalLimit.MaxBytes);
        Assert.False(wal.IsExceeded);
    }

    [Fact]
    public async Task A_compaction_gives_back_space_and_deleted_text_and_keeps_rowids()
    {
        await RunAsync("INSERT INTO stamps VALUES (1, replace(hex(zeroblob(500000)), '00', 'secret')), (2, 2); DELETE FROM stamps WHERE at = 1");
        await NamesAsync();

        // Other tests' members are measured too.
        HashSet<string> large = [];
        using (var listener = new MeterListener())
        {
            listener.InstrumentPublished = static (instrument, listener) =>
            {
                if (instrument.Name.StartsWith("veche.replica.database.", StringComparison.Ordinal))
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            };
            listener.SetMeasurementEventCallback<long>((instrument, bytes, _, _) => large.UnionWith(bytes > 2_900_000 ? [instrument.Name] : []));
            listener.Start();
            listener.RecordObservableInstruments();
        }

        Assert.Equal(3, large.Count);
        await _cluster[1].CompactAsync();
        Assert.InRange(new FileInfo(DatabasePath).Length, 1, 100_000);
        var backup = new MemoryStream();
        await _cluster[1].ExportAsync(backup);
        Assert.Equal(-1, backup.ToArray().AsSpan().IndexOf("secret"u8));
        await RunAsync("INSERT INTO stamps VALUES (3, 3)");
        await _cluster.RestartAsync(1);
        Assert.Equal("2,3", await RunAsync("SELECT group_concat(rowid) FROM stamps"));
    }

    [Theory]
    [InlineData("", "a!")]
    [InlineData("ALTER TABLE orders ADD note", "a")]
    public async Task An_analyzed_file_without_a_history_is_imported_at_its_version_and_so_is_its_export(string change, string migrated)
    {
        string path = Path.Combine(_cluster.DirectoryOf(1), "plain.db");
        using (var plain = new SqliteConnection($"Data Source={path};Pooling=false"))
        {
            plain.Open();
            new SqliteCommand($"{ShopRelease.First} INSERT INTO orders (name) VALUES ('a'); ANALYZE; {change}", plain).ExecuteNonQuery();
        }

        _release = new ShopRelease(
            $"{ShopRelease.First} CREATE TABLE __EFMigrationsHistory (id, version); INSERT INTO __EFMigrationsHistory VALUES (1, 10)",
            "ALTER TABLE orders ADD note; UPDATE orders SET name = name || '!'; INSERT INTO __EFMigrationsHistory VALUES (2, 10)")
        {
            Later = [static shop => shop.Ask("UPDATE orders SET name = name || '?'")],
        };
        foreach (int id in new[] { 2, 3 })
        {
            await _cluster.CrashAsync(id - 1);
            (_cluster.Founders, _cluster.BeforeStart) = ([id], replica => replica.ImportDatabaseAsync(path));
            await _cluster.StartAsync(id);
            await _cluster[id].ActivateAsync();
            Assert.Equal("2", await _cluster[id].ProposeAsync(new Sql("SELECT count(*) FROM __EFMigrationsHistory")));
            await _cluster[id].SnapshotAsync();
            Assert.Equal($"{migrated}?", await _cluster[id].ReadAsync(static shop => shop.Names()));
            await using FileStream file = File.Create(path);
            await _cluster[id].ExportDatabaseAsync(file);
        }
    }

    [Fact]
    public async Task Its_data_moves_to_a_replicated_database()
    {
        string path = Path.Combine(_cluster.DirectoryOf(1), "shop.db");
        IReplica<Shop> old = _cluster[1];
        await using (FileStream file = File.Create(path))
        {
            await old.ExportDatabaseAsync(file);
        }

        Assert.Throws<IOException>(() => new ReplicatedSqlite(Path.GetDirectoryName(DatabasePath)!));
        await using var moved = new Cluster<ReplicatedSqlite>(3) { Services = static (id, services) => services.AddReplicatedSqlite($"moved{id}") };
        await moved.StartAsync(1, 2, 3);
        await moved[1].ImportDatabaseAsync(path);
        using var connection = new SqliteConnection("Data Source=moved2;Vfs=veche");
        connection.Open();
        using var shop = new Shop.ShopContext(connection);
        shop.Add(new Shop.Order { Name = "b" });
        shop.SaveChanges();
        Assert.Equal(["a", "b"], shop.Orders.OrderBy(static order => order.Id).Select(static order => order.Name));
        Assert.Equal("red apple", Running("SELECT body FROM notes('apple')")(connection));
    }

    [Fact]
    public async Task A_cluster_exports_a_plain_file_and_another_starts_from_it()
    {
        string path = Path.Combine(_cluster.DirectoryOf(1), "plain.db");
        await using (FileStream file = File.Create(path))
        {
            await _cluster[1].ExportDatabaseAsync(file);
        }

        await Assert.ThrowsAsync<InvalidOperationException>(() => _cluster[1].ImportDatabaseAsync(path));
        await _cluster.CrashAsync(1);
        string? Plain(string sql)
        {
            using var plain = new SqliteConnection($"Data Source={path};Pooling=false");
            plain.Open();
            return Running(sql)(plain);
        }

        Assert.Equal("0", Plain("SELECT count(*) FROM sqlite_schema WHERE name LIKE 'veche%'"));
        _release = new ShopRelease(Migration: "UPDATE orders SET name = upper(name)");
        (_cluster.Founders, _cluster.ClusterId, _cluster.BeforeStart) = ([2, 3], 43, replica => replica.ImportDatabaseAsync(path));
        Plain("CREATE TABLE extra (a)");
        Assert.Contains("table extra", (await Assert.ThrowsAsync<InvalidDataException>(() => _cluster.StartAsync(2))).Message, StringComparison.Ordinal);

        Plain("DROP TABLE extra; PRAGMA page_size = 1024; VACUUM; PRAGMA journal_mode = WAL");
        await _cluster.StartAsync(2, 3);
        await _cluster.ConnectedAsync();
        await _cluster[2].ActivateAsync();
        Assert.Equal(2, await _cluster[2].ProposeAsync(new Place(["b"])));
        Assert.Equal("A,b", await _cluster[3].ReadAsync(static shop => shop.Names()));
    }
}
