using Veche.Proxy.Cutover;

namespace Veche.Proxy.Tests.Cutover;

/// <summary>A second cutover attempt reaches the fence before the calls of the first have gone on.</summary>
public sealed class RepeatedHoldTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(1);

    private readonly StoppedClock _clock = new();

    [Fact]
    public async Task A_call_that_wakes_after_the_next_hold_began_is_held_again()
    {
        using var fence = new Fence(_clock);
        _clock.TimerCreated = _ =>
        {
            _clock.TimerCreated = _ => fence.Open(Side.Veche);
            fence.Open(Side.Etcd);
            Assert.True(fence.HoldAsync(Limit, CancellationToken.None).IsCompleted);
        };

        Assert.Equal(Side.Veche, await fence.AdmitAsync(isAwaited: true, Limit, CancellationToken.None));
    }

    [Fact]
    public async Task A_second_hold_does_not_wait_for_a_call_whose_answer_is_withheld()
    {
        using var fence = new Fence(_clock);
        fence.Open(Side.Etcd);
        await fence.AdmitAsync(isAwaited: true, Limit, CancellationToken.None);
        _clock.TimerCreated = static fire => fire();
        await fence.HoldAsync(Limit, CancellationToken.None);

        _clock.TimerCreated = static _ => { };
        Assert.True(fence.HoldAsync(Limit, CancellationToken.None).IsCompleted);
        Assert.False(fence.MayDeliverAsync(CancellationToken.None).AsTask().IsCompleted);
    }

    [Fact]
    public async Task A_call_that_is_held_through_two_holds_goes_on_when_the_fence_opens()
    {
        using var fence = new Fence(_clock);
        _clock.TimerCreated = _ =>
        {
            Assert.True(fence.HoldAsync(Limit, CancellationToken.None).IsCompleted);
            fence.Open(Side.Veche);
        };
        Task<Side> call = fence.AdmitAsync(isAwaited: true, Limit, CancellationToken.None).AsTask();

        await UntilAsync(() => call.IsCompleted);
        Assert.Equal(Side.Veche, await call);
    }
}
