using Microsoft.Extensions.Logging.Abstractions;
using Veche.Api.Replication;
using Veche.Proxy.Cutover;
using Veche.Server.Standby;
using static Veche.Proxy.Tests.Cutover.States;

namespace Veche.Proxy.Tests.Cutover;

/// <summary>What a gateway confirms to the standby, and when.</summary>
public sealed class StandbyPollerTests : IDisposable
{
    private readonly StoppedClock _clock = new();
    private readonly Links _links = new();
    private readonly List<(int Member, Side? OpenTo)> _preferred = [];
    private readonly Fence _fence;
    private readonly StandbyPoller _poller;

    public StandbyPollerTests()
    {
        _fence = new Fence(_clock);
        _poller = new StandbyPoller("g", _links, _fence, member => _preferred.Add((member, _fence.OpenTo)), new CutoverLog(NullLogger.Instance), _clock);
    }

    public void Dispose() => _fence.Dispose();

    [Fact]
    public async Task A_hold_is_confirmed_only_after_the_running_calls_have_finished()
    {
        await PollAsync(Following());
        await _fence.AdmitAsync(isAwaited: true, TimeSpan.Zero, CancellationToken.None);
        Task holding = PollAsync(TakingOver(4));
        Assert.False(holding.IsCompleted);

        _fence.Finish();
        await holding;
        Assert.Equal(4UL, await PollAsync(TakingOver(4)));
    }

    [Fact]
    public async Task A_hold_is_confirmed_only_after_etcd_has_told_its_id()
    {
        _links.IsEtcdSilent = true;
        await PollAsync(Following());
        await PollAsync(TakingOver(4));
        Assert.Null(_fence.OpenTo);

        _links.IsEtcdSilent = false;
        Assert.Equal(0UL, await PollAsync(TakingOver(4)));
        Assert.Equal(4UL, await PollAsync(TakingOver(4)));
    }

    [Fact]
    public async Task An_attempt_that_follows_another_between_two_polls_is_confirmed_too()
    {
        await PollAsync(TakingOver(4));
        await PollAsync(TakingOver(7));

        Assert.Equal(7UL, await PollAsync(TakingOver(7)));
    }

    [Fact]
    public async Task An_attempt_that_is_first_seen_aborting_holds_no_client()
    {
        await PollAsync(Following());
        await PollAsync(TakingOver(4, isAborting: true));

        Assert.Equal(Side.Etcd, _fence.OpenTo);
        Assert.Equal(0UL, await PollAsync(Following(6)));
    }

    [Fact]
    public async Task Each_abort_has_its_own_wait_for_the_alarm()
    {
        foreach (ulong attempt in (ulong[])[4, 7])
        {
            await PollAsync(TakingOver(attempt));
            await PollAsync(TakingOver(attempt, isAborting: true));
            Assert.Null(_fence.OpenTo);

            _clock.Elapsed += GatewayRules.DisarmWait;
            await PollAsync(TakingOver(attempt, isAborting: true));
            Assert.Equal(Side.Etcd, _fence.OpenTo);
        }
    }

    [Fact]
    public async Task The_member_that_has_applied_the_promotion_is_chosen_before_the_held_calls_go()
    {
        await PollAsync(TakingOver());
        await PollAsync(Promoted());

        Assert.Equal((Links.Member, null), Assert.Single(_preferred));
        Assert.Equal(Side.Veche, _fence.OpenTo);
    }

    /// <returns>The attempt that the poll confirmed, before the gateway saw this state.</returns>
    private async Task<ulong> PollAsync(StandbyState state)
    {
        _links.State = state;
        Assert.True(await _poller.StepAsync(CancellationToken.None));
        return _links.Confirmed;
    }

    private sealed class Links : IGatewayLinks
    {
        public const int Member = 2;

        public StandbyState State { get; set; } = new();

        public bool IsEtcdSilent { get; set; }

        public ulong Confirmed { get; private set; }

        public Task<ulong> EtcdIdAsync(CancellationToken cancellationToken) => IsEtcdSilent ? throw new SourceException("it is down") : Task.FromResult(EtcdId);

        public Task<(StandbyState State, int Member)> PollAsync(GatewayPoll poll, CancellationToken cancellationToken)
        {
            Confirmed = poll.Gateway.HeldAttempt;
            return Task.FromResult((State, Member));
        }
    }
}
