using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Veche.Embedding.Sqlite;
using Veche.Embedding.Tests;

namespace Veche.Embedding.EntityFrameworkCore.Tests;

/// <summary>Which file a connection gets.</summary>
public sealed class PathTests : IAsyncDisposable
{
    private readonly Cluster<ReplicatedSqlite> _cluster = new(1);
    private readonly string _directory = Directory.CreateTempSubdirectory("veche paths #%-").FullName;

    public PathTests() => _cluster.Services = (_, services) => services
        .AddReplicatedSqlite<ShopContext>(Shop)
        .AddDbContext<ShopContext>(options => options.UseSqlite($"Data Source={Shop}"));

    private string Shop => Path.Combine(_directory, "shop.db");

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Every_spelling_of_the_path_is_the_replicated_database_and_no_other_path_is()
    {
        await _cluster.StartAsync(1);
        Run(Shop, "CREATE TABLE t AS SELECT 'live' v");
        string tenant = Directory.CreateDirectory(Path.Combine(_directory, "tenant")).FullName;
        using SqliteConnection open = Sql.Open($"Data Source={Shop}");
        Assert.All(
            [Path.GetRelativePath(".", Shop), Path.Combine(tenant, "..", "shop.db"), $"file:{Uri.EscapeDataString(Shop)}?cache=shared", open.DataSource],
            static path => Assert.Equal("live", Run(path, "SELECT v FROM t")));
        Assert.Equal(Shop, open.DataSource);
        Assert.Equal(14, Assert.Throws<SqliteException>(() => Run(Vfs.LocalFileAt(Shop), "CREATE TABLE local (v)")).SqliteErrorCode);
        Assert.Equal("0", Run(Path.Combine(tenant, "shop.db"), "SELECT count(*) FROM sqlite_schema"));
        Assert.Contains("No replicated database", Assert.Throws<SqliteException>(() => Run($"{tenant}/shop.db;Vfs=veche", "SELECT 1")).Message);
        Assert.Contains("plain path", Assert.Throws<SqliteException>(() => SQLitePCL.raw.sqlite3_open($"{Shop}?vfs=veche", out _)).Message);

        await _cluster.CrashAsync(1);
        Assert.Contains("has ended", Assert.Throws<SqliteException>(() => Run(Shop, "CREATE TABLE local (v)")).Message);
        Assert.Empty(Directory.GetFiles(_directory));
    }

    [Fact]
    public async Task An_empty_file_at_the_path_gives_way_to_a_directory()
    {
        File.WriteAllBytes(Shop, []);
        await _cluster.StartAsync(1);
        Assert.True(Directory.Exists(Shop));
        LocalPath.Unblock(Shop);
        Assert.False(Path.Exists(Shop));
    }

