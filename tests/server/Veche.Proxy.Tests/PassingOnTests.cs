using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Veche.Api;

namespace Veche.Proxy.Tests;

public sealed class PassingOnTests
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("k");

    [Fact]
    public async Task Answers_errors_and_metadata_come_back_unchanged()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        var direct = new KV.KVClient(cluster.Direct());
        var proxied = new KV.KVClient(await cluster.ProxyAsync());
        AsyncUnaryCall<PutResponse> put = proxied.PutAsync(
            new PutRequest { Key = Key, Value = ByteString.CopyFromUtf8("v") }, new Metadata { { "veche-write-concern", "majority" } });
        Assert.Equal(2, (await put).Header.Revision);
        Assert.NotNull(put.GetTrailers().GetValue("veche-reached"));
        Assert.Equal(await direct.RangeAsync(new RangeRequest { Key = Key }), await proxied.RangeAsync(new RangeRequest { Key = Key }));
        var future = new RangeRequest { Key = Key, Revision = 99 };
        RpcException there = await Assert.ThrowsAsync<RpcException>(async () => await direct.RangeAsync(future));
        RpcException here = await Assert.ThrowsAsync<RpcException>(async () => await proxied.RangeAsync(future));
        Assert.Equal((there.StatusCode, there.Status.Detail), (here.StatusCode, here.Status.Detail));
    }

    [Fact]
    public async Task Messages_over_the_limits_are_refused()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        var kv = new KV.KVClient(await cluster.ProxyAsync(new GrpcProxyOptions { MaxSendBytes = 2000, MaxReceiveBytes = 1000 }));
        RpcException sent = await Assert.ThrowsAsync<RpcException>(
            async () => await kv.PutAsync(new PutRequest { Key = Key, Value = ByteString.CopyFrom(new byte[3000]) }));
        Assert.Equal(StatusCode.ResourceExhausted, sent.StatusCode);
        Assert.StartsWith("trying to send message larger than max (", sent.Status.Detail);
        await kv.PutAsync(new PutRequest { Key = Key, Value = ByteString.CopyFrom(new byte[1500]) });
        RpcException received = await Assert.ThrowsAsync<RpcException>(async () => await kv.RangeAsync(new RangeRequest { Key = Key }));
        Assert.Equal(StatusCode.ResourceExhausted, received.StatusCode);
    }

    [Fact]
    public async Task A_deadline_and_a_cancellation_reach_the_member()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        CallInvoker proxied = await cluster.ProxyAsync();
        long lease = (await new Lease.LeaseClient(proxied).LeaseGrantAsync(new LeaseGrantRequest { TTL = 600 })).ID;
        var locks = new Api.Lock.LockClient(proxied);
        await locks.LockAsync(new LockRequest { Name = Key, Lease = lease });
        long other = (await new Lease.LeaseClient(proxied).LeaseGrantAsync(new LeaseGrantRequest { TTL = 600 })).ID;
        RpcException late = await Assert.ThrowsAsync<RpcException>(
            async () => await locks.LockAsync(new LockRequest { Name = Key, Lease = other }, deadline: DateTime.UtcNow.AddMilliseconds(300)));
        Assert.Equal(StatusCode.DeadlineExceeded, late.StatusCode);

        // Whoever gives up leaves no key in the queue behind.
        var queue = new RangeRequest { Key = Key, RangeEnd = ByteString.CopyFromUtf8("l"), CountOnly = true };
        var direct = new KV.KVClient(cluster.Direct());
        await UntilAsync(async () => (await direct.RangeAsync(queue)).Count == 1);
    }

    [Fact]
    public async Task A_member_that_dies_is_left_for_another()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3);
        CallInvoker proxied = await cluster.ProxyAsync();
        var kv = new KV.KVClient(proxied);
        await kv.PutAsync(new PutRequest { Key = Key, Value = ByteString.CopyFromUtf8("before") });
        ulong serving = (await new Maintenance.MaintenanceClient(proxied).StatusAsync(new StatusRequest())).Header.MemberId;
        await cluster.StopAsync(serving);
        Assert.Equal("before", (await kv.RangeAsync(new RangeRequest { Key = Key })).Kvs[0].Value.ToStringUtf8());
        Assert.NotEqual(serving, (await new Maintenance.MaintenanceClient(proxied).StatusAsync(new StatusRequest())).Header.MemberId);
    }

    [Fact]
    public async Task Health_and_metrics_are_served_and_nothing_else_where_only_they_should_be()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        int port = TestPorts.Free();
        GrpcProxy proxy = await cluster.StartProxyAsync(new GrpcProxyOptions { MetricsAddress = $"http://127.0.0.1:{port}" }, time: new FakeTimeProvider());
        using var http = new HttpClient();
        foreach (string place in new[] { proxy.Addresses[0], $"http://127.0.0.1:{port}" })
        {
            Assert.Equal("""{"health":"true","reason":""}""", await http.GetStringAsync(place + "/health"));
            Assert.Equal("""{"health":"true","reason":""}""", await http.GetStringAsync(place + "/proxy/health"));
            Assert.Contains("etcd_grpc_proxy_watchers_coalescing_total 0", await http.GetStringAsync(place + "/proxy/metrics"));
            Assert.Contains("etcd_server_has_leader 1", await http.GetStringAsync(place + "/metrics"));
        }

        RpcException refused = await Assert.ThrowsAsync<RpcException>(
            async () => await new KV.KVClient(cluster.Client($"http://127.0.0.1:{port}")).RangeAsync(new RangeRequest { Key = Key }));
        Assert.Equal(StatusCode.Unimplemented, refused.StatusCode);
    }
}
