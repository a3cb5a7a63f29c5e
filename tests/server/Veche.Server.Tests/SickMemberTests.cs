using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Client;
using static Grpc.Health.V1.HealthCheckResponse.Types;

namespace Veche.Server.Tests;

/// <summary>Members compare their health only on the system's clock.</summary>
[Trait("Category", "Slow")]
public sealed class SickMemberTests
{
    private static readonly PutRequest Put = new() { Key = B("k"), Value = B("v") };

    [Fact]
    public async Task A_keep_alive_that_requires_a_leader_hears_that_there_is_none_when_the_quorum_stops()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(new TestClusterOptions { Members = 2, ElectionTimeout = TimeSpan.FromSeconds(1) });
        TestMember leader = await cluster.WaitForLeaderAsync();
        using GrpcChannel channel = leader.Connect();
        Metadata goClient = [new("hasleader", "true"), new("client-api-version", "3.5"), new("user-agent", "grpc-go/1.33.3")];
        using var keepAlive = new Api.Lease.LeaseClient(channel).LeaseKeepAlive(goClient);
        await cluster.Members.Single(member => member != leader).KillAsync();
        Assert.Equal("etcdserver: no leader", (await Assert.ThrowsAsync<RpcException>(() => keepAlive.ResponseStream.MoveNext())).Status.Detail);
    }

    [Fact]
    public async Task A_leader_whose_disk_hangs_hands_over_and_keeps_its_calls_and_watches()
    {
        using var directory = new SyncedDirectory();
        await using TestCluster cluster = await TestCluster.StartAsync(new TestClusterOptions
        {
            Members = 3,
            OnDisk = true,
            ElectionTimeout = TimeSpan.FromSeconds(1),
            Configure = member => member with { DataDirectory = directory.PathOf($"of-{member.Name}") },
        });
        TestMember sick = await cluster.WaitForLeaderAsync();
        await using var client = new VecheClient([sick.Endpoint, .. cluster.Endpoints.Except([sick.Endpoint])]);
        using GrpcChannel channel = sick.Connect();
        var kv = new KV.KVClient(channel);
        var leases = new Api.Lease.LeaseClient(channel);
        long lease = (await leases.LeaseGrantAsync(new LeaseGrantRequest { TTL = 600 })).ID;
        using var watch = new Api.Watch.WatchClient(channel).Watch(new Metadata { { "hasleader", "true" } });
        await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = new() { Key = Put.Key } });
        Assert.True(await watch.ResponseStream.MoveNext());
        Task held = directory.HoldAsync(path => path.Contains($"of-{sick.Name}", StringComparison.Ordinal));
        Task first = kv.PutAsync(Put).ResponseAsync;
        Task put;
        Task<RangeResponse> read;
        try
        {
            await held;
            await UntilAsync(() => !sick.Status!.CanServe && cluster.Leader is { } leader && leader != sick);

            await AssertRefusedAsync("far behind", kv.PutAsync(Put, [new(MetadataNames.CanFailOver, "true")]).ResponseAsync);
            Assert.Empty((await kv.RangeAsync(new RangeRequest { Key = Put.Key, Serializable = true })).Kvs);
            using var keepAlive = leases.LeaseKeepAlive();
            await keepAlive.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = lease });
            Assert.True(await keepAlive.ResponseStream.MoveNext());
            Assert.InRange(keepAlive.ResponseStream.Current.TTL, 1, 600);
            await client.PutAsync("other", "elsewhere");
            put = kv.PutAsync(Put).ResponseAsync;
            read = kv.RangeAsync(new RangeRequest { Key = B("other") }).ResponseAsync;

            Assert.Equal(ServingStatus.NotServing, (await new Health.HealthClient(channel).CheckAsync(new() { Service = "readyz" })).Status);
            Assert.Equal(ServingStatus.Serving, (await new Health.HealthClient(channel).CheckAsync(new())).Status);
            using var http = new HttpClient();
            using HttpResponseMessage health = await http.GetAsync(new Uri($"{sick.Endpoint}/readyz/progress"));
            Assert.Contains("its disk is slow or stalled", await health.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }
        finally
        {
            directory.Release();
        }

        // On a slow machine the first put reaches the request timeout.
        Assert.Contains((await Record.ExceptionAsync(() => first) as RpcException)?.Status.Detail, (string?[])[null, Errors.TimedOut().Status.Detail]);
        await put;
        Assert.Equal(B("elsewhere"), (await read).Kvs[0].Value);
        Assert.True(await watch.ResponseStream.MoveNext());
        Assert.Equal(Put.Value, watch.ResponseStream.Current.Events[0].Kv.Value);
    }

    [Fact]
    public async Task A_member_that_is_cut_off_redirects_writes_and_still_serves_reads_that_may_be_old()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3);
        TestMember sick = cluster.Members[0];
        using GrpcChannel channel = sick.Connect();
        var kv = new KV.KVClient(channel);
        await cluster.Client.PutAsync("k", "v");
        await kv.RangeAsync(new RangeRequest { Key = Put.Key });
        sick.CutOff();
        await UntilAsync(() => !sick.Status!.CanServe);

        await AssertRefusedAsync("no leader", kv.PutAsync(Put, [new(MetadataNames.CanFailOver, "true")]).ResponseAsync);
        var go = new Metadata { { "user-agent", "grpc-go/1.59.0" }, { "client-api-version", "3.5" } };
        await AssertRefusedAsync("there is no connection available", kv.PutAsync(Put, go).ResponseAsync);
        Assert.Single((await kv.RangeAsync(new RangeRequest { Key = Put.Key }, new Metadata { { "veche-read-concern", "bounded:ms=600000" } })).Kvs);
        Assert.NotNull((await new Maintenance.MaintenanceClient(channel).StatusAsync(new StatusRequest())).Header);
    }

    private static async Task AssertRefusedAsync(string text, Task call)
    {
        RpcException refusal = await Assert.ThrowsAsync<RpcException>(() => call);
        Assert.Equal(StatusCode.Unavailable, refusal.StatusCode);
        Assert.Contains(text, refusal.Status.Detail, StringComparison.Ordinal);
    }
}
