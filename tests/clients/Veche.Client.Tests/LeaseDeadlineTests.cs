using Grpc.Core;
using Microsoft.Extensions.Time.Testing;

namespace Veche.Client.Tests;

/// <summary>A lease whose keep-alives fail is lost by a timer, before the cluster can expire it.</summary>
public sealed class LeaseDeadlineTests : IAsyncLifetime
{
    private readonly FakeTimeProvider _time = new();
    private FakeMember _member = null!;

    private VecheClientOptions Options => Clusters.ClientOptions(_member.Address) with { TimeProvider = _time, RetryBudget = 0 };

    public async ValueTask InitializeAsync()
    {
        _member = await FakeMember.StartAsync();
        _member.Leases.Answering = static call =>
        {
            if (call == "keep-alive")
            {
                throw new RpcException(new Status(StatusCode.Unavailable, "etcdserver: no leader"));
            }
        };
    }

    public ValueTask DisposeAsync() => _member.DisposeAsync();

    [Theory]
    [InlineData(null, 2700, false)]
    [InlineData(null, 2700, true)]
    [InlineData(1000, 2000, false)]
    [InlineData(60_000, 1500, false)]
    public async Task Lost_is_cancelled_a_margin_before_the_lease_expires(int? marginMs, int lostAtMs, bool clientIsDisposed)
    {
        using var client = new VecheClient(Options with { LeaseSafetyMargin = marginMs is { } ms ? TimeSpan.FromMilliseconds(ms) : null });
        VecheLease lease = await client.GrantLeaseAsync(TimeSpan.FromSeconds(FakeLeases.TimeToLiveSeconds));
        if (clientIsDisposed)
        {
            client.Dispose();
        }

        _time.Advance(TimeSpan.FromMilliseconds(lostAtMs - 1));
        Assert.False(lease.Lost.IsCancellationRequested);
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.True(lease.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task A_callback_may_throw_and_may_dispose_the_lease()
    {
        using var client = new VecheClient(Options);
        VecheLease lease = await client.GrantLeaseAsync(TimeSpan.FromSeconds(FakeLeases.TimeToLiveSeconds));
        var disposed = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        lease.Lost.Register(() => disposed.SetResult(lease.DisposeAsync().AsTask().Wait(Never)));
        lease.Lost.Register(static () => throw new InvalidOperationException("a bug of the application"));

        _time.Advance(TimeSpan.FromSeconds(FakeLeases.TimeToLiveSeconds));
        Assert.True(await disposed.Task);
        await lease.DisposeAsync();
    }
}
