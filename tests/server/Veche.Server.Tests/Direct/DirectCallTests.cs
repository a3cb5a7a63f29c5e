using System.Diagnostics;
using System.IO.Compression;
using Google.Protobuf;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Server.Semantics;
using static Veche.Server.Tests.Auth.AuthServer;

namespace Veche.Server.Tests.Direct;

/// <summary>The direct way and gRPC's own give the same answer to everything.</summary>
public sealed class DirectCallTests : IAsyncLifetime
{
    private static readonly byte[] Put = TwoWays.Framed(new PutRequest { Key = B("a"), Value = B("v") });
    private static readonly byte[] Range = TwoWays.Framed(new RangeRequest { Key = B("b") });
    private static readonly byte[] Write = TwoWays.Framed(new TxnRequest { Success = { new RequestOp { RequestPut = new PutRequest { Key = B("t") } } } });

    /// <summary>What clients say beside a request, well and badly.</summary>
    private static readonly (string Name, string Value)[] Headers =
    [
        ("client-api-version", "3.5"),
        ("hasleader", "true"),
        ("token", "nobody's"),
        ("authorization", "Bearer nobody's"),
        ("user-agent", "grpc-go/1.71.1"),
        ("veche-read-concern", "linearizable"),
        ("veche-read-concern", "stale"),
        ("veche-read-concern", "bounded:ms=60000"),
        ("veche-read-concern", "100% fresh"),
        ("veche-read-concern", "lease"),
        ("veche-after", "no token"),
        ("veche-session", "1"),
        ("veche-sequence", "1"),
        ("veche-write-concern", "majority"),
        ("veche-write-concern", "all+applied"),
        ("veche-write-concern", "leader"),
        ("veche-write-concern", "7"),
        ("veche-write-concern", "most"),
        ("veche-write-timeout-ms", "0"),
        ("some-bin", "AAEC"),
        ("some-bin", "AA"),
        ("some-bin", "A"),
        ("some-bin", "not base64"),
        ("not!metadata", "but a header"),
        ("grpc-timeout", "20000S"),
        ("grpc-timeout", "0S"),
        ("grpc-timeout", "soon"),
        ("grpc-timeout", "99999999H"),
        ("grpc-encoding", "gzip"),
        ("grpc-accept-encoding", "gzip,identity"),
        ("accept-encoding", "gzip"),
    ];

