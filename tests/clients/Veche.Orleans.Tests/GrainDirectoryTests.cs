using System.Net;
using Orleans.GrainDirectory;
using Veche.Client;

namespace Veche.Orleans.Tests;

/// <summary>What Orleans asks of a grain directory: a grain is in one place, and only who knows that place changes it.</summary>
public sealed class GrainDirectoryTests : IAsyncLifetime
{
    private TestCluster _cluster = null!;
    private IGrainDirectory _directory = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await Clusters.StartAsync();
        _directory = Directory("a");
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_grain_is_found_until_it_is_taken_away()
    {
        GrainAddress tea = Address("shop/tea", silo: 1);
        Assert.Null(await _directory.Lookup(tea.GrainId));
        Assert.Equal(tea, await _directory.Register(tea));
        Assert.Equal(tea, await _directory.Lookup(tea.GrainId));
        Assert.Equal(tea.MembershipVersion, (await _directory.Lookup(tea.GrainId))!.MembershipVersion);
        Assert.Null(await _directory.Lookup(Address("shop", silo: 1).GrainId));
        Assert.Null(await Directory("b").Lookup(tea.GrainId));
        await _directory.Unregister(tea);
        Assert.Null(await _directory.Lookup(tea.GrainId));
        Assert.Equal(0, await KeysAsync());
    }

    [Fact]
    public async Task Who_comes_second_is_told_where_the_grain_is()
    {
        GrainAddress first = Address("tea", silo: 1);
        Assert.Equal(first, await _directory.Register(first));
        Assert.Equal(first, await _directory.Register(first));
        Assert.Equal(first, await _directory.Register(Address("tea", silo: 1)));
        Assert.Equal(first, await _directory.Register(Address("tea", silo: 2)));
        await _directory.Unregister(Address("tea", silo: 1));
        Assert.Equal(first, await _directory.Lookup(first.GrainId));
    }

    [Fact]
    public async Task Who_knows_where_a_grain_was_may_move_it()
    {
        GrainAddress first = Address("tea", silo: 1);
        GrainAddress second = Address("tea", silo: 1);
        GrainAddress third = Address("tea", silo: 2);
        Assert.Equal(first, await _directory.Register(first, third));
        Assert.Equal(second, await _directory.Register(second, first));
        Assert.Equal(second, await _directory.Register(third, first));
        Assert.Equal(third, await _directory.Register(third, second));
        Assert.Equal(third, await _directory.Lookup(first.GrainId));

        // The silo that it left says nothing of it any more.
        await _directory.UnregisterSilos([first.SiloAddress!]);
        Assert.Equal(third, await _directory.Lookup(first.GrainId));
        await _directory.Unregister(third);
        Assert.Equal(0, await KeysAsync());
    }

    [Fact]
    public async Task Grains_of_dead_silos_are_cleared_away()
    {
        GrainAddress[] grains = [.. Enumerable.Range(0, 1100).Select(static i => Address($"{i}", silo: i < 1050 ? 1 : i % 3))];
        await Parallel.ForEachAsync(grains, async (grain, _) => await _directory.Register(grain));

        // Every silo that is left does so, at the same time.
        await Task.WhenAll(Enumerable.Range(0, 2).Select(_ => _directory.UnregisterSilos([grains[0].SiloAddress!, Address("none", silo: 2).SiloAddress!])));
        GrainAddress[] left = [.. grains.Where(static (_, i) => i >= 1050 && i % 3 == 0)];
        Assert.Equal(left.Length * 2, await KeysAsync());
        Assert.Equal(left, await Task.WhenAll(left.Select(grain => _directory.Lookup(grain.GrainId))));
    }

    [Fact]
    public async Task Of_many_that_want_a_grain_at_once_one_has_it()
    {
        GrainAddress[] all = [.. Enumerable.Range(0, 40).Select(static i => Address($"{i % 4}", silo: i % 5))];
        GrainAddress?[] answers = await Task.WhenAll(all.Select(_directory.Register));
        Assert.Equal(4, answers.Distinct().Count());

        // And while others come and go, nothing is left behind.
        await Parallel.ForEachAsync(all, async (grain, _) => await _directory.Unregister((await _directory.Register(grain))!));
        Assert.Equal(0, await KeysAsync());
    }

    private static GrainAddress Address(string grain, int silo) => new()
    {
        GrainId = GrainId.Create("alarm", grain),
        ActivationId = ActivationId.NewId(),
        SiloAddress = SiloAddress.New(IPAddress.Loopback, 11111 + silo, 1),
        MembershipVersion = new MembershipVersion(51),
    };

    private async Task<long> KeysAsync() => (await _cluster.Client.RangeAsync(KeyRange.All, new RangeOptions { CountOnly = true })).Count;

    private IGrainDirectory Directory(string clusterId) => new VecheGrainDirectory(_cluster.Client, clusterId, "default", new VecheGrainDirectoryOptions());
}
