using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Hosting;
using Veche.Raft;
using Veche.Server.Leases;
using Veche.Server.Tests.Auth;

namespace Veche.Server.Tests.Leases;

/// <summary>A follower whose leader takes calls and never answers them.</summary>
public sealed class FrozenLeaderTests : IDisposable
{
    private const long Lease = 7;
    private const long Answer = 42;
    private static readonly MemberId Frozen = new(2);

    // The long election timeout puts the deadline of a keep-alive out of a busy machine's reach.
    private readonly LaggingMember _member = new(static options => options with { ElectionTimeoutMs = 50_000 }) { Following = new(Frozen, 1) };
    private readonly TaskCompletionSource _forwarded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<ReadOnlyMemory<byte>> _thawed = new();
    private readonly List<MemberId> _asked = [];

    public FrozenLeaderTests()
    {
        _member.Apply(new Command { LeaseGrant = new LeaseGrantRequest { ID = Lease, TTL = LaggingMember.TtlSeconds } });
        _member.Others = async (to, cancellationToken) =>
        {
            _asked.Add(to);
            return _forwarded.TrySetResult() ? await _thawed.Task.WaitAsync(cancellationToken) : BitConverter.GetBytes(Answer);
        };
    }

    public void Dispose() => _member.Dispose();

    [Theory]
    [InlineData(3, false)]
    [InlineData(3, true)]
    [InlineData(2, false)]
    public async Task A_forwarded_call_goes_to_the_leader_of_the_next_term(ulong leader, bool asksTimeToLive)
    {
        Task<long> call = asksTimeToLive ? TimeToLiveAsync() : _member.KeepAliveAsync(Lease);
        await _forwarded.Task;
        _member.Following = new(new MemberId(leader), 2);
        Assert.Equal(Answer, await call);
        Assert.Equal([Frozen, new MemberId(leader)], _asked);
    }

    [Fact]
    public async Task The_follower_answers_itself_once_it_leads()
    {
        Task<long> call = _member.KeepAliveAsync(Lease);
        await _forwarded.Task;
        _member.Following = null;
        Assert.Equal(LaggingMember.TtlSeconds, await call);
    }

    [Fact]
    public async Task A_slow_leader_may_still_answer_while_no_other_is_known()
    {
        _member.Others = async (_, cancellationToken) =>
        {
            _member.Following = new(MemberId.None, 1);
            return await _thawed.Task.WaitAsync(cancellationToken);
        };
        Task<long> call = _member.KeepAliveAsync(Lease);
        await UntilAsync(() => _member.Status.Leader.IsNone);
        _thawed.SetResult(BitConverter.GetBytes(Answer));
        Assert.Equal(Answer, await call);
    }

    [Theory]
    [InlineData(0, "etcdserver: no leader")]
    [InlineData(2, "etcdserver: request timed out")]
    [InlineData(3, "etcdserver: request timed out")]
    public async Task The_error_at_the_deadline_says_no_leader_only_when_none_is_known(ulong leader, string text)
    {
        Assert.Equal(
            (StatusCode.Unavailable, text), await LaggingMember.RefusedAsync(() => LeaderRetry.RunAsync(_member, MemberClock.System, 0, TimeOut, default).AsTask()));

        ValueTask<long?> TimeOut(MemberId asked, CancellationToken cancellationToken)
        {
            _member.Following = new(new MemberId(leader), 1);
            throw new RefusedException(RefusalReason.TimedOut, $"member {asked} did not answer in time");
        }
    }

    [Fact]
    public async Task A_client_that_gives_up_ends_the_forwarded_call()
    {
        using var gone = new CancellationTokenSource();
        await using var keeper = new LeaseKeeper(_member.Context);
        Task call = keeper.RenewAsync(Lease, gone.Token).AsTask();
        await _forwarded.Task;
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
    }

    private async Task<long> TimeToLiveAsync() => (await _member.CallAsync<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>(
        "/etcdserverpb.Lease/LeaseTimeToLive", new LeaseTimeToLiveRequest { ID = Lease }, _member.Leases.LeaseTimeToLive)).TTL;
}
