using Google.Protobuf;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Server.Http2;
using Veche.Server.Limits;
using Veche.Server.Options;
using Veche.Server.Semantics;
using Veche.Server.Tests.Direct;
using Veche.Server.Tests.Http2;

namespace Veche.Server.Tests.Limits;

/// <summary>Clients that ask for more than they read, on each of the three paths of a call, against a member with the smallest limits.</summary>
public sealed class ClientLimitsTests : IAsyncDisposable
{
    private const string Range = "/etcdserverpb.KV/Range";
    private const string Put = "/etcdserverpb.KV/Put";
    private const string Watch = "/etcdserverpb.Watch/Watch";

    private static readonly ServerOptions Smallest = QuickServer.Options with { ClientMemoryBytes = MemoryBudget.MinTransitBytes };
    private static readonly MemoryBudget Budget = new(Smallest);

    private VecheServer _server = null!;
    private GrpcChannel _channel = null!;

    public enum CallPath
    {
        Direct,
        Fallback,
        KestrelOnly,
    }

    public static TheoryData<CallPath> Paths => [CallPath.Direct, CallPath.Fallback, CallPath.KestrelOnly];

    private KV.KVClient Other => new(_channel);

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        await _server.DisposeAsync();
    }

    /// <summary>Behind a proxy, the streams of a connection belong to different clients.</summary>
    [Theory]
    [InlineData(CallPath.Direct, 200_000, 1)]
    [InlineData(CallPath.Direct, 100_000, 4)]
    [InlineData(CallPath.Fallback, 200_000, 1)]
    [InlineData(CallPath.Fallback, 100_000, 4)]
    [InlineData(CallPath.KestrelOnly, 200_000, 1)]
    [InlineData(CallPath.KestrelOnly, 100_000, 4)]
    public async Task Unread_responses_are_spooled_and_hold_up_no_other_stream(CallPath path, int valueBytes, int keys)
    {
        await StartAsync(path);
        for (int key = 0; key < keys; key++)
        {
            await Other.PutAsync(new PutRequest { Key = B($"k{key}"), Value = ByteString.CopyFrom(Noise(valueBytes)) });
        }

        using FramedClient client = Connect(window: 0);
        var range = new RangeRequest { Key = B("k0"), RangeEnd = keys > 1 ? B("l") : ByteString.Empty };
        FramedClient.Answer[] reads = [.. Ids(100).Select(id => client.Call(id, Range, range, ContentType(path)))];
        client.ReadUntil(() => reads.All(static read => read.Headers.Count > 0));
        Assert.InRange(await MemberMetrics.SumAsync(_server, "veche_scratch_bytes"), 10_000_000, 40_000_000);
        Assert.InRange(await MemberMetrics.HeldBytesAsync(_server), valueBytes, Budget.TransitBytes);

        FramedClient.Answer prompt = client.Call(1001, Range, range, ContentType(path));
        client.AddWindow(1001, 1 << 20);
        client.ReadUntil(() => prompt.HasEnded);
        Assert.Equal(await Other.RangeAsync(range), RangeResponse.Parser.ParseFrom([.. prompt.Body.Skip(5)]));

        client.SetInitialWindow(1 << 20);
        client.ReadUntil(() => reads.All(static read => read.HasEnded));
        Assert.All(reads, read => Assert.Equal(("0", true), (read.GrpcStatus, read.Body.SequenceEqual(prompt.Body))));
        await AssertAllIsReleasedAsync();
    }

    [Fact]
    public async Task Reads_wait_while_the_socket_is_unread()
    {
        await StartAsync(CallPath.Direct);
        await Other.PutAsync(new PutRequest { Key = B("k"), Value = ByteString.CopyFrom(new byte[200_000]) });
        using FramedClient client = Connect(window: 1 << 20);

        // A member stops reading requests when the socket is full. So these wait for a later entry, until it has taken all of them.
        var later = new CausalToken(_server.Member.Identity.ClusterId, 0, _server.Status.LastIndex + 100, 1);
        byte[] headers = HeaderWriter.Block([.. FramedClient.CallHeaders(Range), (MetadataNames.After, later.ToString())]);
        FramedClient.Answer[] reads = [.. Ids(200).Select(id => client.Open(id, headers))];
        Ids(200).ToList().ForEach(id => client.WriteData(id, TwoWays.Framed(new RangeRequest { Key = B("k") }), isLast: true));
        client.Ping();
        while (_server.Status.LastIndex < later.Index)
        {
            await Other.PutAsync(new PutRequest { Key = B("other") });
        }

        await UntilAsync(async () => await MemberMetrics.ReachedAsync(_server, "unread_responses") > 0);
        client.ReadUntil(() => reads.All(static read => read.HasEnded));
        Assert.All(reads, static read => Assert.Equal("0", read.GrpcStatus));
        await AssertAllIsReleasedAsync();
    }

    [Theory]
    [MemberData(nameof(Paths))]
    public async Task A_burst_of_several_times_the_memory_is_served(CallPath path)
    {
        await StartAsync(path);
        byte[] value = new byte[1_000_000];
        Grpc.Core.Metadata headers = path == CallPath.Fallback ? [new("cookie", "unusual")] : [];
        async Task PostAsync()
        {
            using var http = new HttpClient { Timeout = Timeout.InfiniteTimeSpan };
            using var body = new StringContent($$"""{"key":"aw==","value":"{{Convert.ToBase64String(value)}}"}""");
            using HttpResponseMessage response = await http.PostAsync(new Uri(_server.ClientAddresses[0] + "/v3/kv/put"), body);
            response.EnsureSuccessStatusCode();
        }

        var put = new PutRequest { Key = B("k"), Value = ByteString.CopyFrom(value) };
        await Task.WhenAll(Enumerable.Range(0, 64).Select(i => i % 4 == 0 ? PostAsync() : Other.PutAsync(put, headers).ResponseAsync));
        Assert.Equal(65, _server.Member.Store.CurrentRevision);
        await AssertAllIsReleasedAsync();
    }

    /// <summary>A proxy passes on what it has, in any order. It cannot finish one request while the bytes of others fill its buffer.</summary>
    [Theory]
    [InlineData(CallPath.Direct)]
    [InlineData(CallPath.Fallback)]
    public async Task Every_request_that_has_begun_is_read_and_a_slow_sender_holds_up_no_other(CallPath path)
    {
        await StartAsync(path);
        using FramedClient client = Connect(window: 1 << 20);
        byte[] value = Noise(1_000_000);
        byte[] PutOf(int id) => TwoWays.Framed(new PutRequest { Key = B($"k{id}"), Value = ByteString.CopyFrom(value) });

        // The member resets a stream that sends more than its window.
        Dictionary<int, FramedClient.Answer> puts = [];
        foreach (int id in Ids(40))
        {
            client.Ping();
            puts[id] = client.Open(id, HeaderWriter.Block(FramedClient.CallHeaders(Put, ContentType(path))));
            client.WriteData(id, PutOf(id)[..^1], isLast: false);
        }

        client.Ping();
        Assert.InRange(await MemberMetrics.SumAsync(_server, "veche_scratch_bytes"), 30_000_000, 41_000_000);
        await Other.PutAsync(new PutRequest { Key = B("other"), Value = ByteString.CopyFrom(value) });
        foreach (int id in Ids(40).Reverse())
        {
            client.WriteData(id, PutOf(id)[^1..], isLast: true);
            client.ReadUntil(() => puts[id].HasEnded);
            Assert.Equal("0", puts[id].GrpcStatus);
            Assert.True((await Other.RangeAsync(new RangeRequest { Key = B($"k{id}") })).Kvs[0].Value.Span.SequenceEqual(value));
        }

        await AssertAllIsReleasedAsync();
    }

    [Theory]
    [InlineData(CallPath.Direct, true)]
    [InlineData(CallPath.Direct, false)]
    [InlineData(CallPath.Fallback, true)]
    public async Task Without_scratch_space_large_calls_are_refused_by_name_and_small_ones_pass(CallPath path, bool isVolumeFull)
    {
        await StartAsync(path, isVolumeFull ? Smallest with { ScratchReserveBytes = long.MaxValue } : Smallest with { MaxScratchBytes = 1 << 20 });
        using FramedClient client = Connect(window: 1 << 20);
        byte[] put = TwoWays.Framed(new PutRequest { Key = B("k"), Value = ByteString.CopyFrom(new byte[1_000_000]) });
        List<FramedClient.Answer> puts = [];
        foreach (int id in Ids(20))
        {
            client.Ping();
            puts.Add(client.Open(id, HeaderWriter.Block(FramedClient.CallHeaders(Put, ContentType(path)))));
            client.WriteData(id, put[..^1], isLast: false);
        }

        client.Ping();
        await Other.PutAsync(new PutRequest { Key = B("small") });
        Ids(20).ToList().ForEach(id => client.WriteData(id, put[^1..], isLast: true));
        client.ReadUntil(() => puts.TrueForAll(static one => one.HasEnded));
        FramedClient.Answer[] refused = [.. puts.Where(static one => one.GrpcStatus != "0")];
        Assert.InRange(refused.Length, 10, 18);
        Assert.All(refused, static one => Assert.Equal(("8", true), (one.GrpcStatus, one.Headers["grpc-message"].Contains("scratch space", StringComparison.Ordinal))));
        Assert.Equal(2 + puts.Count - refused.Length, _server.Member.Store.CurrentRevision);
        await AssertAllIsReleasedAsync();
    }

    [Fact]
    public async Task Without_scratch_space_unread_responses_keep_no_small_call_out()
    {
        await StartAsync(CallPath.Direct, Smallest with { ScratchReserveBytes = long.MaxValue });
        await Other.PutAsync(new PutRequest { Key = B("large"), Value = ByteString.CopyFrom(new byte[1_000_000]) });
        FramedClient[] stalled = [.. Enumerable.Range(0, 12).Select(_ => Connect(window: 0))];
        FramedClient.Answer[] reads = Array.ConvertAll(stalled, client =>
        {
            FramedClient.Answer read = client.Call(1, Range, new RangeRequest { Key = B("large") });
            client.ReadUntil(() => read.Headers.Count > 0);
            return read;
        });
        Assert.Equal("8", reads[^1].GrpcStatus);

        using var http = new HttpClient { Timeout = Timeout.InfiniteTimeSpan };
        using var body = new StringContent("""{"key":"aw=="}""");
        using HttpResponseMessage put = await http.PostAsync(new Uri(new Uri(_server.ClientAddresses[0]), "/v3/kv/put"), body);
        Assert.Equal(System.Net.HttpStatusCode.OK, put.StatusCode);
        Assert.Equal(3, (await new Maintenance.MaintenanceClient(_channel).StatusAsync(new StatusRequest())).Header.Revision);
        Array.ForEach(stalled, static client => client.Dispose());
    }

    [Fact]
    public async Task The_beginnings_of_requests_are_charged()
    {
        await StartAsync(CallPath.Direct);
        using FramedClient client = Connect(window: 1 << 20);
        Ids(100).ToList().ForEach(id => client.Call(id, Put, new PutRequest { Key = ByteString.CopyFrom(new byte[8000]) }, isLast: false));
        client.Ping();
        Assert.InRange(await MemberMetrics.HeldBytesAsync(_server), 800_000, 1_200_000);
    }

    [Theory]
    [InlineData(CallPath.Fallback)]
    [InlineData(CallPath.KestrelOnly)]
    public async Task Pages_that_are_not_read_are_refused_past_the_limit_and_other_clients_are_served(CallPath path)
    {
        await StartAsync(path);
        using FramedClient client = Connect(window: 0);
        FramedClient.Answer[] pages =
            [.. Ids(path == CallPath.Fallback ? 3200 : 800).Select(id => client.Open(id, FramedClient.Get("/version"), isLast: true))];
        client.ReadUntil(() => pages.All(static page => page.Headers.Count > 0 || page.HasEnded));
        string?[] outcomes = [.. pages.Select(static page => page.Headers.GetValueOrDefault(":status") ?? page.Reset.ToString())];
        Assert.InRange(outcomes.Count(static outcome => outcome == "200"), 700, pages.Length - 1);
        Assert.Subset(new HashSet<string?> { "200", "429", nameof(Http2Error.RefusedStream) }, outcomes.ToHashSet());
        await Other.PutAsync(new PutRequest { Key = B("other"), Value = ByteString.CopyFrom(new byte[1_000_000]) });
        client.SetInitialWindow(1000);
        client.ReadUntil(() => pages.All(static page => page.HasEnded));
        await AssertAllIsReleasedAsync();
    }

    [Fact]
    public async Task A_member_without_memory_for_another_client_answers_probes()
    {
        await StartAsync(CallPath.Direct);
        List<FramedClient> clients = [.. Enumerable.Range(0, 220).Select(_ => Connect(window: 0))];
        clients.ForEach(static client => client.Ping());
        byte[] headers = HeaderWriter.Block([.. FramedClient.CallHeaders(Put), ("padding", new string('a', 7000))]);
        foreach (FramedClient client in clients)
        {
            Ids(10).ToList().ForEach(id => client.Open(id, headers));
            client.Ping();
        }

        using var refused = new FramedClient(_server.ClientAddresses[0]);
        Assert.Null(refused.Read());
        using var http = new HttpClient();
        Assert.Equal("ok\n", await http.GetStringAsync(new Uri(_server.ClientAddresses[0] + "/readyz")));
        Assert.NotEqual(0, await MemberMetrics.ReachedAsync(_server, "member_memory"));
        clients.ForEach(static client => client.Dispose());
        await AssertAllIsReleasedAsync();
    }

    [Theory]
    [MemberData(nameof(Paths))]
    public async Task Unread_watches_hold_up_no_read_on_their_connection_and_miss_nothing(CallPath path)
    {
        await StartAsync(path);
        await Other.PutAsync(new PutRequest { Key = B("k"), Value = ByteString.CopyFrom(new byte[300_000]) });
        using FramedClient client = Connect(window: 1000);
        var create = new WatchRequest { CreateRequest = new WatchCreateRequest { Key = B("k"), StartRevision = 1 } };
        FramedClient.Answer[] watches = [.. Ids(60).Select(id => client.Call(id, Watch, create, ContentType(path), isLast: false))];
        client.ReadUntil(() => watches.All(static watch => watch.Body.Count == 1000));

        FramedClient.Answer read = client.Call(1001, Range, new RangeRequest { Key = B("k") });
        client.AddWindow(1001, 1 << 20);
        client.ReadUntil(() => read.HasEnded);
        Assert.Equal("0", read.GrpcStatus);

        client.SetInitialWindow(1 << 20);
        client.ReadUntil(() => watches.All(static watch => watch.Body.Count > 300_000 || watch.HasEnded));
        Assert.DoesNotContain(watches, static watch => watch.HasEnded);
    }

    /// <summary>A status after half a message is "unexpected EOF" to a client.</summary>
    [Fact]
    public async Task An_answer_that_is_half_sent_at_its_deadline_is_reset_and_gets_no_status()
    {
        await StartAsync(CallPath.Direct);
        await Other.PutAsync(new PutRequest { Key = B("k1"), Value = ByteString.CopyFrom(new byte[1_000_000]) });
        await Other.PutAsync(new PutRequest { Key = B("k2"), Value = ByteString.CopyFrom(new byte[1_000_000]) });
        using FramedClient client = Connect(window: 1000);
        FramedClient.Answer read;
        int id = -1;
        do
        {
            // On a slow machine the deadline may pass before the answer begins.
            read = client.Open(id += 2, HeaderWriter.Block([.. FramedClient.CallHeaders(Range), ("grpc-timeout", $"{50 * id}m")]));
            client.WriteData(id, TwoWays.Framed(new RangeRequest { Key = B("k"), RangeEnd = B("l") }), isLast: true);
            client.ReadUntil(() => read.HasEnded);
        }
        while (read.Body.Count == 0);
        Assert.Equal((Http2Error.Cancel, null), (read.Reset, read.GrpcStatus));
        await AssertAllIsReleasedAsync();
    }

    [Fact]
    public async Task A_backup_beyond_the_share_is_refused_and_an_unread_one_ends()
    {
        await StartAsync(CallPath.Direct, Smallest with { HeapBytes = 192 << 20 });
        await Other.PutAsync(new PutRequest { Key = B("k"), Value = ByteString.CopyFrom(Noise(1_000_000)) });
        using FramedClient client = Connect(window: 0);
        FramedClient.Answer[] backups = [.. Ids(8).Select(id => client.Call(id, "/etcdserverpb.Maintenance/Snapshot", new SnapshotRequest()))];
        client.ReadUntil(() => backups.All(static backup => backup.Headers.Count > 0));
        Assert.Equal(3, backups.Count(static backup => backup.GrpcStatus == "8"));
        await UntilAsync(async () =>
        {
            _server.Member.Options.Advance(_server.Member.Options.ResponseStallTimeout);
            return await MemberMetrics.SumAsync(_server, "veche_memory_bytes", "backups") == 0;
        });
    }

    [Fact]
    public async Task A_sorted_range_that_does_not_fit_is_refused_and_an_unsorted_one_is_sent()
    {
        await StartAsync(CallPath.Direct);
        for (int key = 0; key < 20; key++)
        {
            await Other.PutAsync(new PutRequest { Key = B($"k{key}"), Value = ByteString.CopyFrom(new byte[1_000_000]) });
        }

        using FramedClient client = Connect(window: 1 << 30);
        var sorted = new RangeRequest { Key = B("k"), RangeEnd = B("l"), SortOrder = RangeRequest.Types.SortOrder.Descend };
        FramedClient.Answer[] reads = [client.Call(1, Range, sorted), client.Call(3, Range, new RangeRequest { Key = B("k"), RangeEnd = B("l") })];
        client.ReadUntil(() => reads.All(static read => read.HasEnded));
        Assert.Equal(["8", "0"], reads.Select(static read => read.GrpcStatus));
    }

    [Theory]
    [InlineData(CallPath.Direct, Range)]
    [InlineData(CallPath.KestrelOnly, Range)]
    [InlineData(CallPath.Fallback, "/etcdserverpb.KV/RangeStream")]
    public async Task A_large_range_that_is_not_read_ends(CallPath path, string method)
    {
        await StartAsync(path);
        await Other.PutAsync(new PutRequest { Key = B("k1"), Value = ByteString.CopyFrom(new byte[1_000_000]) });
        await Other.PutAsync(new PutRequest { Key = B("k2"), Value = ByteString.CopyFrom(new byte[1_000_000]) });
        using FramedClient client = Connect(window: 0);
        FramedClient.Answer read = client.Call(1, method, new RangeRequest { Key = B("k"), RangeEnd = B("l") }, ContentType(path));
        await UntilAsync(async () =>
        {
            _server.Member.Options.Advance(_server.Member.Options.ResponseStallTimeout);
            return await MemberMetrics.ReachedAsync(_server, "stalled_response") == 1;
        });
        client.SetInitialWindow(1 << 24);
        client.ReadUntil(() => read.HasEnded);
        Assert.NotEqual("0", read.GrpcStatus);
        await AssertAllIsReleasedAsync();
    }

    [Theory]
    [MemberData(nameof(Paths))]
    public async Task A_stream_beyond_the_limit_is_refused(CallPath path)
    {
        await StartAsync(path, Smallest with { MaxConcurrentStreams = 3 });
        using FramedClient client = Connect(window: 1000);
        FramedClient.Answer[] calls = [.. Ids(4).Select(id => client.Call(id, Range, new RangeRequest { Key = B("k") }, ContentType(path), isLast: false))];
        client.ReadUntil(() => calls[3].HasEnded);
        Assert.Equal([null, null, null, Http2Error.RefusedStream], calls.Select(static call => call.Reset));
    }

    private static IEnumerable<int> Ids(int count) => Enumerable.Range(0, count).Select(static i => (2 * i) + 1);

    private static byte[] Noise(int bytes)
    {
        byte[] noise = new byte[bytes];
        new Random(bytes).NextBytes(noise);
        return noise;
    }

    private static string ContentType(CallPath path) => path == CallPath.Fallback ? TwoWays.Ordinary : TwoWays.Direct;

    private async Task StartAsync(CallPath path, ServerOptions? options = null)
    {
        _server = await QuickServer.StartAsync((options ?? Smallest) with { KestrelOnly = path == CallPath.KestrelOnly });
        _channel = GrpcChannel.ForAddress(_server.ClientAddresses[0]);
    }

    private FramedClient Connect(int window)
    {
        var client = new FramedClient(_server.ClientAddresses[0]);
        client.SetInitialWindow(window);
        client.AddWindow(0, 1 << 30);
        return client;
    }

    /// <summary>All but the open connections, and the call that asks.</summary>
    private async Task AssertAllIsReleasedAsync() => await UntilAsync(async () =>
        await MemberMetrics.SumAsync(_server, "veche_memory_bytes", "use=\"re") + await MemberMetrics.SumAsync(_server, "veche_scratch_bytes") == 0
        && await MemberMetrics.HeldBytesAsync(_server) < 100 << 10);
}
