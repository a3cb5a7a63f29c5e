using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Server.Limits;
using Veche.Server.Options;

namespace Veche.Server.Tests.Limits;

/// <summary>Requests for more than fits in a response that is made whole, against a member with the smallest limits.</summary>
public sealed class LargeRequestTests
{
    private const int Keys = 12;

    private static readonly ServerOptions Smallest = QuickServer.Options with { ClientMemoryBytes = MemoryBudget.MinTransitBytes };

    [Theory]
    [InlineData(null, 96, 8)]
    [InlineData(null, 768, 80)]
    [InlineData(null, 24_000, 256)]
    [InlineData(1L << 30, 768, 320)]
    [InlineData(1L << 30, 3072, 1024)]
    public void The_cache_follows_the_available_memory_or_the_setting(long? setting, long availableMib, long cacheMib) =>
        Assert.Equal(cacheMib << 20, new MemoryBudget(new ServerOptions { CacheBytes = setting, HeapBytes = availableMib << 20 }).Store.CacheBytes);

    [Theory]
    [InlineData(null, 192, 8)]
    [InlineData(null, 24_000, 256)]
    [InlineData(1L << 30, 768, 160)]
    public void The_cache_of_values_follows_the_setting_and_always_fits_the_heap(long? setting, long availableMib, long cacheMib) =>
        Assert.Equal(cacheMib << 20, new MemoryBudget(new ServerOptions { CacheBytes = setting, HeapBytes = availableMib << 20 }).Store.ValueCacheBytes);

    [Fact]
    public async Task A_write_with_too_large_an_answer_is_refused_and_changes_nothing()
    {
        await using VecheServer server = await QuickServer.StartAsync(Smallest);
        using GrpcChannel channel = await FillAsync(server);
        var keys = new KV.KVClient(channel);
        var put = new RequestOp { RequestPut = new PutRequest { Key = B("other") } };
        var deletion = new DeleteRangeRequest { Key = B("k"), RangeEnd = B("l"), PrevKv = true };
        IEnumerable<RequestOp>[] reads =
        [
            [new RequestOp { RequestRange = All() }],
            [new RequestOp { RequestTxn = new TxnRequest { Success = { new RequestOp { RequestDeleteRange = deletion } } } }],
            Enumerable.Repeat(new RequestOp { RequestRange = new RangeRequest { Key = B("k1") } }, 127),
            Enumerable.Range(0, Keys).Select(static i => new RequestOp { RequestPut = new PutRequest { Key = B($"k{i}"), PrevKv = true } }),
        ];
        foreach (IEnumerable<RequestOp> read in reads)
        {
            await AssertRefusedAsync(keys.TxnAsync(new TxnRequest { Success = { put, read } }).ResponseAsync);
        }

        await AssertRefusedAsync(keys.DeleteRangeAsync(deletion).ResponseAsync);

        // Only the branch that is taken counts.
        Assert.Equal(Keys + 2, (await keys.TxnAsync(new TxnRequest { Success = { put }, Failure = { reads[0] } })).Header.Revision);
    }

    [Theory]
    [InlineData("direct")]
    [InlineData("kestrel")]
    [InlineData("json")]
    public async Task A_write_whose_answer_grows_beyond_the_limit_after_its_check_gets_all_of_it(string path)
    {
        await using VecheServer server = await QuickServer.StartAsync(Smallest with { KestrelOnly = path == "kestrel" });
        using var channel = GrpcChannel.ForAddress(server.ClientAddresses[0], new GrpcChannelOptions { MaxReceiveMessageSize = null });
        var keys = new KV.KVClient(channel);
        var request = new TxnRequest
        {
            Success =
            {
                new RequestOp { RequestPut = new() { Key = B("other"), Value = ByteString.CopyFrom(new byte[2000]) } },
                new RequestOp { RequestDeleteRange = new() { Key = B("k"), RangeEnd = B("l"), PrevKv = true } },
            },
        };
        async Task<TxnResponse> PostAsync()
        {
            using var http = new HttpClient { Timeout = Timeout.InfiniteTimeSpan };
            using var body = new StringContent(request.ToString());
            using HttpResponseMessage response = await http.PostAsync(new Uri(new Uri(server.ClientAddresses[0]), "/v3/kv/txn"), body);
            return TxnResponse.Parser.ParseJson(await response.Content.ReadAsStringAsync());
        }

        // The transaction waits after its check, while writes that take other memory fill its range.
        Reservation taken = await server.Member.WriteMemory.TakeAsync(2 * server.Member.Budget.WriteBytes, CancellationToken.None);
        Task<TxnResponse> asked = path == "json" ? PostAsync() : keys.TxnAsync(request).ResponseAsync;
        await UntilAsync(() => asked.IsCompleted || server.Member.WriteMemory.Waiters == 1);
        for (int i = 0; i < Keys; i++)
        {
            await keys.PutAsync(new PutRequest { Key = B($"k{i}"), Value = ByteString.CopyFrom(new byte[1_000_000]) }, [new(MetadataNames.WriteConcern, "all")]);
        }

        RangeResponse before = await keys.RangeAsync(All());
        taken.Dispose();
        TxnResponse answer = await asked;
        Assert.Equal((Keys + 2, before.Header.ClusterId), (answer.Header.Revision, answer.Header.ClusterId));
        Assert.True(before.Kvs.Count == Keys && before.Kvs.Equals(answer.Responses[1].ResponseDeleteRange.PrevKvs));
    }

