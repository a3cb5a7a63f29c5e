using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Api;
using Veche.Proxy.Calls;
using Veche.Proxy.Leases;
using Veche.Proxy.Members;

namespace Veche.Proxy.Tests;

/// <summary>Calls and keep-alives of the gRPC proxy that overlap each other, or the failure of their member.</summary>
public sealed class MemberFailureTests : IAsyncLifetime
{
    private static readonly Caller Anonymous = new(string.Empty, [], RequiresLeader: false);

    private ScriptedMember _member = null!;
    private MemberPool _pool = null!;
    private KeepAliveHub _hub = null!;

    public async ValueTask InitializeAsync()
    {
        _member = await ScriptedMember.StartAsync();
        _pool = _member.CreatePool(3);
        _hub = new KeepAliveHub(_pool, new StoppedClock());
    }

    public async ValueTask DisposeAsync()
    {
        _pool.Dispose();
        await _member.DisposeAsync();
    }

    [Fact]
    public void Calls_that_fail_together_move_on_by_one_member()
    {
        MemberLink failed = _pool.Current;
        _pool.MoveOn(failed, "first call");
        MemberLink next = _pool.Current;
        _pool.MoveOn(failed, "second call");

        Assert.NotSame(failed, next);
        Assert.Same(next, _pool.Current);
    }

    [Fact]
    public async Task A_write_ends_at_its_deadline_although_its_client_and_its_member_are_silent()
    {
        var options = new GrpcProxyOptions { Endpoints = [_member.Address], ListenAddress = "127.0.0.1:0" };
        await using GrpcProxy proxy = await GrpcProxy.StartAsync(options, NullLoggerFactory.Instance);

        // As a plain header, the timeout starts no timer in the client.
        using var http = new HttpClient { Timeout = Timeout.InfiniteTimeSpan, DefaultRequestHeaders = { { "grpc-timeout", "50m" } } };
        using var channel = GrpcChannel.ForAddress(proxy.Addresses[0], new GrpcChannelOptions { HttpClient = http });
        Task put = new KV.KVClient(channel).PutAsync(new PutRequest { Key = B("k") }).ResponseAsync;
        Assert.Equal(CallDeadline.Exceeded, (await Assert.ThrowsAsync<RpcException>(() => put)).Status);
    }

    [Theory]
    [InlineData("2H", 7_200_000)]
    [InlineData("2M", 120_000)]
    [InlineData("2S", 2000)]
    [InlineData("2m", 2)]
    [InlineData("2500u", 3)]
    [InlineData("2500000n", 3)]
    [InlineData("99999999H", null)]
    [InlineData("-2S", null)]
    [InlineData("2x", null)]
    [InlineData("S", null)]
    [InlineData("", null)]
    public void A_timeout_is_read_in_every_unit_of_grpc(string header, int? ms) => Assert.Equal(ms, (int?)CallDeadline.TimeoutOf(header)?.TotalMilliseconds);

    [Fact]
    public async Task A_write_whose_connection_is_lost_is_not_sent_to_another_member()
    {
        var options = new GrpcProxyOptions { Endpoints = [_member.Address, _member.Address], ListenAddress = "127.0.0.1:0" };
        await using GrpcProxy proxy = await GrpcProxy.StartAsync(options, NullLoggerFactory.Instance);
        using var channel = GrpcChannel.ForAddress(proxy.Addresses[0]);
        Task put = new KV.KVClient(channel).PutAsync(new PutRequest { Key = B("k") }).ResponseAsync;
        ScriptedMember.Call call = await _member.NextCallAsync();
        await call.ReadAsync(PutRequest.Parser);
        call.Reset();

        Assert.Same(put, await Task.WhenAny(put, _member.NextCallAsync()));
        Assert.Contains("outcome of the call is unknown", (await Assert.ThrowsAsync<RpcException>(() => put)).Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_keep_alive_is_not_answered_by_a_renewal_that_was_sent_before_it()
    {
        KeepAliveLine line = _hub.Enter(Anonymous);
        Task<LeaseKeepAliveResponse> first = line.RenewAsync(1);
        ScriptedMember.Call call = await _member.NextCallAsync();
        await call.ReadAsync(LeaseKeepAliveRequest.Parser);
        Task<LeaseKeepAliveResponse> second = line.RenewAsync(1);
        await call.WriteAsync(new LeaseKeepAliveResponse { ID = 1, TTL = 10 });
        Assert.Equal(10, (await first).TTL);
        Assert.False(second.IsCompleted);

        await call.ReadAsync(LeaseKeepAliveRequest.Parser);
        await call.WriteAsync(new LeaseKeepAliveResponse { ID = 1, TTL = 0 });
        Assert.Equal(0, (await second).TTL);
        _hub.Leave(Anonymous, line);
    }

    [Fact]
    public async Task A_keep_alive_that_its_member_left_unanswered_is_sent_to_the_next()
    {
        KeepAliveLine line = _hub.Enter(Anonymous);
        _ = line.RenewAsync(1);
        ScriptedMember.Call call = await _member.NextCallAsync();
        await call.ReadAsync(LeaseKeepAliveRequest.Parser);
        call.End(StatusCode.Unavailable);

        call = await _member.NextCallAsync();
        _ = line.RenewAsync(2);
        Assert.Equal(1, (await call.ReadAsync(LeaseKeepAliveRequest.Parser)).ID);
        _hub.Leave(Anonymous, line);
    }

    [Fact]
    public async Task A_refused_stream_fails_every_keep_alive_and_its_last_client_does_not_remove_its_successor()
    {
        KeepAliveLine refused = _hub.Enter(Anonymous);
        Task[] renewals = [refused.RenewAsync(1), refused.RenewAsync(1)];
        (await _member.NextCallAsync()).End(StatusCode.PermissionDenied);
        await Assert.ThrowsAsync<RpcException>(() => renewals[0]);
        Assert.Throws<RpcException>(() => { _ = refused.RenewAsync(1); });
        Assert.True(renewals[1].IsFaulted);

        KeepAliveLine successor = _hub.Enter(Anonymous);
        Assert.NotSame(refused, successor);
        _hub.Leave(Anonymous, refused);
        Assert.Same(successor, _hub.Enter(Anonymous));
        _hub.Leave(Anonymous, successor);
        Assert.Same(successor, _hub.Enter(Anonymous));
        successor.End();
    }
}
