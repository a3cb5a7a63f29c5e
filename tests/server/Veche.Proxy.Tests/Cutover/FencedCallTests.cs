using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Veche.Proxy.Cutover;

namespace Veche.Proxy.Tests.Cutover;

/// <summary>Calls that are running at etcd when the hold, the switch or the shutdown comes.</summary>
public sealed class FencedCallTests : IDisposable
{
    private const string Put = "/etcdserverpb.KV/Put";
    private const string Lock = "/v3lockpb.Lock/Lock";

    /// <summary>A gRPC frame with a message of five bytes.</summary>
    private const string Event = "\0\0\0\0\u0005event";

    private readonly StoppedClock _clock = new();
    private readonly ScriptedUpstream _etcd = new();
    private readonly ScriptedUpstream _veche = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly Fence _fence;
    private readonly Upstream _toEtcd;
    private readonly Upstream _toVeche;

    public FencedCallTests()
    {
        (_fence, _toEtcd, _toVeche) = (new Fence(_clock), _etcd.CreateUpstream(), _veche.CreateUpstream());
        _fence.Open(Side.Etcd);
    }

    public void Dispose()
    {
        foreach (IDisposable owned in (IDisposable[])[_fence, _toEtcd, _toVeche, _etcd, _veche, _stopping])
        {
            owned.Dispose();
        }
    }

    [Theory]
    [InlineData(Lock)]
    [InlineData("/v3electionpb.Election/Campaign")]
    [InlineData("/v3/lock/lock")]
    [InlineData("/v3beta/election/campaign")]
    public async Task A_lock_that_etcd_grants_during_the_hold_never_reaches_its_client(string path)
    {
        Client client = Call(path);
        Assert.True(HoldAsync().IsCompleted);
        await _etcd.Requests[0].AnswerAsync("granted");
        Assert.Empty(client.Received);

        _fence.Open(Side.Veche);
        await UntilAsync(() => _veche.Requests.Count > 0);
        await _veche.Requests[0].AnswerAsync("by Veche");
        await client.Running;
        Assert.Equal("by Veche", client.Received);
    }

    [Fact]
    public async Task A_held_write_is_not_sent_after_its_deadline_although_its_client_is_silent()
    {
        await HoldAsync();
        Client client = Call(Put, timeout: "1m");
        await client.Running;
        _fence.Open(Side.Veche);
        Assert.Equal(("context deadline exceeded", 0, 0), (client.Error, _etcd.Requests.Count, _veche.Requests.Count));
    }

    [Fact]
    public async Task A_waiting_lock_goes_on_waiting_at_Veche()
    {
        Client client = Call(Lock, new MemoryStream("request"u8.ToArray()));
        await HoldAsync();
        _fence.Open(Side.Veche);
        await UntilAsync(() => _veche.Requests.Count > 0 || client.Running.IsCompleted);
        Assert.True(_etcd.Requests[0].IsCancelled);
        Assert.Equal("request", await Assert.Single(_veche.Requests).Request.Content!.ReadAsStringAsync());
    }

    [Fact]
    public async Task The_call_after_a_refusal_for_space_goes_to_the_next_member()
    {
        Client refused = Call(Put);
        _etcd.Requests[0].Response.SetResult(new HttpResponseMessage { Headers = { { "grpc-message", "etcdserver: mvcc: database space exceeded" } } });
        await refused.Running;
        Call(Put);
        Assert.Equal([1, 2], _etcd.Requests.Select(static request => request.Request.RequestUri!.Port));
    }

    [Fact]
    public async Task A_withheld_lock_reaches_its_client_after_an_abort()
    {
        Client client = Call(Lock);
        await HoldAsync();
        await _etcd.Requests[0].AnswerAsync("granted");

        _fence.Open(Side.Etcd);
        await client.Running;
        Assert.Equal("granted", client.Received);
    }