    [Fact]
    public async Task A_limit_helps_every_order_and_JSON_is_refused_without_one()
    {
        await using VecheServer server = await QuickServer.StartAsync(Smallest);
        using GrpcChannel channel = await FillAsync(server);
        var keys = new KV.KVClient(channel);
        foreach (RangeRequest.Types.SortTarget target in Enum.GetValues<RangeRequest.Types.SortTarget>())
        {
            var sorted = new RangeRequest(All()) { SortTarget = target, SortOrder = RangeRequest.Types.SortOrder.Descend };
            await AssertRefusedAsync(keys.TxnAsync(new TxnRequest { Success = { new RequestOp { RequestRange = sorted } } }).ResponseAsync);
            Assert.Single((await keys.RangeAsync(new RangeRequest(sorted) { Limit = 1 })).Kvs);
        }

        Assert.Equal(Keys - 1, (await keys.RangeAsync(new RangeRequest(All()) { MinModRevision = 3 })).Kvs.Count);

        using var http = new HttpClient { Timeout = Timeout.InfiniteTimeSpan };
        using var body = new StringContent("""{"key":"aw==","range_end":"bA=="}""");
        using HttpResponseMessage refusal = await http.PostAsync(new Uri(new Uri(server.ClientAddresses[0]), "/v3/kv/range"), body);
        Assert.Equal(HttpStatusCode.TooManyRequests, refusal.StatusCode);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_watch_gets_a_large_deletion_in_one_response_and_goes_on(bool kestrelOnly)
    {
        await using VecheServer server = await QuickServer.StartAsync(Smallest with { KestrelOnly = kestrelOnly });
        using GrpcChannel channel = await FillAsync(server);
        var keys = new KV.KVClient(channel);
        using var watch = new Api.Watch.WatchClient(channel).Watch();
        await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = new() { Key = B("k"), RangeEnd = B("l"), PrevKv = true, WatchId = 5 } });
        Assert.True(await watch.ResponseStream.MoveNext());
        DeleteRangeResponse deleted = await keys.DeleteRangeAsync(new DeleteRangeRequest { Key = B("k"), RangeEnd = B("l") });
        await keys.PutAsync(new PutRequest { Key = B("k") });

