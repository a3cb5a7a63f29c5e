using System.Threading.Channels;
using Microsoft.Extensions.Configuration;
using Veche.Client;

namespace Veche.Tests;

/// <summary>An application's watch, lease, lock, waiter, election observer and configuration, through each event in the life of a cluster.</summary>
public abstract class SurvivalTable
{
    private static readonly TimeSpan LongLease = TimeSpan.FromMinutes(30);

    public enum Disruption
    {
        Restart,
        TokenExpiry,
        AuthEnable,
        Compaction,
        RestoreWithTheLock,
        RestoreWithoutTheLock,
    }

    [Theory]
    [InlineData(Disruption.Restart)]
    [InlineData(Disruption.TokenExpiry)]
    [InlineData(Disruption.AuthEnable)]
    [InlineData(Disruption.Compaction)]
    [InlineData(Disruption.RestoreWithTheLock)]
    [InlineData(Disruption.RestoreWithoutTheLock)]
    public async Task Everything_continues_or_fails_loudly(Disruption disruption)
    {
        await using ServerUnderTest server = NewServer();
        server.TokenSeconds = disruption == Disruption.TokenExpiry ? 2 : server.TokenSeconds;

        // A restored etcd does not answer calls with an old token.
        server.AttemptTimeout = TimeSpan.FromSeconds(5);
        await server.StartAsync();
        using VecheClient root = server.ClientOf("root"), app = server.ClientOf("app");
        await AddUsersAsync(root);
        await (disruption == Disruption.AuthEnable ? Task.CompletedTask : root.Auth.EnableAsync());
        await app.PutAsync("app/settings/Color", "red");
        await (disruption == Disruption.RestoreWithoutTheLock ? server.SaveSnapshotAsync(root) : Task.CompletedTask);

        using var end = new CancellationTokenSource();
        using ConfigurationManager configuration = ConfigurationOf(server);
        var options = new WatchOptions { WantsCreated = true, WantsProgress = true, ProgressInterval = TimeSpan.FromMilliseconds(200) };
        ChannelReader<WatchBatch> watch = Pump(app.WatchAsync(KeyRange.Prefix("app/settings/"), options, end.Token));
        Assert.True((await watch.ReadAsync()).IsCreated);
        await using VecheLease lease = await app.GrantLeaseAsync(LongLease), waiterLease = await app.GrantLeaseAsync(LongLease);
        await using VecheLock held = await app.LockAsync("app/lock", lease);
        Task<VecheLock> waiter = app.LockAsync("app/lock", waiterLease, cancellationToken: end.Token);
        await UntilAsync(async () => (await app.RangeAsync(KeyRange.Prefix("app/lock/"))).Count == 2);
        ChannelReader<Item?> holders = Pump(app.ObserveElectionAsync("app/lock", end.Token));
        Assert.Equal(held.Key, (await holders.ReadAsync())?.Key);
        await (disruption == Disruption.RestoreWithTheLock ? server.SaveSnapshotAsync(root) : Task.CompletedTask);
        await app.PutAsync("app/settings/Color", "blue");
        Assert.Equal("blue", await NextValueAsync(watch));
        await UntilAsync(() => configuration["Color"] == "blue");

        await DisruptAsync(disruption, server, root, watch);

        // A new watch comes first, so that no other call has renewed the token for it.
        Assert.True((await app.WatchAsync("app/other", options, end.Token).FirstAsync()).IsCreated);
        if (disruption is Disruption.RestoreWithTheLock or Disruption.RestoreWithoutTheLock)
        {
            await Assert.ThrowsAsync<WatchHistoryChangedException>(() => NextValueAsync(watch));
            await UntilAsync(() => configuration["Color"] == "red");
            await app.PutAsync("app/settings/Color", "green");
        }
        else
        {
            await app.PutAsync("app/settings/Color", "green");
            Assert.Equal("green", await NextValueAsync(watch));
        }

        await UntilAsync(() => configuration["Color"] == "green");
        bool isHeld = (await app.CommitAsync(new Transaction().When(held.IsHeld()))).Succeeded;
        if (disruption == Disruption.RestoreWithoutTheLock)
        {
            Assert.False(isHeld);
            await UntilAsync(() => held.Lost.IsCancellationRequested);
            await Assert.ThrowsAsync<LeaseLostException>(() => waiter);
            await Assert.ThrowsAsync<LeaseLostException>(() => app.LockAsync("app/another", lease));
            Assert.Null(await holders.ReadAsync());
        }
        else
        {
            Assert.Equal((true, false, false, false), (isHeld, held.Lost.IsCancellationRequested, lease.IsLost, waiter.IsCompleted));
            Assert.Equal(LongLease, await app.Leases.KeepAliveOnceAsync(lease.Id));
            await app.DeleteAsync(KeyRange.Of(held.Key));
            await UntilAsync(() => held.Lost.IsCancellationRequested);
            await using VecheLock next = await waiter;
            Assert.Equal(next.Key, (await holders.ReadAsync())?.Key);
        }

        await end.CancelAsync();
    }

