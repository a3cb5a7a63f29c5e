using Google.Protobuf;
using Grpc.Core;
using Veche.Api;

namespace Veche.Proxy.Tests;

public sealed class WatchingTests
{
    private const string Watchers = "etcd_debugging_mvcc_watcher_total";

    [Fact]
    public async Task A_hundred_clients_that_watch_one_key_are_one_watch_at_the_member()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        GrpcProxy proxy = await cluster.StartProxyAsync();
        TestWatch[] clients = [.. Enumerable.Range(0, 100).Select(_ => new TestWatch(cluster.Client(proxy.Addresses[0])))];
        WatchResponse[] created = await Task.WhenAll(clients.Select(static client => client.CreateAsync("k")));
        Assert.All(created, static answer => Assert.True(answer.Created && !answer.Canceled && answer.WatchId == 0));
        await cluster.UntilAsync(Watchers, 1);
        await PutAsync(cluster.Direct(), "k", "v");
        Assert.All(await Task.WhenAll(clients.Select(static client => client.ValuesAsync(1))), static seen => Assert.Equal(["v"], seen));
        Assert.Equal(1, await cluster.MeterAsync(Watchers));
        using var http = new HttpClient();
        Assert.Contains("etcd_grpc_proxy_watchers_coalescing_total 99", await http.GetStringAsync(proxy.Addresses[0] + "/proxy/metrics"));
        foreach (TestWatch client in clients)
        {
            client.Dispose();
        }

