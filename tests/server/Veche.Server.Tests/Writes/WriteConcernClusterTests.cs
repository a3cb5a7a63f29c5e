using Grpc.Core;
using Grpc.Net.Client;
using Veche.Api;

namespace Veche.Server.Tests.Writes;

/// <summary>Write concerns over real sockets, on three members of two zones.</summary>
public sealed class WriteConcernClusterTests : IAsyncLifetime
{
    private TestCluster _cluster = null!;
    private GrpcChannel[] _channels = [];

    public async ValueTask InitializeAsync()
    {
        _cluster = await Clusters.StartAsync(new TestClusterOptions
        {
            Members = 3,
            FirstNumber = 0,
            Configure = static member => member with { Zone = member.Name == "m2" ? "west" : "east", PrefixProfiles = "/cache/=disposable" },
        });
        _channels = [.. _cluster.Members.Select(static member => member.Connect())];

        // What one has applied the others hear of at their next confirmed read.
        foreach (GrpcChannel channel in _channels)
        {
            await new KV.KVClient(channel).RangeAsync(new RangeRequest { Key = B("a") });
        }
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Every_concern_is_answered_by_every_member()
    {
        (string, bool)[] concerns =
        [
            ("none", false),
            ("leader", false),
            ("leader+fsync", false),
            ("majority-memory", false),
            ("1", false),
            ("majority", true),
            ("majority+applied", true),
            ("leader+applied", true),
            ("all", true),
            ("all+applied", true),
            ("3", true),
            ("zones:2", true),
            ("any:2(m0,m2)+applied", true),
        ];
        foreach (((string concern, bool knowsItsRevision), GrpcChannel channel) in concerns.SelectMany(concern =>
            _channels.Select(channel => (concern, channel))))
        {
            (PutResponse response, Metadata trailers) = await PutAsync(channel, concern);
            string reached = trailers.GetValue("veche-reached")!;

            // A commit may come before the word that less was reached, and is more.
            Assert.True(reached == concern || (!knowsItsRevision && reached == "majority" && concern != "none"), reached);
            Assert.Equal(knowsItsRevision || reached == "majority", response.Header.Revision > 0);
            Assert.True(response.Header.MemberId != 0);
        }
    }

    [Fact]
    public async Task What_cannot_be_is_refused_at_once()
    {
        (string, string)[] concerns =
        [
            ("5", "veche: 5 members are asked for, and there are 3 that vote"),
            ("zones:3", "veche: zones:3 asks for 3 zones, and there are 2: east, west"),
            ("any:1(m7)", "veche: any:1(m7) names m7, and there are m0, m1, m2"),
        ];
        foreach ((string concern, string expected) in concerns)
        {
            RpcException refused = await Assert.ThrowsAsync<RpcException>(() => PutAsync(_channels[0], concern));
            Assert.Equal((StatusCode.InvalidArgument, expected), (refused.StatusCode, refused.Status.Detail));
        }
    }

    [Fact]
    public async Task Answers_that_depend_on_the_state_are_not_given_before_it_is_known()
    {
        var kv = new KV.KVClient(_channels[0]);
        await RefusedAsync(() => kv.PutAsync(new PutRequest { Key = B("a"), PrevKv = true }, Concern("leader")), "prev_kv is known only then");
        await RefusedAsync(() => kv.PutAsync(new PutRequest { Key = B("a"), Lease = 5 }, Concern("leader")), "whether the lease exists is known only then");
        await RefusedAsync(
            () => kv.DeleteRangeAsync(new DeleteRangeRequest { Key = B("a") }, Concern("leader")), "how many keys are deleted is known only then");
        await RefusedAsync(() => kv.TxnAsync(WriteOf("a"), Concern("none")), "the outcome of a transaction's compares and operations is known only then");
        Assert.Single((await kv.TxnAsync(WriteOf("a"), Concern("all"))).Responses);

        static async Task RefusedAsync<T>(Func<AsyncUnaryCall<T>> call, string reason)
        {
            RpcException refused = await Assert.ThrowsAsync<RpcException>(async () => await call());
            Assert.Equal(StatusCode.InvalidArgument, refused.StatusCode);
            Assert.Contains(reason, refused.Status.Detail, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_prefix_set_to_answer_early_still_answers_what_depends_on_the_state()
    {
        var kv = new KV.KVClient(_channels[0]);
        AsyncUnaryCall<PutResponse> put = kv.PutAsync(new PutRequest { Key = B("/cache/a"), Value = B("1") });
        await put;
        Assert.Contains(put.GetTrailers().GetValue("veche-reached"), (string[])["leader", "majority"]);
        AsyncUnaryCall<TxnResponse> transaction = kv.TxnAsync(WriteOf("/cache/a"));
        Assert.True((await transaction).Header.Revision > 0);
        Assert.Equal("majority", transaction.GetTrailers().GetValue("veche-reached"));

        // A key without a profile is answered as etcd does, with nothing added.
        AsyncUnaryCall<PutResponse> plain = kv.PutAsync(new PutRequest { Key = B("a") });
        Assert.True((await plain).Header.Revision > 0);
        Assert.Null(plain.GetTrailers().GetValue("veche-reached"));
    }

    [Theory]
    [InlineData("none")]
    [InlineData("leader")]
    [InlineData("majority-memory")]
    [InlineData(null)]
    public async Task A_write_that_its_session_refuses_is_not_acknowledged_early(string? concern)
    {
        Metadata headers = [.. concern is null ? [] : Concern(concern), new("veche-session", "1234"), new("veche-sequence", "1")];
        foreach (GrpcChannel channel in _channels)
        {
            RpcException refusal = await Assert.ThrowsAsync<RpcException>(
                () => new KV.KVClient(channel).PutAsync(new PutRequest { Key = B("/cache/a") }, headers).ResponseAsync);
            Assert.Contains("the session is unknown", refusal.Status.Detail, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Without_one_member_all_times_out_and_says_what_was_reached()
    {
        await StopFollowerAsync();
        TestMember leader = await _cluster.LeaderAsync();
        GrpcChannel channel = leader.Connect();
        long revision = leader.Server.Member.Store.CurrentRevision;
        Task<PutResponse> put = new KV.KVClient(channel)
            .PutAsync(new PutRequest { Key = B("a"), Value = B("1") }, [.. Concern("all"), new("veche-write-timeout-ms", "2000")]).ResponseAsync;
        await UntilAsync(() => leader.Server.Member.Store.CurrentRevision > revision);
        await leader.AdvanceAsync(TimeSpan.FromMilliseconds(1999));
        Assert.False(put.IsCompleted);
        await leader.AdvanceAsync(TimeSpan.FromMilliseconds(500));
        RpcException exception = await Assert.ThrowsAsync<RpcException>(() => put);
        Assert.Equal((StatusCode.Unavailable, "etcdserver: request timed out"), (exception.StatusCode, exception.Status.Detail));
        Assert.Equal("majority", exception.Trailers.GetValue("veche-reached"));
        Assert.Equal("the write is committed and takes effect; all was not reached in time", exception.Trailers.GetValue("veche-warning"));

        // It is there all the same, and less is reached at once.
        Assert.Equal("1", (await new KV.KVClient(channel).RangeAsync(new RangeRequest { Key = B("a") })).Kvs[0].Value.ToStringUtf8());
        Assert.Equal("2", (await PutAsync(channel, "2")).Trailers.GetValue("veche-reached"));
    }

    [Fact]
    public async Task Without_a_quorum_a_write_that_asks_is_refused_at_once()
    {
        await StopFollowerAsync();
        await StopFollowerAsync();
        TestMember left = _cluster.Members.Single(static member => member.IsRunning);
        await left.AdvanceUntilAsync(() => left.Server.Status.Leader.IsNone);

        // Longer than a failover takes. The clock stands still from here on, so the write is refused without waiting.
        await left.AdvanceAsync(3 * TimeSpan.FromMilliseconds(left.Options.ElectionTimeoutMs));
        RpcException refused = await Assert.ThrowsAsync<RpcException>(() => PutAsync(left.Connect(), "majority"));
        Assert.Equal((StatusCode.Unavailable, "etcdserver: no leader"), (refused.StatusCode, refused.Status.Detail));
        Assert.Equal("refused", refused.Trailers.GetValue("veche-reached"));
    }

    [Fact]
    public async Task Writes_are_counted_by_concern()
    {
        await PutAsync(_channels[0], "all");
        await new KV.KVClient(_channels[0]).PutAsync(new PutRequest { Key = B("a") });
        using var http = new HttpClient { BaseAddress = new Uri(_cluster.Endpoints[0]) };
        string text = await http.GetStringAsync("/metrics");
        Assert.Contains("veche_writes_total{concern=\"all\",outcome=\"success\"} 1", text, StringComparison.Ordinal);
        Assert.Contains("veche_writes_total{concern=\"majority\",outcome=\"success\"}", text, StringComparison.Ordinal);
        Assert.Contains("veche_write_seconds_count{concern=\"all\"} 1", text, StringComparison.Ordinal);
    }

    private static TxnRequest WriteOf(string key) => new() { Success = { new RequestOp { RequestPut = new PutRequest { Key = B(key) } } } };

    private static Metadata Concern(string concern) => new() { { "veche-write-concern", concern } };

    private static async Task<(PutResponse Response, Metadata Trailers)> PutAsync(GrpcChannel channel, string concern)
    {
        AsyncUnaryCall<PutResponse> call = new KV.KVClient(channel).PutAsync(
            new PutRequest { Key = B("k"), Value = B("v") },
            [.. Concern(concern), new("veche-write-timeout-ms", "5000")]);
        return (await call, call.GetTrailers());
    }

    private Task StopFollowerAsync() => _cluster.Members.First(static member => member.Status?.Role == Raft.Role.Follower).StopAsync();
}
