using Veche.Proxy.Cutover;

namespace Veche.Proxy.Tests.Cutover;

public sealed class FenceTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(1);

    private readonly ManualTime _time = new();
    private readonly Fence _fence;

    public FenceTests() => _fence = new Fence(_time);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _fence.Dispose();

    [Fact]
    public async Task ANewGatewayHoldsCallsUntilItIsOpened()
    {
        Task<Side> call = Admit();
        Assert.False(call.IsCompleted);
        _fence.Open(Side.Etcd);
        Assert.Equal(Side.Etcd, await call);
    }

    [Fact]
    public async Task AHoldWaitsForRunningCallsAndTheirAnswersPass()
    {
        _fence.Open(Side.Etcd);
        await Admit();
        Task<int> hold = _fence.HoldAsync(Limit, Token);
        Task<Side> next = Admit();

        Assert.True(await _fence.MayDeliverAsync(Token));
        Assert.False(hold.IsCompleted || next.IsCompleted);
        _fence.Finish();
        Assert.Equal(0, await hold);
        _fence.Open(Side.Veche);
        Assert.Equal(Side.Veche, await next);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task AnAnswerThatComesAfterTheHoldReachesItsClientOnlyAfterAnAbort(bool isAborted)
    {
        _fence.Open(Side.Etcd);
        await Admit();
        Task<int> hold = _fence.HoldAsync(Limit, Token);
        _time.Ring();
        Assert.Equal(1, await hold);

        Task<bool> answer = _fence.MayDeliverAsync(Token).AsTask();
        Assert.False(answer.IsCompleted);
        _fence.Open(isAborted ? Side.Etcd : Side.Veche);
        Assert.Equal(isAborted, await answer);
    }

    [Fact]
    public async Task AHoldDoesNotWaitForStreams()
    {
        _fence.Open(Side.Etcd);
        await _fence.AdmitAsync(isAwaited: false, Limit, Token);
        Assert.Equal(0, await _fence.HoldAsync(Limit, Token));
    }

    [Fact]
    public async Task TheSwitchIsFinal()
    {
        _fence.Open(Side.Veche);
        _fence.Open(Side.Etcd);
        await _fence.HoldAsync(Limit, Token);

        Assert.Equal(Side.Veche, await Admit());
        Assert.False(await _fence.MayDeliverAsync(Token));
        Assert.True(_fence.Switched.IsCancellationRequested);
    }

    [Fact]
    public async Task ACallIsNotHeldWithoutEnd()
    {
        Task<Side> call = Admit();
        _time.Ring();
        await Assert.ThrowsAsync<TimeoutException>(() => call);
    }

    private Task<Side> Admit() => _fence.AdmitAsync(isAwaited: true, Limit, Token).AsTask();
}