        await cluster.UntilAsync(Watchers, 0);
    }

    [Fact]
    public async Task Each_gets_exactly_what_it_asked_for()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        CallInvoker direct = cluster.Direct();
        CallInvoker proxied = await cluster.ProxyAsync();
        using var now = new TestWatch(proxied);
        using var past = new TestWatch(proxied);
        using var deletions = new TestWatch(proxied);
        await PutAsync(direct, "k", "1");
        await now.CreateAsync("k");
        await PutAsync(direct, "k", "2");
        await past.CreateAsync("k", start: 2, more: static create => create.PrevKv = true);
        await deletions.CreateAsync("k", more: static create => create.Filters.Add(WatchCreateRequest.Types.FilterType.Noput));
        await PutAsync(direct, "k", "3");
        await new KV.KVClient(direct).DeleteRangeAsync(new DeleteRangeRequest { Key = ByteString.CopyFromUtf8("k") });
        Assert.Equal(["2", "3", string.Empty], await now.ValuesAsync(3));
        List<Event> all = [];
        while (all.Count < 4)
        {
            all.AddRange((await past.NextAsync()).Events);
        }

        Assert.Equal([null, "1", "2", "3"], all.Select(static happened => happened.PrevKv?.Value.ToStringUtf8()));
        Assert.Equal(Event.Types.EventType.Delete, Assert.Single((await deletions.NextAsync()).Events).Type);
        await now.SendAsync(new WatchRequest { CancelRequest = new WatchCancelRequest { WatchId = 0 } });
        Assert.True((await now.NextAsync()).Canceled);
    }

    [Fact]
    public async Task Compacted_history_and_an_empty_range_are_refused_as_by_a_member()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        CallInvoker direct = cluster.Direct();
        for (int i = 0; i < 5; i++)
        {
            await PutAsync(direct, "k", $"{i}");
        }

        await new KV.KVClient(direct).CompactAsync(new CompactionRequest { Revision = 5 });
        foreach (CallInvoker client in new[] { direct, await cluster.ProxyAsync() })
        {
            using var watch = new TestWatch(client);
            Assert.True((await watch.CreateAsync("k", start: 2)).Created);
            WatchResponse ended = await watch.NextAsync();
            Assert.True(ended is { Canceled: true, CompactRevision: 5, WatchId: 0 });
            WatchResponse refused = await watch.CreateAsync("b", "a");
            Assert.True(refused is { Canceled: true, Created: true, WatchId: -1, CancelReason: "mvcc: watcher range is empty" });
        }
    }

    [Fact]
    public async Task A_watch_goes_on_when_its_member_dies()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3);
        CallInvoker proxied = await cluster.ProxyAsync();
        using var watch = new TestWatch(proxied);
        using var second = new TestWatch(proxied, new Metadata { { "hasleader", "true" } });
        await watch.CreateAsync("k");
        await second.CreateAsync("k");
        await PutAsync(proxied, "k", "1");
        ulong serving = (await new Maintenance.MaintenanceClient(proxied).StatusAsync(new StatusRequest())).Header.MemberId;
        await cluster.Members.Single(member => member.MemberId.Value == serving).DisposeAsync();
        CallInvoker other = cluster.Direct(Array.FindIndex(cluster.Members, member => member.MemberId.Value != serving));
        await PutAsync(other, "k", "2");
        await PutAsync(other, "k", "3");
        Assert.Equal(["1", "2", "3"], await watch.ValuesAsync(3));
        Assert.Equal(["1", "2", "3"], await second.ValuesAsync(3));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task One_that_does_not_read_holds_up_nobody_and_misses_nothing()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        CallInvoker direct = cluster.Direct();
        GrpcProxy proxy = await cluster.StartProxyAsync();
        using var slow = new TestWatch(cluster.Client(proxy.Addresses[0]));
        using var quick = new TestWatch(cluster.Client(proxy.Addresses[0]));
        await slow.CreateAsync("k");
        await quick.CreateAsync("k");
        const int Count = 60;
        string filler = new('x', 500_000);
        Task<List<string>> reading = quick.ValuesAsync(Count);
        for (int i = 0; i < Count; i++)
        {
            await PutAsync(direct, "k", $"{i} {filler}");
        }

        string[] expected = [.. Enumerable.Range(0, Count).Select(i => $"{i} {filler}")];
        Assert.Equal(expected, await reading);
        Assert.Equal(expected, await slow.ValuesAsync(Count));
    }

    [Fact]
    public async Task Progress_is_told_when_it_is_asked_for()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        CallInvoker proxied = await cluster.ProxyAsync();
        using var watch = new TestWatch(proxied);
        await watch.CreateAsync("a");
        await watch.CreateAsync("b");
        await PutAsync(proxied, "c", "1");
        await watch.SendAsync(new WatchRequest { ProgressRequest = new WatchProgressRequest() });
        Assert.True(await watch.NextAsync() is { WatchId: -1, Header.Revision: 2, Events.Count: 0 });
    }

    [Theory]
    [InlineData("root", "ann")]
    [InlineData("ann", "root")]
    public async Task A_shared_watch_ends_only_for_the_user_who_loses_the_permission(string owner, string joiner)
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        CallInvoker proxied = await cluster.ProxyAsync();
        await AuthSetup.EnableAsync(cluster.Direct(), reader: "ann", stranger: "bob", key: "k");
        using TestWatch first = new(proxied, await AuthSetup.LogInAsync(proxied, owner)), second = new(proxied, await AuthSetup.LogInAsync(proxied, joiner));
        await first.CreateAsync("k");
        await second.CreateAsync("k");
        await cluster.UntilAsync(Watchers, 1);

        Metadata root = await AuthSetup.LogInAsync(proxied, "root");
        await new Auth.AuthClient(proxied).UserRevokeRoleAsync(new() { Name = "ann", Role = "readers" }, root);
        await new KV.KVClient(proxied).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFromUtf8("v") }, root);
        Assert.Equal(["v"], await (owner == "root" ? first : second).ValuesAsync(1));
        Assert.Contains("permission denied", (await (owner == "ann" ? first : second).NextAsync()).CancelReason);
    }

    [Fact]
    public async Task Who_may_not_see_a_key_does_not_get_it_by_way_of_somebody_who_may()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        CallInvoker proxied = await cluster.ProxyAsync();
        await AuthSetup.EnableAsync(cluster.Direct(), reader: "ann", stranger: "bob", key: "k");
        Metadata ann = await AuthSetup.LogInAsync(proxied, "ann");
        using var first = new TestWatch(proxied, ann);
        Assert.False((await first.CreateAsync("k")).Canceled);
        using var refused = new TestWatch(proxied, await AuthSetup.LogInAsync(proxied, "bob"));
        WatchResponse answer = await refused.CreateAsync("k");
        Assert.True(answer is { Canceled: true, WatchId: -1 });
        Assert.Contains("permission denied", answer.CancelReason);
        using var anonymous = new TestWatch(proxied);
        Assert.Contains("user name is empty", (await anonymous.CreateAsync("k")).CancelReason);

        // Another token of the same user shares the watch.
        using var second = new TestWatch(proxied, await AuthSetup.LogInAsync(proxied, "ann"));
        Assert.False((await second.CreateAsync("k")).Canceled);
        await cluster.UntilAsync(Watchers, 1);
        await new KV.KVClient(proxied).PutAsync(
            new PutRequest { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFromUtf8("v") }, await AuthSetup.LogInAsync(proxied, "root"));
        Assert.Equal(["v"], await first.ValuesAsync(1));
        Assert.Equal(["v"], await second.ValuesAsync(1));
    }

    private static async Task PutAsync(CallInvoker invoker, string key, string value) =>
        await new KV.KVClient(invoker).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) });
}
