using System.Threading.Channels;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica.Health;
using Veche.Server.Gateway;
using Veche.Server.Membership;
using Veche.Server.Services;
using Veche.Server.Tests.Auth;

namespace Veche.Server.Tests;

/// <summary>The limits of waiting, on a manual clock. eng/check-twins has the same rules on real processes.</summary>
public sealed class WaitingTests : IAsyncStreamReader<WatchRequest>, IServerStreamWriter<WatchResponse>, IDisposable
{
    private readonly LaggingMember _member = new();
    private readonly Channel<WatchResponse> _responses = Channel.CreateUnbounded<WatchResponse>();
    private int _requests;

    public WatchRequest Current { get; } = new() { CreateRequest = new() { Key = B("quiet") } };

    public WriteOptions? WriteOptions { get; set; }

    [Fact]
    public async Task A_new_watch_waits_through_an_election_and_ends_when_one_is_overdue()
    {
        _member.LeaderlessSinceNs = _member.Context.Clock.NowNs;
        Pass(timeouts: 2);
        Task watch = _member.Watches.Watch(this, this, GoCall());
        Assert.Equal((false, 0), (watch.IsCompleted, _requests));
        _member.LeaderlessSinceNs = null;
        Assert.True((await _responses.Reader.ReadAsync()).Created);

        _member.LeaderlessSinceNs = _member.Context.Clock.NowNs;
        Pass(timeouts: 3);
        Assert.Equal(Errors.NoLeaderText, (await Assert.ThrowsAsync<RpcException>(() => watch)).Status.Detail);
    }

    [Theory]
    [InlineData(true, Errors.NoLeaderText)]
    [InlineData(false, "there is no connection available")]
    public async Task A_member_that_has_had_no_leader_since_its_start_ends_no_watch_for_good(bool hasKnownLeader, string text)
    {
        (_member.LeaderlessSinceNs, _member.HasKnownLeader) = (_member.Context.Clock.NowNs, hasKnownLeader);
        Pass(timeouts: 3);
        Assert.Equal(text, (await Assert.ThrowsAsync<RpcException>(() => _member.Watches.Watch(this, this, GoCall()))).Status.Detail);
    }

    [Fact]
    public async Task A_watch_sits_out_a_stall_and_learns_its_revision_before_it_moves()
    {
        Task watch = _member.Watches.Watch(this, this, GoCall());
        await _responses.Reader.ReadAsync();
        using var beside = new LeaderWatch(_member.Context, GoCall());
        _member.Apply(new Command { Put = new PutRequest { Key = B("other") } });
        _member.Availability = Availability.Behind;
        Pass(timeouts: 29);
        Assert.False(beside.End.IsCompleted);
        Pass(timeouts: 1);
        Assert.Equal(GoClient.TryElsewhere, (await Assert.ThrowsAsync<RpcException>(() => watch)).Status);
        Assert.True(_responses.Reader.TryRead(out WatchResponse? progress));
        Assert.Equal((2, 0), (progress.Header.Revision, progress.Events.Count));
    }

    [Theory]
    [InlineData(true, 2400L, null, true)]
    [InlineData(true, 2400L, 3600, true)]
    [InlineData(true, 3_600_000L, 3600, false)]
    [InlineData(true, 7_200_000L, null, false)]
    [InlineData(true, null, null, false)]
    [InlineData(false, 2400L, null, false)]
    public async Task A_slow_member_keeps_a_go_clients_call_that_it_can_answer_in_time(bool isGo, long? slowCallMs, int? deadlineSeconds, bool isServed)
    {
        // The request timeout is then two hours.
        using var member = new LaggingMember(static options => options with { ElectionTimeoutMs = 3_597_500 });
        (member.Availability, member.SlowCallMs) = (Availability.Slow, slowCallMs);
        var call = new LaggingMember.CallContext("/etcdserverpb.KV/Put", isGo ? GoCall().RequestHeaders : [new(MetadataNames.CanFailOver, "true")])
        {
            Until = deadlineSeconds is { } seconds ? DateTime.UtcNow.AddSeconds(seconds) : DateTime.MaxValue,
        };
        Exception? refusal = await Record.ExceptionAsync(
            () => new AvailabilityGate(member.Context).RunAsync(new PutRequest(), call, static (_, _) => Task.FromResult("served")));
        Assert.Equal(isServed ? null : typeof(RpcException), refusal?.GetType());
    }

    [Fact]
    public void A_slow_member_passes_the_probes_that_etcd_has()
    {
        _member.Ailments = Ailments.Disk | Ailments.Links;
        HealthCheck[] ofEtcd = [HealthCheck.Health, HealthCheck.LinearizableRead, HealthCheck.Grpc, HealthCheck.Status];
        Assert.Empty(ofEtcd.SelectMany(check => _member.Context.Health.Failures(check)));
        Assert.NotNull(_member.Context.Health.WhyFails(HealthCheck.Progress));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_member_with_a_full_disk_may_be_replaced_and_no_other(bool isOld)
    {
        _member.HasRoom = false;
        Assert.Equal(isOld, ReplaceStep.IsFit(leader: 1, _member.Context.Health.Failures(HealthCheck.Status), isOld));
    }

    public void Dispose() => _member.Dispose();

    Task<bool> IAsyncStreamReader<WatchRequest>.MoveNext(CancellationToken cancellationToken) => Task.FromResult(++_requests == 1);

    Task IAsyncStreamWriter<WatchResponse>.WriteAsync(WatchResponse message) => _responses.Writer.WriteAsync(message).AsTask();

    Task IAsyncStreamWriter<WatchResponse>.WriteAsync(WatchResponse message, CancellationToken cancellationToken) =>
        _responses.Writer.WriteAsync(message, cancellationToken).AsTask();

    private static GatewayCallContext GoCall() => new(new DefaultHttpContext(), "/etcdserverpb.Watch/Watch", CancellationToken.None)
    {
        RequestHeaders = { { "hasleader", "true" }, { "user-agent", "grpc-go/1.59.0" }, { "client-api-version", "3.5" } },
    };

    private void Pass(int timeouts) => _member.Context.Options.Advance(TimeSpan.FromMilliseconds((long)timeouts * _member.Context.Options.ElectionTimeoutMs));
}
