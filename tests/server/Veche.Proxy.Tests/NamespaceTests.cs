using Google.Protobuf;
using Grpc.Core;
using Veche.Api;

namespace Veche.Proxy.Tests;

public sealed class NamespaceTests
{
    private static readonly ByteString Everything = ByteString.CopyFrom(0);

    [Fact]
    public async Task Keys_are_under_the_prefix_and_clients_do_not_see_it()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        var direct = new KV.KVClient(cluster.Direct());
        CallInvoker proxied = await cluster.ProxyAsync(new GrpcProxyOptions { Namespace = "app/" });
        var kv = new KV.KVClient(proxied);
        using var watch = new TestWatch(proxied);
        await watch.CreateAsync("\0", "\0", more: static create => create.PrevKv = true);
        await direct.PutAsync(new PutRequest { Key = B("outside"), Value = B("x") });
        await direct.PutAsync(new PutRequest { Key = B("app0"), Value = B("x") });
        await kv.PutAsync(new PutRequest { Key = B("k"), Value = B("1") });
        Assert.Equal("1", (await direct.RangeAsync(new RangeRequest { Key = B("app/k") })).Kvs[0].Value.ToStringUtf8());
        RangeResponse all = await kv.RangeAsync(new RangeRequest { Key = Everything, RangeEnd = Everything });
        Assert.Equal(["k"], all.Kvs.Select(static one => one.Key.ToStringUtf8()));
        TxnResponse txn = await kv.TxnAsync(new TxnRequest
        {
            Compare = { new Compare { Key = B("k"), Target = Compare.Types.CompareTarget.Value, Value = B("1") } },
            Success =
            {
                new RequestOp { RequestPut = new PutRequest { Key = B("k"), Value = B("2"), PrevKv = true } },
                new RequestOp { RequestRange = new RangeRequest { Key = B("k") } },
            },
        });
        Assert.True(txn.Succeeded);
        Assert.Equal("k", txn.Responses[0].ResponsePut.PrevKv.Key.ToStringUtf8());
        Assert.Equal("k", txn.Responses[1].ResponseRange.Kvs[0].Key.ToStringUtf8());
        Assert.Equal("k", (await watch.NextAsync()).Events[0].Kv.Key.ToStringUtf8());
        Event second = (await watch.NextAsync()).Events[0];
        Assert.Equal(("k", "k"), (second.Kv.Key.ToStringUtf8(), second.PrevKv.Key.ToStringUtf8()));
        DeleteRangeResponse deleted = await kv.DeleteRangeAsync(new DeleteRangeRequest { Key = Everything, RangeEnd = Everything, PrevKv = true });
        Assert.Equal("k", Assert.Single(deleted.PrevKvs).Key.ToStringUtf8());
        Assert.Equal(2, (await direct.RangeAsync(new RangeRequest { Key = Everything, RangeEnd = Everything })).Count);
    }

    [Fact]
    public async Task A_missing_key_is_refused_and_not_taken_for_the_prefix_itself()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        var kv = new KV.KVClient(await cluster.ProxyAsync(new GrpcProxyOptions { Namespace = "app/" }));
        var deletion = new TxnRequest { Success = { new RequestOp { RequestDeleteRange = new DeleteRangeRequest() } } };
        foreach (Func<Task> call in new Func<Task>[] { async () => await kv.PutAsync(new PutRequest()), async () => await kv.TxnAsync(deletion) })
        {
            RpcException refused = await Assert.ThrowsAsync<RpcException>(call);
            Assert.Equal((StatusCode.InvalidArgument, "etcdserver: key is not provided"), (refused.StatusCode, refused.Status.Detail));
        }
    }

    [Fact]
    public async Task Locks_elections_and_the_keys_of_a_lease_are_under_it_too()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        var direct = new KV.KVClient(cluster.Direct());
        CallInvoker proxied = await cluster.ProxyAsync(new GrpcProxyOptions { Namespace = "app/" });
        var leases = new Lease.LeaseClient(proxied);
        long lease = (await leases.LeaseGrantAsync(new LeaseGrantRequest { TTL = 600 })).ID;
        await direct.PutAsync(new PutRequest { Key = B("outside"), Lease = lease });
        var locks = new Api.Lock.LockClient(proxied);
        ByteString held = (await locks.LockAsync(new LockRequest { Name = B("l"), Lease = lease })).Key;
        Assert.StartsWith("l/", held.ToStringUtf8());
        Assert.Equal(1, (await direct.RangeAsync(new RangeRequest { Key = B("app/" + held.ToStringUtf8()) })).Count);
        Assert.Equal([held], (await leases.LeaseTimeToLiveAsync(new LeaseTimeToLiveRequest { ID = lease, Keys = true })).Keys);
        await locks.UnlockAsync(new UnlockRequest { Key = held });
        Assert.Equal(0, (await direct.RangeAsync(new RangeRequest { Key = B("app/"), RangeEnd = B("app0") })).Count);

        var elections = new Election.ElectionClient(proxied);
        LeaderKey leader = (await elections.CampaignAsync(new CampaignRequest { Name = B("e"), Lease = lease, Value = B("me") })).Leader;
        Assert.Equal("e", leader.Name.ToStringUtf8());
        Assert.Equal(leader.Key, (await elections.LeaderAsync(new LeaderRequest { Name = B("e") })).Kv.Key);
        await elections.ProclaimAsync(new ProclaimRequest { Leader = leader, Value = B("still me") });
        using AsyncServerStreamingCall<LeaderResponse> observed = elections.Observe(new LeaderRequest { Name = B("e") });
        Assert.True(await observed.ResponseStream.MoveNext(CancellationToken.None));
        Assert.Equal((leader.Key, "still me"), (observed.ResponseStream.Current.Kv.Key, observed.ResponseStream.Current.Kv.Value.ToStringUtf8()));
        await elections.ResignAsync(new ResignRequest { Leader = leader });
        Assert.Equal(0, (await direct.RangeAsync(new RangeRequest { Key = B("app/"), RangeEnd = B("app0") })).Count);
    }
}