    [Fact]
    public async Task A_write_that_outlasts_the_drain_is_not_acknowledged()
    {
        Client client = Call(Put);
        _clock.TimerCreated = static fire => fire();
        Assert.Equal(1, await HoldAsync());
        await _etcd.Requests[0].AnswerAsync("written");

        _fence.Open(Side.Veche);
        await client.Running;
        Assert.Equal((string.Empty, FencedCall.Moved), (client.Received, client.Error));
        Assert.Empty(_veche.Requests);
    }

    [Theory]
    [InlineData("/etcdserverpb.Watch/Watch")]
    [InlineData("/etcdserverpb.Lease/LeaseKeepAlive")]
    [InlineData("/v3electionpb.Election/Observe")]
    [InlineData("/v3/watch")]
    [InlineData("/v3/election/observe")]
    public async Task A_stream_that_was_waiting_when_the_hold_began_gets_no_further_message(string path)
    {
        Client client = Call(path);
        await _etcd.Requests[0].SendHeadersAsync();
        await _etcd.Requests[0].SendAsync(Event);
        Assert.Equal(Event, client.Received);

        await HoldAsync();
        await _etcd.Requests[0].SendAsync(Event);
        Assert.Equal(Event, client.Received);
        _fence.Open(Side.Veche);
        await client.Running;
        Assert.Equal(Event, client.Received);
    }

    [Fact]
    public async Task The_hold_waits_for_every_write_and_counts_no_other_call()
    {
        Client[] writes = [Call(Put), Call(Put)];
        Call(Lock);
        Task<int> hold = HoldAsync();
        await _etcd.Requests[2].AnswerAsync("granted");
        await _etcd.Requests[0].AnswerAsync("written");
        Assert.False(hold.IsCompleted);

        // A second hold, whose limit passes at once, reports how many calls are running.
        _clock.TimerCreated = static fire => fire();
        Assert.Equal(1, await HoldAsync());
        Assert.Equal(["written", string.Empty], writes.Select(static write => write.Received));
    }

    [Fact]
    public async Task The_hold_does_not_wait_for_a_write_that_has_failed()
    {
        Client client = Call(Put);
        await _etcd.Requests[0].FailAsync(HttpRequestError.ResponseEnded);
        await client.Running;

        Assert.True(HoldAsync().IsCompleted);
    }

    [Fact]
    public async Task A_write_that_is_still_being_uploaded_is_held_and_goes_to_Veche()
    {
        var upload = new Pipe();
        Client client = Call(Put, upload.Reader.AsStream());
        Assert.True(HoldAsync().IsCompleted);
        await upload.Writer.CompleteAsync();
        _fence.Open(Side.Veche);

        await UntilAsync(() => _etcd.Requests.Count + _veche.Requests.Count > 0);
        await Assert.Single(_veche.Requests).AnswerAsync("written");
        await client.Running;
        Assert.Equal("written", client.Received);
    }

    [Fact]
    public async Task The_switch_ends_a_stream_but_not_an_answer_that_has_passed_the_fence()
    {
        (Client waiter, Client reader) = (Call("/v3electionpb.Election/Observe"), Call("/etcdserverpb.KV/Range"));
        await _etcd.Requests[1].SendHeadersAsync();
        await HoldAsync();
        _fence.Open(Side.Veche);

        Assert.Equal([true, false], _etcd.Requests.Select(static request => request.IsCancelled));
        await _etcd.Requests[1].AnswerAsync("the rest");
        await Task.WhenAll(waiter.Running, reader.Running);
        Assert.Equal((FencedCall.Moved, "the rest"), (waiter.Error, reader.Received));
    }

    [Fact]
    public async Task The_switch_in_the_middle_of_a_line_resets_the_connection()
    {
        Client client = Call("/v3/watch");
        await _etcd.Requests[0].SendHeadersAsync();
        await _etcd.Requests[0].SendAsync("""{"result":""");
        _fence.Open(Side.Veche);

        await client.Running;
        Assert.True(client.IsReset);
    }

