using Grpc.Core;
using Veche.Api;
using Veche.Proxy.Calls;
using Veche.Proxy.Members;
using Veche.Proxy.Watching;

namespace Veche.Proxy.Tests;

/// <summary>What the proxy sends to its member while earlier watch requests are unanswered.</summary>
public sealed class WatchStreamTests : IAsyncLifetime
{
    private static readonly Caller Anonymous = new(string.Empty, [], RequiresLeader: false);

    private ScriptedMember _member = null!;
    private MemberPool _pool = null!;
    private WatchHub _hub = null!;

    public async ValueTask InitializeAsync()
    {
        _member = await ScriptedMember.StartAsync();
        _pool = _member.CreatePool(2);
        _hub = new WatchHub(_pool, new KeySpace(new GrpcProxyOptions().Namespace), new StoppedClock());
    }

    public async ValueTask DisposeAsync()
    {
        _hub.Stop();
        _pool.Dispose();
        await _member.DisposeAsync();
    }

    [Fact]
    public async Task A_creation_waits_for_the_answer_to_the_one_before_it_on_its_stream()
    {
        using var life = new ProxyLife();
        var client = new Client(new WatchRequest { CreateRequest = Create("a") }, new WatchRequest { CreateRequest = Create("b") });
        Task serving = new WatchProxy(_hub, life).Watch(client, client, client);
        Assert.Equal("a", client.Current.CreateRequest.Key.ToStringUtf8());

        ScriptedMember.Call call = await _member.NextCallAsync();
        await call.ReadAsync(WatchRequest.Parser);
        await call.WriteAsync(Created());
        Assert.Equal("b", (await call.ReadAsync(WatchRequest.Parser)).CreateRequest.Key.ToStringUtf8());
        await life.StopAsync();
        await Assert.ThrowsAsync<RpcException>(() => serving);
    }

    [Fact]
    public async Task A_progress_request_that_its_member_left_unanswered_is_sent_to_the_next()
    {
        (ClientStream stream, ScriptedMember.Call call) = await WatchAsync();
        _hub.AskProgress(stream);
        call.End(StatusCode.Unavailable);

        call = await _member.NextCallAsync();
        _hub.Create(new ClientStream(), Anonymous, Create("later"));
        await call.ReadAsync(WatchRequest.Parser);
        Assert.NotNull((await call.ReadAsync(WatchRequest.Parser)).ProgressRequest);
    }

    [Fact]
    public async Task A_token_that_has_expired_by_the_failover_ends_the_stream_so_that_its_client_resumes()
    {
        (ClientStream stream, ScriptedMember.Call call) = await WatchAsync();
        Line line = stream.Watchers[0].Feed!.Line!;
        call.End(StatusCode.Unavailable);
        await _member.NextCallAsync();
        _hub.Take(line, new WatchResponse { Header = new(), WatchId = -1, Created = true, Canceled = true, CancelReason = "etcdserver: invalid auth token" });

        Assert.Equal(StatusCode.Unavailable, stream.Ended?.StatusCode);
    }

    private static WatchCreateRequest Create(string key) => new() { Key = B(key) };

    private static WatchResponse Created() => new() { Header = new ResponseHeader { Revision = 5 }, Created = true };

    private async Task<(ClientStream Stream, ScriptedMember.Call Call)> WatchAsync()
    {
        var stream = new ClientStream();
        _hub.Create(stream, Anonymous, Create("k"));
        ScriptedMember.Call call = await _member.NextCallAsync();
        await call.ReadAsync(WatchRequest.Parser);
        await call.WriteAsync(Created());
        await stream.Answered.Task;
        return (stream, call);
    }

    /// <summary>A client that has sent all its requests, and ignores the responses.</summary>
    private sealed class Client(params WatchRequest[] requests) : ServerCallContext, IAsyncStreamReader<WatchRequest>, IServerStreamWriter<WatchResponse>
    {
        private int _index = -1;

        public WatchRequest Current => requests[Math.Min(_index, requests.Length - 1)];

        protected override Metadata RequestHeadersCore => [];

        protected override CancellationToken CancellationTokenCore => CancellationToken.None;

        protected override Status StatusCore { get; set; }

        protected override WriteOptions? WriteOptionsCore { get; set; }

        protected override string MethodCore => throw new NotSupportedException();

        protected override string HostCore => throw new NotSupportedException();

        protected override string PeerCore => throw new NotSupportedException();

        protected override DateTime DeadlineCore => throw new NotSupportedException();

        protected override Metadata ResponseTrailersCore => throw new NotSupportedException();

        protected override AuthContext AuthContextCore => throw new NotSupportedException();

        public Task<bool> MoveNext(CancellationToken cancellationToken) => Task.FromResult(++_index < requests.Length);

        public Task WriteAsync(WatchResponse message) => Task.CompletedTask;

        public Task WriteAsync(WatchResponse message, CancellationToken cancellationToken) => Task.CompletedTask;

        protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) => throw new NotSupportedException();

        protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders) => throw new NotSupportedException();
    }
}