    protected abstract ServerUnderTest NewServer();

    private static async Task DisruptAsync(Disruption disruption, ServerUnderTest server, VecheClient root, ChannelReader<WatchBatch> watch)
    {
        switch (disruption)
        {
            case Disruption.TokenExpiry:
                // Any use of a token renews it. So the server's own clock says when they are all old: a lease that lives twice as long has expired.
                VecheLease clock = await root.GrantLeaseAsync(TimeSpan.FromSeconds(2 * server.TokenSeconds), keepAlive: false);
                await UntilAsync(async () =>
                {
                    bool hasExpired = await root.Leases.GetAsync(clock.Id) is null;
                    server.LetTimePass();
                    return hasExpired;
                });
                return;
            case Disruption.AuthEnable:
                await root.Auth.EnableAsync();
                break;
            case Disruption.Compaction:
                await root.PutAsync("other", "1");
                await root.PutAsync("other", "2");
                long revision = (await root.PutAsync("other", "3")).Info.Revision;
                await root.Maintenance.CompactAsync(revision, physical: true);
                await watch.ReadAllAsync().FirstAsync(batch => batch.IsProgress && batch.Revision >= revision);
                break;
            case Disruption.RestoreWithTheLock or Disruption.RestoreWithoutTheLock:
                await server.RestoreAsync(disruption == Disruption.RestoreWithTheLock ? "first" : "second");
                return;
        }

        await server.RestartAsync();
    }

    private static async Task AddUsersAsync(VecheClient root)
    {
        foreach (string name in (string[])["root", "app"])
        {
            await root.Auth.AddUserAsync(name, name);
            await root.Auth.AddRoleAsync(name);
            await root.Auth.GrantRoleAsync(name, name);
        }

        await root.Auth.GrantPermissionAsync("app", KeyRange.Prefix("app/"), KeyAccess.ReadWrite);
    }

    private static ConfigurationManager ConfigurationOf(ServerUnderTest server)
    {
        var configuration = new ConfigurationManager();
        configuration.AddVeche("app/settings/", source =>
        {
            (source.Client.Endpoints, source.Client.User, source.Client.Password) = ([server.Endpoint], "app", "app");
            source.Client.Change(server.Patient);
        });
        return configuration;
    }

    private static async Task<string> NextValueAsync(ChannelReader<WatchBatch> watch) =>
        Assert.Single((await watch.ReadAllAsync().FirstAsync(static batch => !batch.IsProgress)).Changes).Item.Value.ToString();

    /// <summary>Reads a stream all the time, as an application does, and hands its exception to the reader.</summary>
    private static ChannelReader<T> Pump<T>(IAsyncEnumerable<T> stream)
    {
        var items = Channel.CreateUnbounded<T>();
        async Task CopyAsync()
        {
            await foreach (T item in stream)
            {
                items.Writer.TryWrite(item);
            }
        }

        _ = CopyAsync().ContinueWith(copy => items.Writer.Complete(copy.Exception?.InnerException), TaskScheduler.Default);
        return items.Reader;
    }
}
