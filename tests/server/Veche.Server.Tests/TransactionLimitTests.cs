using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Server.Tests.Auth;
using Veche.Store;
using static Veche.Server.Tests.Auth.AuthServer;

namespace Veche.Server.Tests;

/// <summary>Transactions at the edge of what is taken.</summary>
public sealed class TransactionLimitTests : IAsyncLifetime
{
    private static readonly (StatusCode, string) TooDeep = (StatusCode.InvalidArgument, StoreErrors.NestedTooDeep.Message);
    private AuthServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await StartAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task Transactions_inside_each_other_are_done_up_to_the_limit_and_refused_beyond()
    {
        Assert.True((await _server.Keys.TxnAsync(Nested(RequestLimits.MaxNestedTransactions))).Succeeded);
        Assert.Equal("v", (await _server.Keys.RangeAsync(new RangeRequest { Key = B("k") })).Kvs[0].Value.ToStringUtf8());
        foreach (int depth in (int[])[RequestLimits.MaxNestedTransactions + 1, RequestLimits.MaxNestedTransactions + 2, 90, 1000])
        {
            Assert.Equal(TooDeep, await RefusedAsync(_server.Keys.TxnAsync(Nested(depth))));
        }
    }

    [Fact]
    public async Task So_they_are_as_json()
    {
        using var http = new HttpClient { BaseAddress = new Uri(_server.Server.ClientAddresses[0]) };
        using HttpResponseMessage done = await http.PostAsync("/v3/kv/txn", new StringContent(Json(RequestLimits.MaxNestedTransactions)));
        Assert.True(done.IsSuccessStatusCode, await done.Content.ReadAsStringAsync());
        using HttpResponseMessage refused = await http.PostAsync("/v3/kv/txn", new StringContent(Json(RequestLimits.MaxNestedTransactions + 1)));
        Assert.Contains(StoreErrors.NestedTooDeep.Message, await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        using HttpResponseMessage unread = await http.PostAsync("/v3/kv/txn", new StringContent(Json(1000)));
        Assert.Equal(System.Net.HttpStatusCode.BadRequest, unread.StatusCode);
    }

    /// <summary>The answer is sent as it is read. That it is the right one shows when a client that has it whole finds in it what single ranges say.</summary>
    [Fact]
    public async Task Many_large_ranges_in_one_transaction_are_what_they_are_alone()
    {
        byte[] value = new byte[1000];
        for (int i = 0; i < 4; i++)
        {
            var puts = new TxnRequest();
            puts.Success.AddRange(Enumerable.Range(0, 100)
                .Select(key => new RequestOp { RequestPut = new PutRequest { Key = B($"{i}-{key:000}"), Value = ByteString.CopyFrom(value) } }));
            await _server.Keys.TxnAsync(puts);
        }

        RangeRequest all = new() { Key = B("0"), RangeEnd = B("9") };
        RangeRequest[] ranges =
        [
            all,
            new RangeRequest(all) { Limit = 7 },
            new RangeRequest(all) { SortOrder = RangeRequest.Types.SortOrder.Descend, Limit = 50 },
            new RangeRequest(all) { CountOnly = true },
            new RangeRequest { Key = B("1-001") },
            new RangeRequest { Key = B("none") },
            new RangeRequest(all) { KeysOnly = true },
            new RangeRequest(all) { Revision = 3 }
        ];
        var inner = new TxnRequest();
        inner.Success.AddRange(ranges.Select(static range => new RequestOp { RequestRange = range }));
        var request = new TxnRequest(inner);
        request.Success.Add(new RequestOp { RequestTxn = inner });
        TxnResponse response = await _server.Keys.TxnAsync(request);
        Assert.True(response.Succeeded);
        Assert.Equal((5, true), (response.Header.Revision, response.Header.RaftTerm > 0));
        TxnResponse nested = response.Responses[^1].ResponseTxn;
        Assert.Equal((0, true), (nested.Header.Revision, nested.Succeeded));
        for (int i = 0; i < ranges.Length; i++)
        {
            RangeResponse alone = await _server.Keys.RangeAsync(ranges[i]);
            alone.Header = new ResponseHeader { Revision = 5 };
            Assert.Equal(alone, response.Responses[i].ResponseRange);
            Assert.Equal(alone, nested.Responses[i].ResponseRange);
        }
    }

    /// <summary>What is no message at all is the wire's fault, with the code that etcd's gRPC has for it.</summary>
    [Fact]
    public async Task A_request_that_cannot_be_read_is_refused_with_the_reason()
    {
        var garbage = Marshallers.Create<byte[]>(static bytes => bytes, static bytes => bytes);
        var method = new Method<byte[], byte[]>(MethodType.Unary, "etcdserverpb.KV", "Put", garbage, garbage);
        RpcException refused = await Assert.ThrowsAsync<RpcException>(async () =>
            await _server.Channel.CreateCallInvoker().AsyncUnaryCall(method, null, default, [0x0a, 0xff]));
        Assert.Equal(StatusCode.Internal, refused.StatusCode);
        Assert.StartsWith("grpc: error unmarshalling request: ", refused.Status.Detail, StringComparison.Ordinal);
    }

    private static TxnRequest Nested(int depth)
    {
        var request = new TxnRequest { Success = { new RequestOp { RequestPut = new PutRequest { Key = B("k"), Value = B("v") } } } };
        for (int i = 1; i < depth; i++)
        {
            request = new TxnRequest { Success = { new RequestOp { RequestTxn = request } } };
        }

        return request;
    }

    private static string Json(int depth) =>
        string.Concat(Enumerable.Repeat("{\"success\":[{\"request_txn\":", depth - 1))
        + "{\"success\":[{\"request_put\":{\"key\":\"aw==\"}}]}"
        + string.Concat(Enumerable.Repeat("}]}", depth - 1));
}
