using System.Net;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Veche.Orleans.Tests;

/// <summary>What Orleans asks of a membership table: changes of a silo and of the table's version happen together or not at all.</summary>
public sealed class MembershipTableTests : IAsyncLifetime
{
    private static readonly DateTime Noon = new(2026, 1, 1, 12, 0, 0, DateTimeKind.Utc);

    private TestCluster _cluster = null!;
    private IMembershipTable _table = null!;
    private int _silos;

    public async ValueTask InitializeAsync()
    {
        _cluster = await Clusters.StartAsync();
        _table = Table("a");
        await _table.InitializeMembershipTableAsync(true);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_new_silo_raises_the_version_and_is_read_as_it_was_written()
    {
        MembershipTableData empty = await _table.ReadAllAsync();
        Assert.Equal((0, 0), (empty.Members.Count, empty.Version.Version));
        MembershipEntry silo = Silo();
        silo.SuspectTimes = [Tuple.Create(Silo().SiloAddress, Noon)];
        Assert.True(await _table.InsertRowAsync(silo, empty.Version.Next()));
        Assert.False(await _table.InsertRowAsync(silo, empty.Version.Next()));
        Assert.False(await _table.InsertRowAsync(Silo(), empty.Version.Next()));
        MembershipTableData one = await _table.ReadRowAsync(silo.SiloAddress);
        Assert.Equal(1, one.Version.Version);
        Assert.Equal(silo.ToFullString(), Assert.Single(one.Members).Item1.ToFullString());
        Assert.False(await _table.InsertRowAsync(silo, one.Version.Next()));
        Assert.Empty((await _table.ReadRowAsync(Silo().SiloAddress)).Members);
        Assert.Empty((await Table("b").ReadAllAsync()).Members);
    }

    [Fact]
    public async Task A_change_needs_the_latest_silo_and_the_latest_version()
    {
        MembershipEntry silo = Silo();
        Assert.True(await _table.InsertRowAsync(silo, (await _table.ReadAllAsync()).Version.Next()));
        MembershipTableData before = await _table.ReadAllAsync();
        string etag = before.Members[0].Item2;
        silo.Status = SiloStatus.Active;
        Assert.True(await _table.UpdateRowAsync(silo, etag, before.Version.Next()));
        MembershipTableData after = await _table.ReadAllAsync();
        Assert.Equal((SiloStatus.Active, 2), (after.Members[0].Item1.Status, after.Version.Version));
        Assert.False(await _table.UpdateRowAsync(silo, etag, after.Version.Next()));
        Assert.False(await _table.UpdateRowAsync(silo, after.Members[0].Item2, before.Version.Next()));
        Assert.False(await _table.UpdateRowAsync(Silo(), after.Members[0].Item2, after.Version.Next()));
        Assert.Equal(2, (await _table.ReadAllAsync()).Version.Version);
    }

    [Fact]
    public async Task Of_many_that_change_it_at_once_each_has_its_turn()
    {
        MembershipEntry silo = Silo();
        Assert.True(await _table.InsertRowAsync(silo, (await _table.ReadAllAsync()).Version.Next()));
        await Task.WhenAll(Enumerable.Range(0, 10).Select(async _ =>
        {
            MembershipTableData read;
            do
            {
                read = await _table.ReadAllAsync();
            }
            while (!await _table.UpdateRowAsync(silo, read.Members[0].Item2, read.Version.Next()));
        }));
        Assert.Equal(11, (await _table.ReadAllAsync()).Version.Version);
    }

    [Fact]
    public async Task Signs_of_life_change_nothing_else_and_old_dead_silos_are_cleared_away()
    {
        MembershipEntry dead = Silo(SiloStatus.Dead);
        MembershipEntry recent = Silo(SiloStatus.Dead);
        MembershipEntry active = Silo(SiloStatus.Active);
        foreach (MembershipEntry silo in new[] { dead, recent, active })
        {
            Assert.True(await _table.InsertRowAsync(silo, (await _table.ReadAllAsync()).Version.Next()));
        }

        MembershipTableData before = await _table.ReadAllAsync();
        recent.IAmAliveTime = Noon.AddHours(2);
        await _table.UpdateIAmAliveAsync(recent);
        MembershipTableData after = await _table.ReadAllAsync();
        Assert.Equal(before.Version.VersionEtag, after.Version.VersionEtag);
        Assert.Equal(Noon.AddHours(2), after.TryGet(recent.SiloAddress)!.Item1.IAmAliveTime);
        await _table.CleanupDefunctSiloEntriesAsync(Noon.AddHours(1));
        Assert.Equal(
            new[] { recent, active }.Select(static silo => silo.SiloAddress.ToParsableString()).Order(),
            (await _table.ReadAllAsync()).Members.Select(static row => row.Item1.SiloAddress.ToParsableString()).Order());
        await _table.DeleteMembershipTableEntriesAsync("a");
        Assert.Equal(0, (await _table.ReadAllAsync()).Version.Version);
    }

    private VecheMembershipTable Table(string clusterId) =>
        new(_cluster.Client, Options.Create(new ClusterOptions { ClusterId = clusterId }), Options.Create(new VecheClusteringOptions()));

    private MembershipEntry Silo(SiloStatus status = SiloStatus.Joining) => new()
    {
        SiloAddress = SiloAddress.New(IPAddress.Loopback, 11111, ++_silos),
        Status = status,
        HostName = "host",
        SiloName = "silo",
        RoleName = "role",
        ProxyPort = 30000,
        StartTime = Noon,
        IAmAliveTime = Noon,
        SuspectTimes = [],
    };
}