    [Fact]
    public async Task A_shutdown_ends_a_wait_for_a_lock_and_lets_a_write_finish()
    {
        (Client waiter, Client writer) = (Call(Lock), Call(Put));
        await _stopping.CancelAsync();

        Assert.Equal([true, false], _etcd.Requests.Select(static request => request.IsCancelled));
        await _etcd.Requests[1].AnswerAsync("written");
        await Task.WhenAll(waiter.Running, writer.Running);
        Assert.Equal(("veche: the gateway is stopping", "written"), (waiter.Error, writer.Received));
    }

    [Fact]
    public async Task A_stream_that_etcd_ends_stops_reading_its_requests_before_the_call_returns()
    {
        Client client = Call("/etcdserverpb.Watch/Watch", new Pipe().Reader.AsStream());
        Task reading = _etcd.Requests[0].Request.Content!.CopyToAsync(Stream.Null);
        await _etcd.Requests[0].AnswerAsync(Event);

        await client.Running;
        Assert.True(((DuplexContent)_etcd.Requests[0].Request.Content!).Reading.IsCompleted);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
    }

    [Fact]
    public async Task A_write_goes_to_the_next_member_only_while_it_has_reached_none()
    {
        Client client = Call(Put);
        await _etcd.Requests[0].FailAsync(HttpRequestError.ConnectionError);
        await _etcd.Requests[1].FailAsync(HttpRequestError.ResponseEnded);

        Assert.Equal([1, 2], _etcd.Requests.Select(static request => request.Request.RequestUri!.Port));
        await client.Running;
        Assert.Contains("the outcome of the call is unknown", client.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_late_failure_of_a_former_member_does_not_move_calls_off_the_current_one()
    {
        Call(Put);
        _toEtcd.Prefer(2);
        await _etcd.Requests[0].FailAsync(HttpRequestError.ResponseEnded);
        Call(Put);

        Assert.Equal([1, 3], _etcd.Requests.Select(static request => request.Request.RequestUri!.Port));
    }

    private Task<int> HoldAsync() => _fence.HoldAsync(TimeSpan.FromSeconds(1), CancellationToken.None);

    /// <summary>Returns when the call waits: for its request, at the fence, or for its member.</summary>
    private Client Call(string path, Stream? request = null, string? timeout = null)
    {
        var client = new Client();
        HttpContext context = client.Context;
        context.Features.Set<IHttpMaxRequestBodySizeFeature>(client);
        context.Features.Set<IHttpRequestLifetimeFeature>(client);
        context.Features.Set<IHttpResponseFeature>(client);
        context.Features.Set<IHttpResponseTrailersFeature>(client);
        (context.Request.Method, context.Request.Path, context.Request.Body) = ("POST", path, request ?? Stream.Null);
        context.Request.ContentType = path.Contains('.', StringComparison.Ordinal) ? "application/grpc" : "application/json";
        context.Request.Headers["grpc-timeout"] = timeout;
        context.Response.Body = new MemoryStream();
        client.Running = new FencedCall(context, _fence, _toEtcd, _toVeche, _stopping.Token).RunAsync();
        return client;
    }

    private sealed class Client : HttpResponseFeature, IHttpResponseTrailersFeature, IHttpMaxRequestBodySizeFeature, IHttpRequestLifetimeFeature
    {
        public HttpContext Context { get; } = new DefaultHttpContext();

        public Task Running { get; set; } = Task.CompletedTask;

        public string Received => Encoding.UTF8.GetString(((MemoryStream)Context.Response.Body).ToArray());

        /// <summary>In JSON the error is the body.</summary>
        public string Error => (string?)Context.Response.Headers["grpc-message"] ?? Received;

        public bool IsReset { get; private set; }

        public override bool HasStarted => Received.Length > 0;

        public IHeaderDictionary Trailers { get; set; } = new HeaderDictionary();

        public bool IsReadOnly => false;

        public long? MaxRequestBodySize { get; set; }

        public CancellationToken RequestAborted { get; set; }

        public void Abort() => IsReset = true;
    }
}
