using Microsoft.Data.Sqlite;
using Veche.Hosting;

namespace Veche.Embedding.Tests.Sqlite;

/// <summary>One member's fault, or one member's build, stops no other and needs no operator.</summary>
[Trait("Category", "Slow")]
public sealed class OutageTests : IAsyncDisposable
{
    private readonly ShopCluster _shops = new();

    public ValueTask DisposeAsync() => _shops.DisposeAsync();

    [Fact]
    public async Task Damage_is_repaired_without_a_request()
    {
        await _shops.StartAsync();
        await _shops.OrderAsync(1, "a");
        foreach (Damage damage in Enum.GetValues<Damage>())
        {
            await _shops.DamageAsync(1 + ((int)damage % 3), damage);
            await _shops.AssertHealthyWithAsync("a");
        }
    }

    [Fact]
    public async Task A_deleted_database_that_the_log_cannot_rebuild_comes_from_another_member()
    {
        var usual = _shops.Cluster.Options;
        _shops.Cluster.Options = options => usual(options) with { TrailingEntries = 0, LogSegmentBytes = 64 << 10 };
        await _shops.StartAsync();
        await _shops.OrderAsync(1, "a");
        for (int filler = 0; filler < 10; filler++)
        {
            await _shops.ProposeAsync(1, new Sql("SELECT length($1)", new string('x', 30_000)));
        }

        string first = Directory.GetFiles(_shops.Cluster.DirectoryOf(1), "wal-*.log").Order(StringComparer.Ordinal).First();
        await UntilAsync(async () =>
        {
            await _shops.ProposeAsync(1, new Sql("SELECT 1"));
            await _shops.Cluster[1].SnapshotAsync();
            return !File.Exists(first);
        });
        await _shops.RestartAsync(1, () => Task.Run(() => Directory.Delete(Path.Combine(_shops.Cluster.DirectoryOf(1), "state"), recursive: true)));
        await UntilAsync(() => _shops.Host(1).Metrics.Peers.Any(static peer => peer.SnapshotsReceived.Succeeded > 0));
        await _shops.AssertHealthyWithAsync("a");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Members_that_throw_take_the_state_of_one_that_has_applied_the_command(int throwing)
    {
        foreach (int member in _shops.Members)
        {
            _shops.Release = new ShopRelease { Handler = member <= throwing ? static _ => throw new FormatException() : Ordering("done") };
            await _shops.Cluster.StartAsync(member);
        }

        await _shops.ActivateAsync();
        Assert.Equal("done", await _shops.ProposeAsync(3, new Custom()));
        await _shops.OrderAsync(1, "b");
        await _shops.AssertHealthyWithAsync("a", "b");
    }

    [Theory]
    [InlineData("throws")]
    [InlineData("has another result")]
    [InlineData("has no rules")]
    public async Task A_new_member_joins_although_the_running_build_cannot_replay_an_old_command(string because)
    {
        _shops.Release = new ShopRelease { Handler = Ordering("dnoe") };
        await _shops.StartAsync();
        await _shops.ProposeAsync(1, new Custom());
        _shops.Release = new ShopRelease(Migration: "SELECT 1") { Handler = because == "throws" ? static _ => throw new FormatException() : Ordering("done") };
        await RollAsync(1, 2, 3);
        await _shops.ActivateAsync();
        await _shops.AssertHealthyWithAsync("a");

        _shops.Release = _shops.Release with { Oldest = because == "has no rules" ? 2 : 1 };
        int added = await _shops.ReplaceAsync(3);
        await _shops.AssertHealthyWithAsync("a");
        Assert.Equal("a", await _shops.Cluster[added].WatchAsync(static shop => shop.Names()).FirstAsync());
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 3)]
    public async Task New_code_that_violates_the_old_schema_loses_no_order(int upgraded, int asked)
    {
        _shops.Release = new ShopRelease { Handler = Ordering("done") };
        await _shops.StartAsync();
        await _shops.OrderAsync(1, "first");
        _shops.Release = new ShopRelease(Migration: "SELECT 1")
        {
            Handler = static database => $"{new SqliteCommand("INSERT INTO orders DEFAULT VALUES", database).ExecuteNonQuery()}",
        };
        await RollAsync([.. Enumerable.Range(1, upgraded)]);
        await _shops.Cluster.ConnectedAsync();

        // What both builds reject costs no copy of the state.
        await Assert.ThrowsAsync<CommandFailedException>(() => _shops.OrderAsync(asked, "first"));
        await _shops.AssertHealthyWithAsync("first");
        Assert.All(_shops.Host(1).Metrics.Peers, static peer => Assert.Equal(0, peer.SnapshotsReceived.Succeeded));

        Assert.Equal("done", await _shops.ProposeAsync(asked, new Custom()));
        await _shops.AssertHealthyWithAsync("first", "a");
        await RollAsync(2, 3);
        await _shops.ActivateAsync();
        await _shops.AssertHealthyWithAsync("first", "a");
    }

    [Fact]
    public async Task A_corrected_migration_waits_for_all_members()
    {
        await _shops.StartAsync();
        await _shops.OrderAsync(1, "a");
        _shops.Release = new ShopRelease(Migration: "INSERT INTO orders (name) VALUES ('a')");
        await RollAsync(2, 3);
        _shops.Release = new ShopRelease(Migration: "INSERT INTO orders (name) VALUES ('b')");
        await RollAsync(1);
        await UntilAsync(async () => (await Assert.ThrowsAsync<RefusedException>(() => _shops.Cluster[1].ActivateAsync())).Message
            .Contains("lacks the SQL of version 2", StringComparison.Ordinal));

        await RollAsync(2, 3);
        await _shops.ActivateAsync();
        await _shops.AssertHealthyWithAsync("a", "b");
    }

    private static Func<SqliteConnection, string?> Ordering(string result) => database =>
    {
        new SqliteCommand("INSERT INTO orders (name) VALUES ('a')", database).ExecuteNonQuery();
        return result;
    };

    private async Task RollAsync(params int[] members)
    {
        foreach (int member in members)
        {
            await _shops.RestartAsync(member);
        }
    }
}