    [Fact]
    public async Task An_existing_file_is_not_hidden()
    {
        Run(Shop, "CREATE TABLE t AS SELECT 'old' v; CREATE TABLE __EFMigrationsLock AS SELECT 1 Id, '' Timestamp");
        await _cluster.StartAsync(1);
        ShopContext shop = _cluster.ServicesOf(1).CreateScope().ServiceProvider.GetRequiredService<ShopContext>();
        Assert.Contains("ImportDatabaseAsync", Assert.Throws<SqliteException>(shop.Database.Migrate).Message);
        Assert.Contains("ImportDatabaseAsync", (await _cluster.HealthAsync(1)).Description);

        Assert.True(await _cluster[1].ImportDatabaseAsync(Shop));
        await shop.Database.MigrateAsync();
        Assert.Equal("old,1", Run(Shop, "SELECT v FROM t; SELECT count(*) FROM Notes"));

        await _cluster.CrashAsync(1);
        await _cluster.StartAsync(1);
        Assert.False(await _cluster[1].ImportDatabaseAsync(Shop));
        Assert.Equal("old", Run(Shop, "SELECT v FROM t"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_import_that_copies_nothing_leaves_the_file_at_the_path_in_sight(bool isOfAnotherFile)
    {
        string other = Path.Combine(_directory, "other.db");
        Run(other, "CREATE TABLE t AS SELECT 'other' v");
        Run(Shop, "CREATE TABLE t AS SELECT 'old' v");
        await _cluster.StartAsync(1);
        Assert.True(await _cluster[1].ImportDatabaseAsync(isOfAnotherFile ? other : Shop));
        if (!isOfAnotherFile)
        {
            await _cluster.CrashAsync(1);
            Run(Vfs.LocalFileAt(Shop), "INSERT INTO t VALUES ('by another process')");
            await _cluster.StartAsync(1);
        }

        Assert.Contains("would hide", (await Assert.ThrowsAsync<IOException>(() => _cluster[1].ImportDatabaseAsync(Shop))).Message);
        Assert.Contains("would hide", Assert.Throws<SqliteException>(() => Run(Shop, "SELECT v FROM t")).Message);
    }

    [Fact]
    public async Task A_connection_that_was_pooled_before_the_registration_is_not_used_again()
    {
        using var connection = new SqliteConnection($"Data Source={Shop}");
        connection.Open();
        connection.Close();
        await _cluster.StartAsync(1);
        connection.Open();
        connection.Run("CREATE TABLE t AS SELECT 'live' v");
        Assert.Equal("live", Run(Shop, "SELECT v FROM t"));
    }

    [Fact]
    public async Task A_connection_that_an_earlier_application_has_pooled_is_not_used_again()
    {
        await _cluster.StartAsync(1);
        using var connection = new SqliteConnection($"Data Source={Shop}");
        connection.Open();
        connection.Run("CREATE TABLE t AS SELECT 'live' v");
        connection.Close();
        await _cluster.RestartAsync(1);
        connection.Open();
        Assert.Equal("live", connection.Run("SELECT v FROM t"));
    }

    [Theory]
    [InlineData("WAL", "INSERT INTO t SELECT v FROM outbox.o; DELETE FROM outbox.o")]
    [InlineData("WAL", "DELETE FROM outbox.o; INSERT INTO t VALUES (1)")]
    [InlineData("MEMORY", "INSERT INTO t SELECT v FROM outbox.o; DELETE FROM outbox.o")]
    [InlineData("DELETE", "DELETE FROM outbox.o; INSERT INTO t VALUES (1)")]
    public async Task A_transaction_that_writes_to_an_attached_file_too_changes_neither(string journalMode, string move)
    {
        await _cluster.StartAsync(1);
        using SqliteConnection connection = Sql.Open($"Data Source={Shop}");
        connection.Run($"CREATE TABLE t (v); ATTACH '{_directory}/outbox.db' AS outbox; PRAGMA outbox.journal_mode = {journalMode}");
        connection.Run("CREATE TABLE outbox.o AS SELECT 'row' v");
        Assert.Contains("attached file", Assert.Throws<TransactionFailedException>(() => connection.Run($"BEGIN; {move}; COMMIT")).Message);
        Assert.Equal("0,row", connection.Run("SELECT count(*) FROM t; SELECT v FROM outbox.o"));
    }

    /// <summary>As the tests of a web application do it.</summary>
    [Fact]
    public async Task A_test_may_swap_the_database_for_one_in_memory()
    {
        using SqliteConnection memory = Sql.Open("Data Source=:memory:");
        _cluster.Services += (_, services) =>
        {
            services.Remove(services.Single(static service => service.ServiceType == typeof(IDbContextOptionsConfiguration<ShopContext>)));
            services.AddDbContext<ShopContext>(options => options.UseSqlite(memory));
        };
        await _cluster.StartAsync(1);
        ShopContext shop = _cluster.ServicesOf(1).CreateScope().ServiceProvider.GetRequiredService<ShopContext>();
        Assert.True(await shop.Database.EnsureCreatedAsync());
        shop.Add(new Item());
        await shop.SaveChangesAsync();
        Assert.Equal(("1", "0"), (memory.Run("SELECT count(*) FROM Items"), Run(Shop, "SELECT count(*) FROM sqlite_schema")));
    }

    private static string Run(string path, string sql)
    {
        using SqliteConnection connection = Sql.Open($"Data Source={path}");
        return connection.Run(sql);
    }
}
