using System.Globalization;
using Veche.Embedding.Sqlite;
using Veche.Hosting;

namespace Veche.Embedding.Tests.Sqlite;

/// <summary>
/// A seed orders the events in the life of an application, on real members. A majority must answer throughout. After each event all members must become healthy,
/// and have exactly the acknowledged orders. <c>VECHE_LIVES</c> sets the number of seeds.
/// </summary>
[Trait("Category", "Slow")]
public sealed class LifeTests : IAsyncDisposable
{
    private readonly ShopCluster _shops = new() { Release = new ShopRelease(Migration: "CREATE TABLE totals (n NOT NULL, at DEFAULT CURRENT_TIMESTAMP)") };
    private readonly List<string> _acknowledged = [];
    private Random _random = null!;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, int.Parse(Environment.GetEnvironmentVariable("VECHE_LIVES") ?? "2", CultureInfo.InvariantCulture))];

    public ValueTask DisposeAsync() => _shops.DisposeAsync();

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task The_service_stays_up_and_keeps_every_order(int seed)
    {
        _random = new Random(seed);
        Func<Task>[] events = [ReleaseAsync, FailAndCorrectMigrationAsync, GoBackAsync, CrashAsync, ReplaceAsync, RestoreAsync, DamageAsync, CompactAsync];
        _random.Shuffle(events);
        await _shops.StartAsync();
        await ServeAsync();
        foreach (Func<Task> happen in events)
        {
            TimeLimit.Report(() => happen.Method.Name);
            await happen();
            await ServeAsync();
            await _shops.AssertHealthyWithAsync(_acknowledged);
        }
    }

    private int AnyMember(int but = 0) => _random.GetItems<int>([.. _shops.Members.Where(member => member != but)], 1)[0];

    /// <summary>A good order, a duplicate, wrong SQL, and a command that stores the time.</summary>
    private async Task ServeAsync(int down = 0)
    {
        string name = $"order {_acknowledged.Count}";
        await _shops.OrderAsync(AnyMember(down), name);
        _acknowledged.Add(name);
        await Assert.ThrowsAsync<CommandFailedException>(() => _shops.OrderAsync(AnyMember(down), name));
        await Assert.ThrowsAsync<CommandFailedException>(() => _shops.ProposeAsync(AnyMember(down), new Sql("DELETE FROM orders; SELECT missing")));
        await _shops.ProposeAsync(AnyMember(down), new Stamp());
    }

    private ShopRelease With(string migration) => _shops.Release with { Later = [.. _shops.Release.Later, shop => shop.Ask(migration)] };

    private async Task DeployAsync(ShopRelease release)
    {
        _shops.Release = release;
        foreach (int member in _shops.Members)
        {
            await _shops.RestartAsync(member, () => ServeAsync(down: member));
            await ShopCluster.UntilAnsweredAsync(() => _shops.Host(member).ReadBarrierAsync().AsTask());
        }
    }

    private async Task ReleaseAsync()
    {
        await DeployAsync(With($"ALTER TABLE orders ADD note{_shops.Release.Later.Length}; INSERT INTO totals (n) SELECT sum(id) FROM orders"));
        await _shops.ActivateAsync();
    }

    private async Task FailAndCorrectMigrationAsync()
    {
        ShopRelease before = _shops.Release;
        await DeployAsync(With("DROP TABLE lines; UPDATE orders SET name = 'same'"));
        await Assert.ThrowsAsync<CommandFailedException>(_shops.ActivateAsync);
        _shops.Release = before;
        await ReleaseAsync();
    }

    private async Task GoBackAsync()
    {
        ShopRelease before = _shops.Release;
        await DeployAsync(With("DELETE FROM orders"));
        await DeployAsync(before);
    }

    private async Task CrashAsync()
    {
        await ServeAsync();
        await _shops.Cluster.CrashAsync([.. _shops.Members]);
        await _shops.Cluster.StartAsync([.. _shops.Members]);
    }

    private async Task ReplaceAsync() => await _shops.ReplaceAsync(AnyMember());

    private Task RestoreAsync() => _shops.RestoreAsync(AnyMember());

    private Task DamageAsync() => _shops.DamageAsync(AnyMember(), (Damage)_random.Next(Enum.GetValues<Damage>().Length));

    private Task CompactAsync()
    {
        int member = AnyMember();
        return ShopCluster.UntilAnsweredAsync(() => _shops.Cluster[member].CompactAsync());
    }
}
