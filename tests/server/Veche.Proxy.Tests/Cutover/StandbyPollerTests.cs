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

    [Theory]
    [InlineData(7UL, false, 5, false)]
    [InlineData(7UL, false, 6, true)]
    [InlineData(7UL, true, 6, false)]
    [InlineData(0UL, false, 6, false)]
    public async Task Without_the_standby_only_a_veto_releases_the_clients(ulong fenceId, bool hasAlarm, int seconds, bool isReleased)
    {
        await PollAsync(new StandbyState(TakingOver()) { FenceId = fenceId });
        (_links.IsStandbySilent, _links.HasAlarm, _clock.Elapsed) = (true, hasAlarm, TimeSpan.FromSeconds(seconds));
        await _poller.StepAsync(CancellationToken.None);
        Assert.Equal(isReleased, _fence.OpenTo == Side.Etcd);
    }

    [Fact]
    public async Task A_veto_stays_until_its_attempt_is_over()
    {
        var attempt = new StandbyState(TakingOver()) { FenceId = 7 };
        await PollAsync(attempt);
        _clock.Elapsed += TimeSpan.FromSeconds(6);
        await PollAsync(attempt);
        Assert.Equal((0UL, Side.Etcd, 7UL), (await PollAsync(attempt), _fence.OpenTo, Assert.Single(_links.Vetoes)));

        await PollAsync(TakingOver(9));
        Assert.Empty(_links.Vetoes);
        Assert.Null(_fence.OpenTo);
    }

    [Fact]
    public async Task A_gateway_disarms_the_alarm_of_an_aborted_attempt_and_of_no_other()
    {
        _links.HasAlarm = true;
        await PollAsync(new StandbyState(TakingOver()) { FenceId = 7 });
        Assert.True(_links.HasAlarm);
        await PollAsync(new StandbyState(TakingOver(isAborting: true)) { FenceId = 7 });
        Assert.Equal((false, Side.Etcd), (_links.HasAlarm, _fence.OpenTo));
    }

    [Fact]
    public async Task After_a_restore_of_Veche_no_client_returns_to_the_fenced_etcd()
    {
        _links.HasAlarm = true;
        await PollAsync(new StandbyState());
        Assert.Equal((null, CutoverLog.NoSide), (_fence.OpenTo, _poller.Problem));

        _links.HasAlarm = false;
        await PollAsync(new StandbyState());
        Assert.Equal(Side.Etcd, _fence.OpenTo);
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

        public bool IsStandbySilent { get; set; }

        public bool HasAlarm { get; set; }

        public HashSet<ulong> Vetoes { get; } = [];

        public Task<(ulong Id, bool IsFenced)> AskEtcdAsync(CancellationToken cancellationToken) =>
            IsEtcdSilent ? throw new SourceException("it is down") : Task.FromResult((EtcdId, HasAlarm));

        public Task VetoAsync(ulong fenceId, CancellationToken cancellationToken) =>
            HasAlarm ? throw new SourceException("database space exceeded") : Task.FromResult(Vetoes.Add(fenceId));

        public Task RemoveVetoAsync(ulong fenceId, CancellationToken cancellationToken) => Task.FromResult(Vetoes.Remove(fenceId));

        public Task CloseEtcdAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task DisarmAsync(ulong fenceId, CancellationToken cancellationToken) => Task.FromResult(HasAlarm = false);

        public Task<(StandbyState State, int Member)> PollAsync(GatewayPoll poll, CancellationToken cancellationToken)
        {
            Confirmed = poll.Gateway.HeldAttempt;
            return IsStandbySilent ? throw new SourceException("it is down") : Task.FromResult((State, Member));
        }
    }
}