        Assert.True(await watch.ResponseStream.MoveNext());
        WatchResponse large = watch.ResponseStream.Current;
        Assert.Equal((deleted.Header, 5, Keys), (large.Header, large.WatchId, large.Events.Count(static told => told.PrevKv.Value.Length == 1_000_000)));
        Assert.True(await watch.ResponseStream.MoveNext());
        Assert.Equal(B("k"), Assert.Single(watch.ResponseStream.Current.Events).Kv.Key);
    }

    [Fact]
    public async Task A_watch_that_is_no_longer_allowed_gets_no_large_deletion()
    {
        await using VecheServer server = await QuickServer.StartAsync(Smallest);
        using GrpcChannel channel = await FillAsync(server);
        using var watch = new Api.Watch.WatchClient(channel).Watch();
        await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = new() { Key = B("k"), RangeEnd = B("l"), PrevKv = true } });
        Assert.True(await watch.ResponseStream.MoveNext());
        var auth = new Api.Auth.AuthClient(channel);
        await auth.UserAddAsync(new AuthUserAddRequest { Name = "root", Password = "secret" });
        await auth.UserGrantRoleAsync(new AuthUserGrantRoleRequest { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new AuthEnableRequest());
        AuthenticateResponse login = await auth.AuthenticateAsync(new AuthenticateRequest { Name = "root", Password = "secret" });
        await new KV.KVClient(channel).DeleteRangeAsync(new DeleteRangeRequest { Key = B("k"), RangeEnd = B("l") }, new Metadata { { "token", login.Token } });
        await Assert.ThrowsAsync<RpcException>(() => watch.ResponseStream.MoveNext());
    }

    [Theory]
    [InlineData("kv/range", """{"key":"aw==","range_end":"bA==","limit":3}""")]
    [InlineData("kv/txn", """{"success":[{"request_range":{"key":"aw==","range_end":"bA==","limit":3}}]}""")]
    [InlineData("kv/deleterange", """{"key":"azE=","range_end":"azI=","prev_kv":true}""")]
    [InlineData("lease/timetolive", """{"ID":1,"keys":true}""")]
    [InlineData("watch", """{"create_request":{"key":"bA==","range_end":"bQ==","start_revision":1,"prev_kv":true,"filters":["NOPUT"]}}""")]
    [InlineData("sorted range", null)]
    [InlineData("sorted transaction", null)]
    public async Task A_large_whole_response_does_not_wait_for_the_client_of_the_last_one(string call, string? json)
    {
        await using VecheServer server = await QuickServer.StartAsync(Smallest);
        using GrpcChannel channel = await FillAsync(server);
        var keys = new KV.KVClient(channel);
        if (call is "lease/timetolive" or "watch")
        {
            await new Lease.LeaseClient(channel).LeaseGrantAsync(new LeaseGrantRequest { ID = 1, TTL = 1000 });
            foreach (string key in (string[])["l1", "l2", "l3", "m1", "m2", "m3"])
            {
                await keys.PutAsync(new PutRequest { Key = B(key.PadRight(1_000_000)), Lease = 1 });
            }

            await keys.DeleteRangeAsync(new DeleteRangeRequest { Key = B("l"), RangeEnd = B("l3") });
        }

        using var http = new HttpClient { Timeout = Timeout.InfiniteTimeSpan };
        async Task<HttpResponseMessage> PostAsync(string path, string body)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(new Uri(server.ClientAddresses[0]), $"/v3/{path}"))
            {
                Content = new StringContent(body),
                Version = HttpVersion.Version20,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            };
            return await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        }

        async Task<long> AskAsync()
        {
            var sorted = new RangeRequest(All()) { SortOrder = RangeRequest.Types.SortOrder.Descend, Limit = 3 };
            if (json is null)
            {
                var transaction = new TxnRequest { Success = { new RequestOp { RequestRange = sorted } } };
                return call == "sorted range" ? (await keys.RangeAsync(sorted)).CalculateSize() : (await keys.TxnAsync(transaction)).CalculateSize();
            }

            using var other = new HttpClient { Timeout = Timeout.InfiniteTimeSpan };
            using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(new Uri(server.ClientAddresses[0]), $"/v3/{call}")) { Content = new StringContent(json) };
            using HttpResponseMessage response = await other.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            using var lines = new StreamReader(await response.Content.ReadAsStreamAsync());
            string? first = await lines.ReadLineAsync();
            return (call == "watch" ? await lines.ReadLineAsync() : first)!.Length;
        }

        // Its flow-control window keeps this response from being sent.
        using HttpResponseMessage unread = await PostAsync("kv/range", """{"key":"aw==","range_end":"bA==","limit":1}""");
        Assert.InRange(await AskAsync(), 3_000_000, 6_000_000);
        Assert.InRange((await unread.Content.ReadAsStringAsync()).Length, 1_300_000, 1_400_000);
    }

    [Fact]
    public async Task All_members_refuse_at_the_limit_of_the_one_with_the_least_memory()
    {
        await using TestCluster cluster = await Clusters.StartAsync(new TestClusterOptions
        {
            Members = 3,
            Configure = static member => member with { ClientMemoryBytes = member.Name == "m2" ? MemoryBudget.MinTransitBytes : 1L << 30 },
        });
        var reads = new TxnRequest { Success = { Enumerable.Repeat(new RequestOp { RequestRange = new RangeRequest { Key = B("k") } }, 6) } };
        reads.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = B("other") } });
        using var http = new HttpClient { Timeout = Timeout.InfiniteTimeSpan };
        foreach (TestMember member in cluster.Members)
        {
            using var channel = GrpcChannel.ForAddress(member.Endpoint);
            var keys = new KV.KVClient(channel);
            await keys.PutAsync(new PutRequest { Key = B("k"), Value = ByteString.CopyFrom(new byte[1_000_000]) });

            // This has the member ask the others, as it does by itself every few seconds.
            await UntilAsync(() => cluster.Members.All(other => other == member || (member.IsConnected(other) && other.IsConnected(member))));
            await http.GetStringAsync(new Uri($"{member.Endpoint}/version"));
            RpcException refusal = await Assert.ThrowsAsync<RpcException>(() => keys.TxnAsync(reads).ResponseAsync);
            Assert.Contains("may have 5592405 bytes", refusal.Status.Detail, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Scans_that_do_not_end_leave_the_pool_a_thread_for_puts_and_keep_alives()
    {
        await using VecheServer server = await QuickServer.StartAsync(Smallest);
        using var channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        using var running = new CountdownEvent(ScanQueue.MaxRunning);
        using var release = new ManualResetEventSlim();
        bool Scan()
        {
            running.Signal();
            return release.Wait(Never) && Thread.CurrentThread.IsThreadPoolThread;
        }

        var queue = new ScanQueue();
        Task<bool>[] scans = [.. Enumerable.Range(0, ScanQueue.MaxRunning).Select(_ => Task.Run(async () => await queue.RunAsync(Scan, CancellationToken.None)))];
        try
        {
            await UntilAsync(() => running.IsSet);
            var leases = new Lease.LeaseClient(channel);
            await leases.LeaseGrantAsync(new LeaseGrantRequest { ID = 1, TTL = 1000 });
            await new KV.KVClient(channel).PutAsync(new PutRequest { Key = B("k"), Lease = 1 });
            using var renewals = leases.LeaseKeepAlive();
            await renewals.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = 1 });
            Assert.True(await renewals.ResponseStream.MoveNext());
            Assert.Single((await new KV.KVClient(channel).RangeAsync(All())).Kvs);
        }
        finally
        {
            release.Set();
        }

        Assert.InRange((await Task.WhenAll(scans)).Count(static isOfPool => isOfPool), 0, Environment.ProcessorCount - 1);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_hash_of_the_store_takes_turns_with_the_other_scans(bool ofHistory)
    {
        using var member = new Auth.LaggingMember();
        using ConnectionMemory connection = ClientMemoryTests.Create(new()).Open(client: null, static () => { });
        using var running = new CountdownEvent(ScanQueue.MaxRunning);
        using var release = new ManualResetEventSlim();
        bool Scan() => running.Signal() | release.Wait(Never);
        Task[] scans = [.. Enumerable.Range(0, ScanQueue.MaxRunning).Select(_ => Task.Run(() => connection.Scans.RunAsync(Scan, default).AsTask()))];
        await UntilAsync(() => running.IsSet);
        ServerCallContext context = await member.AdmitAsync("/etcdserverpb.Maintenance/Hash");
        context.GetHttpContext().Features.Set(connection.TryBeginCall(0));

        Task hash = ofHistory ? member.Maintenance.HashKV(new HashKVRequest(), context) : member.Maintenance.Hash(new HashRequest(), context);
        bool waited = !hash.IsCompleted;
        release.Set();
        await Task.WhenAll([.. scans, hash]);
        Assert.True(waited);
    }

    private static RangeRequest All() => new() { Key = B("k"), RangeEnd = B("l") };

    private static async Task AssertRefusedAsync(Task call) =>
        Assert.Equal(StatusCode.ResourceExhausted, (await Assert.ThrowsAsync<RpcException>(() => call)).StatusCode);

    private static async Task<GrpcChannel> FillAsync(VecheServer server)
    {
        var channel = GrpcChannel.ForAddress(server.ClientAddresses[0], new GrpcChannelOptions { MaxReceiveMessageSize = null });
        for (int i = 0; i < Keys; i++)
        {
            await new KV.KVClient(channel).PutAsync(new PutRequest { Key = B($"k{i}"), Value = ByteString.CopyFrom(new byte[1_000_000]) });
        }

        return channel;
    }
}
