using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Veche.Hosting;
using Veche.Replica;

namespace Veche.Embedding.Testing.Tests;

public sealed class ReplicaClusterTests : IAsyncDisposable
{
    private readonly ManualHosts _hosts = new();

    private ReplicaClusterOptions Options => new() { SnapshotEntries = 3, Configure = builder => WithManualTime(builder.Services) };

    public ValueTask DisposeAsync() => _hosts.DisposeAsync();

    [Fact]
    public async Task Members_come_back_from_a_crash_a_shutdown_and_a_restart_of_all()
    {
        await using ReplicaCluster<Warehouse> cluster = await ReplicaCluster.StartAsync<Warehouse>(Options);
        ReplicaMember<Warehouse> killed = await cluster.KillLeaderAsync();
        Assert.Contains("StartAsync", Assert.Throws<InvalidOperationException>(() => killed.Replica).Message, StringComparison.Ordinal);
        await RestockAsync(await cluster.WaitForLeaderAsync(), times: 10);
        await killed.StartAsync();
        await AssertStockAsync(cluster, 10);

        ReplicaMember<Warehouse> stopped = await cluster.StopLeaderAsync();
        await RestockAsync(await cluster.WaitForLeaderAsync(), times: 1);
        await Task.WhenAll(cluster.Members.Select(static member => member.KillAsync()));
        Assert.Null(cluster.Leader);
        await Task.WhenAll(cluster.Members.Select(static member => member.StartAsync()));
        await stopped.RestartAsync();
        await AssertStockAsync(cluster, 11);
    }

    [Fact]
    public async Task A_partitioned_leader_misses_commands_until_the_partition_heals()
    {
        await using ReplicaCluster<Warehouse> cluster = await ReplicaCluster.StartAsync<Warehouse>(Options);
        ReplicaMember<Warehouse> old = await cluster.WaitForLeaderAsync();
        cluster.Partition(old);
        ReplicaMember<Warehouse> next = await cluster.WaitForLeaderAsync();
        Assert.NotSame(old, next);
        await RestockAsync(next, times: 5);
        Assert.Equal(0, old.Replica.ReadLocal(static warehouse => warehouse.StockOf("apple")));
        await Assert.ThrowsAsync<InvalidOperationException>(() => cluster.WaitForConvergenceAsync());
        Assert.Throws<ArgumentException>(() => cluster.Partition(cluster.Members));

        cluster.Heal();
        await AssertStockAsync(cluster, 5);
    }

    [Fact]
    public async Task A_new_member_gets_the_state_and_takes_the_place_of_the_leader()
    {
        await using ReplicaCluster<Warehouse> cluster = await ReplicaCluster.StartAsync<Warehouse>(Options);
        await RestockAsync(cluster.Members[0], times: 10);
        ReplicaMember<Warehouse> added = await cluster.AddMemberAsync();
        Assert.Equal(10, added.Replica.ReadLocal(static warehouse => warehouse.StockOf("apple")));

        await cluster.RemoveMemberAsync(cluster.Members[0]);
        await cluster.Members[0].KillAsync();
        await added.RestartAsync();

        // Two of three are left, so the new member's vote counts.
        await RestockAsync(added, times: 1);
        Assert.Equal([2UL, 3, 4], added.Replica.Host.Status.Configuration.Voters.Select(static id => id.Value));
        await AssertStockAsync(cluster, 11);
    }

    [Fact]
    public async Task Convergence_leaves_out_a_member_that_the_application_removed()
    {
        await using ReplicaCluster<Warehouse> cluster = await ReplicaCluster.StartAsync<Warehouse>(Options);
        await cluster.Members[0].Replica.RemoveMemberAsync(3);
        await RestockAsync(cluster.Members[0], times: 2);
        await cluster.WaitForConvergenceAsync();
        Assert.Equal(2, cluster.Members[1].Replica.ReadLocal(static warehouse => warehouse.StockOf("apple")));
        await ManualHosts.AdvanceUntilAsync(cluster.Members[2].Replica.Host, () => cluster.Members[2].Replica.Failure is MemberExpelledException);
        await cluster.WaitForConvergenceAsync();
    }

    [Fact]
    public async Task Each_member_is_an_application_with_services_and_a_directory()
    {
        var jobs = new ConcurrentQueue<string>();
        string directory;
        await using (ReplicaCluster<NeedsServices> cluster = await ReplicaCluster.StartAsync<NeedsServices>(new ReplicaClusterOptions
        {
            Configure = builder => WithManualTime(builder.Services).AddLeaderJob<NeedsServices>((_, _) =>
            {
                jobs.Enqueue(builder.Configuration["Replica:Id"]!);
                return Task.CompletedTask;
            }),
        }))
        {
            ReplicaMember<NeedsServices> first = await cluster.WaitForLeaderAsync();
            directory = first.Replica.ReadLocal(static machine => machine.Directory);
            await first.KillAsync();
            await UntilAsync(() => jobs.Any(id => id != $"{first.Id}"));
            await first.StartAsync();
            Assert.Equal(directory, first.Services.GetRequiredService<IHostEnvironment>().ContentRootPath);
            Assert.True(Directory.Exists(directory));
        }

        Assert.False(Directory.Exists(directory));
    }

    [Fact]
    public async Task A_wait_reports_an_exception_in_Apply_instead_of_timing_out()
    {
        await using ReplicaCluster<Account> cluster = await ReplicaCluster.StartAsync<Account>(Options with { Members = 1 });
        await Assert.ThrowsAsync<OutcomeUnknownException>(async () => await cluster.Members[0].Replica.ProposeAsync<long>("not a number"u8.ToArray()));
        InvalidOperationException failed = await Assert.ThrowsAsync<InvalidOperationException>(() => cluster.WaitForConvergenceAsync());
        Assert.IsType<FormatException>(Assert.IsType<StateMachineFailedException>(failed.InnerException).InnerException);
    }

    [Fact]
    public async Task An_option_out_of_range_is_named() =>
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("Members", () => ReplicaCluster.StartAsync<Account>(new ReplicaClusterOptions { Members = 0 }));

    private IServiceCollection WithManualTime(IServiceCollection services) => services.Configure<ReplicaSettings>(settings => settings.Change(_hosts.Include));

    private static async Task RestockAsync(ReplicaMember<Warehouse> member, int times)
    {
        for (int i = 0; i < times; i++)
        {
            await member.Replica.ProposeAsync(new Restock("apple", 1));
        }
    }

    private static async Task AssertStockAsync(ReplicaCluster<Warehouse> cluster, int expected)
    {
        await cluster.WaitForConvergenceAsync();
        Assert.All(cluster.Members.Where(static member => member.IsRunning), member =>
            Assert.Equal(expected, member.Replica.ReadLocal(static warehouse => warehouse.StockOf("apple"))));
    }

    private sealed class NeedsServices(IHostEnvironment environment) : Account
    {
        public string Directory => environment.ContentRootPath;
    }
}
