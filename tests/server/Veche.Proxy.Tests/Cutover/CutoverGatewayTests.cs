using System.Net;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Api;
using Veche.Proxy.Cutover;
using Veche.Proxy.Gateway;
using Veche.Server.Standby.Etcd;
using static Veche.Proxy.Tests.Cutover.States;

namespace Veche.Proxy.Tests.Cutover;

/// <summary>A gateway between two unrelated clusters, of which the first plays etcd. So what a client reads shows where it was sent.</summary>
public sealed class CutoverGatewayTests : IAsyncLifetime
{
    private readonly ScriptedStandby _standby = new();
    private readonly HttpClient _http = new() { Timeout = Timeout.InfiniteTimeSpan };
    private TestCluster _etcd = null!;
    private TestCluster _veche = null!;
    private CutoverGateway _gateway = null!;
    private CallInvoker _client = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        (_etcd, _veche) = (await TestCluster.StartAsync(), await TestCluster.StartAsync());
        await PutAsync(_etcd.Direct(), "side", "etcd");
        await PutAsync(_veche.Direct(), "side", "veche");
        var options = new GatewayOptions
        {
            ListenAddress = "127.0.0.1:0",
            Endpoints = [_etcd.Members[0].ClientAddresses[0]],
            Cutover = new CutoverOptions([_veche.Members[0].ClientAddresses[0]]) { Name = "g" },
        };
        _gateway = await CutoverGateway.StartAsync(options, NullLoggerFactory.Instance, new StoppedClock(), _standby);
        _client = _etcd.Client(_gateway.Address);
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _gateway.DisposeAsync();
        Assert.True(_standby.HasLeft);
        await _etcd.DisposeAsync();
        await _veche.DisposeAsync();
    }

    [Fact]
    public async Task CallsThatAreHeldGoToVecheInGrpcAndJson()
    {
        Assert.Equal(0UL, (await _standby.SayAsync(Following())).Gateway.HeldAttempt);
        Assert.Equal("etcd", await SideAsync());
        Assert.Contains(Convert.ToBase64String("etcd"u8), await JsonSideAsync(), StringComparison.Ordinal);

        Assert.Equal(4UL, (await _standby.SayAsync(TakingOver(4))).Gateway.HeldAttempt);
        (Task<string> grpc, Task<string> json) = (SideAsync(), JsonSideAsync());
        Assert.Contains("\"sendsTo\":\"held\"", await StatusAsync(), StringComparison.Ordinal);
        await _standby.TellAsync(Promoted());

        Assert.Equal("veche", await grpc);
        Assert.Contains(Convert.ToBase64String("veche"u8), await json, StringComparison.Ordinal);
    }

    [Fact]
    public async Task AWatchGetsNoEventFromAfterTheHoldAndEndsSoThatItsClientResumes()
    {
        await _standby.SayAsync(Following());
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch = await WatchAsync();
        await _standby.SayAsync(TakingOver());
        await PutSeenAsync("past the fence");
        await _standby.TellAsync(Promoted());

        RpcException ended = await Assert.ThrowsAsync<RpcException>(() => watch.ResponseStream.MoveNext(Token));
        Assert.Equal((StatusCode.Unavailable, FencedCall.Moved), (ended.StatusCode, ended.Status.Detail));
    }

    [Fact]
    public async Task AWatchInJsonEndsWithAnErrorLine()
    {
        await _standby.SayAsync(Following());
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{_gateway.Address}/v3/watch")
        {
            Content = new StringContent("""{"create_request":{"key":"aw=="}}"""),
        };
        using HttpResponseMessage response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Token);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(Token));
        Assert.Contains("\"created\":true", await lines.ReadLineAsync(Token), StringComparison.Ordinal);
        await _standby.SayAsync(TakingOver());
        await PutSeenAsync("past the fence");
        await _standby.TellAsync(Promoted());

        Assert.StartsWith("""{"error":{"grpc_code":14,""", await lines.ReadToEndAsync(Token), StringComparison.Ordinal);
    }

    [Fact]
    public async Task AfterAnAbortWatchesAndHeldCallsGoOnAtEtcd()
    {
        await _standby.SayAsync(Following());
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch = await WatchAsync();
        await _standby.SayAsync(TakingOver(4));
        await PutSeenAsync("meanwhile");
        Task<string> held = SideAsync();
        await _standby.SayAsync(TakingOver(4, isAborting: true));
        Assert.Equal(0UL, (await _standby.SayAsync(Following(6))).Gateway.HeldAttempt);

        Assert.Equal("etcd", await held);
        Assert.True(await watch.ResponseStream.MoveNext(Token));
        Assert.Equal("meanwhile", Assert.Single(watch.ResponseStream.Current.Events).Kv.Value.ToStringUtf8());
    }

    [Fact]
    public async Task ASilentStandbyChangesNothing()
    {
        await _standby.SayAsync(null);
        Assert.Contains("\"sendsTo\":\"held\",\"problem\":\"it is down\"", await StatusAsync(), StringComparison.Ordinal);
        await _standby.SayAsync(Following());
        await _standby.SayAsync(null);
        Assert.Equal("etcd", await SideAsync());
        await _standby.SayAsync(TakingOver(4));
        Assert.Equal(4UL, (await _standby.SayAsync(null)).Gateway.HeldAttempt);
        Assert.Contains("\"sendsTo\":\"held\"", await StatusAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task ARestartedGatewayNeverUsesEtcdAfterThePromotion()
    {
        Task<string> early = SideAsync();
        await _standby.TellAsync(Promoted());
        Assert.Equal("veche", await early);
    }

    [Fact]
    public async Task AStandbyCannotReadEtcdThroughAGateway()
    {
        await _standby.SayAsync(Following());
        RpcException refusal = await Assert.ThrowsAsync<RpcException>(async () => await new KV.KVClient(_client).RangeAsync(
            new RangeRequest { Key = B("side") }, [new(DirectClients.MarkHeader, DirectClients.Mark)], cancellationToken: Token));
        Assert.Contains("is a gateway", refusal.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ARequestAboveTheLimitIsRefused()
    {
        await _standby.SayAsync(Following());
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{_gateway.Address}/v3/kv/put")
        {
            Content = new ByteArrayContent(new byte[FencedCall.MaxRequestBytes + 1]),
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        using HttpResponseMessage response = await _http.SendAsync(request, Token);
        Assert.Contains("requests of at most", await response.Content.ReadAsStringAsync(Token), StringComparison.Ordinal);
    }

    private static async Task PutAsync(CallInvoker at, string key, string value) =>
        await new KV.KVClient(at).PutAsync(new PutRequest { Key = B(key), Value = B(value) }, cancellationToken: Token);

    private static async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> WatchAsync(CallInvoker at)
    {
        AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch = new Watch.WatchClient(at).Watch(cancellationToken: Token);
        await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = B("k") } }, Token);
        Assert.True(await watch.ResponseStream.MoveNext(Token) && watch.ResponseStream.Current.Created);
        return watch;
    }

    private Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> WatchAsync() => WatchAsync(_client);

    /// <summary>Returns when etcd has sent the event to its watchers.</summary>
    private async Task PutSeenAsync(string value)
    {
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> direct = await WatchAsync(_etcd.Direct());
        await PutAsync(_etcd.Direct(), "k", value);
        Assert.True(await direct.ResponseStream.MoveNext(Token));
    }

    private async Task<string> SideAsync() =>
        (await new KV.KVClient(_client).RangeAsync(new RangeRequest { Key = B("side") }, cancellationToken: Token)).Kvs[0].Value.ToStringUtf8();

    private async Task<string> JsonSideAsync()
    {
        using var body = new StringContent("""{"key":"c2lkZQ=="}""");
        using HttpResponseMessage response = await _http.PostAsync($"{_gateway.Address}/v3/kv/range", body, Token);
        return await response.Content.ReadAsStringAsync(Token);
    }

    private Task<string> StatusAsync() => _http.GetStringAsync($"{_gateway.Address}/v3/gateway", Token);
}