    private VecheServer _server = null!;
    private TwoWays _ways = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await QuickServer.StartAsync(QuickServer.Options with { ExtensiveMetrics = true });
        _ways = new TwoWays(_server.ClientAddresses[0]);
        await _ways.AnswerAsync(TwoWays.Ordinary, "Put", TwoWays.Framed(new PutRequest { Key = B("b"), Value = ByteString.CopyFrom(new byte[700 << 10]) }));
    }

    public async ValueTask DisposeAsync()
    {
        _ways.Dispose();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Requests_that_are_answered()
    {
        string put = await SameAsync("Put", Put);
        Assert.Contains("trailer grpc-status: 0", put, StringComparison.Ordinal);
        Assert.Contains(
            "counted grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 1",
            put,
            StringComparison.Ordinal);
        await SameAsync("Put", TwoWays.Framed(new PutRequest { Key = B("a"), Value = B("v"), PrevKv = true }));
        await SameAsync("Range", Range);
        await SameAsync("Range", TwoWays.Framed(new RangeRequest { Key = B("a"), RangeEnd = B("c"), Serializable = true, KeysOnly = true }));
        await SameAsync("Txn", Write);
        await SameAsync("Txn", TwoWays.Framed(new TxnRequest { Success = { new RequestOp { RequestRange = new RangeRequest { Key = B("a") } } } }));
        await SameAsync("Txn", TwoWays.Framed([]));
    }

    [Fact]
    public async Task Requests_that_are_refused()
    {
        Assert.Contains("header grpc-message: etcdserver: key is not provided", await SameAsync("Put", TwoWays.Framed([])), StringComparison.Ordinal);
        await SameAsync("Put", TwoWays.Framed(new PutRequest { Key = B("a"), Lease = 7 }));
        await SameAsync("Put", TwoWays.Framed(new PutRequest { Key = B("a"), Value = ByteString.CopyFrom(new byte[1600 << 10]) }));
        await SameAsync("Range", TwoWays.Framed(new RangeRequest { Key = B("a"), Revision = 1 << 20 }));
        await SameAsync("Txn", TwoWays.Framed(new TxnRequest { Compare = { new Compare() } }));
    }

    [Fact]
    public async Task Requests_that_cannot_be_read()
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
        {
            gzip.Write(new PutRequest { Key = B("a") }.ToByteArray());
        }

        (string, string) ofGzip = ("grpc-encoding", "gzip");
        Assert.Contains("trailer grpc-status: 0", await SameAsync("Put", TwoWays.Framed(compressed.ToArray(), flag: 1), ofGzip), StringComparison.Ordinal);
        await SameAsync("Put", TwoWays.Framed(compressed.ToArray(), flag: 1));
        await SameAsync("Put", TwoWays.Framed(compressed.ToArray(), flag: 1), ("grpc-encoding", "identity"));
        await SameAsync("Put", TwoWays.Framed(compressed.ToArray(), flag: 1), ("grpc-encoding", "snappy"));
        await SameAsync("Put", TwoWays.Framed([], flag: 2));
        await SameAsync("Put", []);
        await SameAsync("Put", Put[..3]);
        await SameAsync("Put", Put[..^1]);
        await SameAsync("Put", [.. Put, 0]);
        await SameAsync("Put", [.. Put, .. Put]);
        await SameAsync("Put", TwoWays.Framed([0x0a, 0xff]));
        await SameAsync("Put", TwoWays.Framed(new PutRequest { Key = B("a"), Value = ByteString.CopyFrom(new byte[3 << 20]) }));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Whatever_is_said_beside_a_request()
    {
        // The bytes of the answers are compared, and revision 128 takes one more than 127.
        while (_server.Member.Store.CurrentRevision < 128)
        {
            await _ways.TakeAsync("Put", Put);
        }

        await Assert.AllAsync(Headers, async header =>
        {
            await SameAsync("Put", Put, header);
            await SameAsync("Range", Range, header);
            await SameAsync("Txn", Write, header);
        });
    }

    [Fact]
    public async Task Clients_that_wait_no_longer()
    {
        using GrpcChannel channel = GrpcChannel.ForAddress(_server.ClientAddresses[0]);
        ulong cluster = (await new KV.KVClient(channel).RangeAsync(new RangeRequest { Key = B("a") })).Header.ClusterId;

        // An entry of the log that nobody writes here.
        (string, string) never = ("veche-after", new CausalToken(cluster, 0, 1 << 30, 1).ToString());
        string ordinary = await _ways.GivenUpAsync(TwoWays.Ordinary, "Range", Range, never);
        Assert.Contains("Canceled", ordinary, StringComparison.Ordinal);
        Assert.Equal(ordinary, await _ways.GivenUpAsync(TwoWays.Direct, "Range", Range, never));
        Assert.Equal(ordinary, await _ways.GivenUpAsync(TwoWays.Direct, "Range", Range, never, ("grpc-timeout", "20H")));

        // The deadline may pass before the call has begun, so the counters may differ.
        async Task<string> LateAsync(string way) => (await _ways.AnswerAsync(way, "Range", Range, never, ("grpc-timeout", "100m"))).Split("counted ")[0];
        string late = await LateAsync(TwoWays.Direct);
        Assert.Contains("header grpc-message: Deadline Exceeded", late, StringComparison.Ordinal);
        Assert.Equal(await LateAsync(TwoWays.Ordinary), late);
    }

    /// <summary>The Go client reports a reset before its own deadline as Canceled. Only a lower bound is checked, so a slow machine passes.</summary>
    [Theory]
    [InlineData("Range")]
    [InlineData("Watch")]
    public async Task No_call_ends_before_its_deadline(string method)
    {
        using GrpcChannel channel = GrpcChannel.ForAddress(_server.ClientAddresses[0]);
        ulong cluster = (await new KV.KVClient(channel).RangeAsync(new RangeRequest { Key = B("a") })).Header.ClusterId;
        byte[] request = method == "Range" ? Range : TwoWays.Framed(new WatchRequest { CreateRequest = new() { Key = B("a") } });
        (string, string)[] waits = method == "Range" ? [("veche-after", new CausalToken(cluster, 0, 1 << 30, 1).ToString())] : [];
        for (int microseconds = 1999; microseconds < 25_000; microseconds += 1000)
        {
            long started = Stopwatch.GetTimestamp();
            await _ways.TakeAsync(method, request, [.. waits, ("grpc-timeout", $"{microseconds}u")]);
            Assert.InRange(Stopwatch.GetElapsedTime(started).TotalMicroseconds, microseconds, double.MaxValue);
        }
    }

    /// <summary>A client that saw it end in order would take the message for damaged, and not for late.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_answer_whose_time_is_over_is_whole_or_nothing_or_broken_off()
    {
        for (int i = 0; i < 6; i++)
        {
            await _ways.AnswerAsync(TwoWays.Direct, "Put", TwoWays.Framed(new PutRequest { Key = B($"large/{i}"), Value = ByteString.CopyFrom(new byte[1 << 20]) }));
        }

        byte[] all = TwoWays.Framed(new RangeRequest { Key = B("large/"), RangeEnd = B("large0") });
        int whole = (await _ways.TakeAsync("Range", all))!.Length;
        for (int milliseconds = 1; milliseconds <= 60; milliseconds++)
        {
            byte[]? answer = await _ways.TakeAsync("Range", all, ("grpc-timeout", $"{milliseconds}m"));
            Assert.True(answer is null or [] || answer.Length == whole, $"an answer of {whole} bytes ended in order after {answer?.Length}");
        }
    }

    [Fact]
    public async Task Callers_with_and_without_permission()
    {
        await using Auth.AuthServer server = await StartEnabledAsync();
        using var ways = new TwoWays(server.Server.ClientAddresses[0]);
        string alice = await server.TokenAsync("alice", AlicePassword);
        byte[] foreign = TwoWays.Framed(new PutRequest { Key = B("x") });
        foreach ((string, string)[] headers in new (string, string)[][]
        {
            [],
            [("token", alice)],
            [("authorization", alice)],
            [("authorization", "Bearer " + alice)],
            [("token", "stolen")]
        })
        {
            await SameAsync(ways, "Put", Put, headers);
            await SameAsync(ways, "Put", foreign, headers);
            await SameAsync(ways, "Range", Range, headers);
            await SameAsync(ways, "Txn", Write, headers);
        }
    }

    private Task<string> SameAsync(string method, byte[] body, params (string Name, string Value)[] headers) => SameAsync(_ways, method, body, headers);

    private static async Task<string> SameAsync(TwoWays ways, string method, byte[] body, params (string Name, string Value)[] headers)
    {
        // What a key was before is part of some answers.
        await ways.TakeAsync(method, body, headers);
        string ordinary = await ways.AnswerAsync(TwoWays.Ordinary, method, body, headers);
        string direct = await ways.AnswerAsync(TwoWays.Direct, method, body, headers);
        Assert.Equal(ordinary, direct);
        return direct;
    }
}
