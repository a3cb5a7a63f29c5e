using Veche.Api;
using Veche.Server.Standby;
using Veche.Server.Tests.Auth;

namespace Veche.Server.Tests.Standby;

/// <summary>Compactions while several standbys fetch.</summary>
public sealed class HistoryHoldTests : IAsyncDisposable
{
    private readonly LaggingMember _member = new();
    private readonly HistoryHold _hold;

    public HistoryHoldTests()
    {
        _hold = new HistoryHold(_member.Context, static () => { });
        for (int i = 0; i < 9; i++)
        {
            _member.Do(new() { Put = new PutRequest { Key = B("a") } });
        }

        _member.Do(new() { Compact = new CompactionRequest { Revision = 10 } });
    }

    public async ValueTask DisposeAsync()
    {
        await _hold.DisposeAsync();
        _member.Dispose();
    }

    [Fact]
    public void History_is_kept_for_the_slowest_standby_until_it_falls_silent()
    {
        _hold.Fetches("slow", after: 3);
        Pass(seconds: 2);
        _hold.Fetches("fast", after: 10);
        Assert.Equal(3, _member.Store.KeepsHistoryAfter);
        Pass(seconds: 2);
        Assert.Equal(10, _member.Store.KeepsHistoryAfter);
    }

    [Fact]
    public void A_standby_that_fetches_and_never_advances_holds_history_for_a_minute()
    {
        for (int second = 0; second <= 60; second++)
        {
            _hold.Fetches("stuck", after: 3);
            Assert.Equal(3, _member.Store.KeepsHistoryAfter);
            Pass(seconds: 1);
        }

        Assert.Equal(long.MaxValue, _member.Store.KeepsHistoryAfter);
    }

    private void Pass(int seconds) => _member.Context.Options.Advance(TimeSpan.FromSeconds(seconds));
}
