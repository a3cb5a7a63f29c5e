using Veche.Server.Upkeep;

namespace Veche.Server.Tests.Upkeep;

public sealed class RewritePaceTests
{
    private readonly RewritePace _pace = new();

    [Fact]
    public void A_pause_is_as_long_as_the_rewrite_before_it_without_the_last_pause()
    {
        Assert.Equal(0, PauseMs(nowMs: 5000, revision: 10));
        Assert.Equal(300, PauseMs(nowMs: 5300, revision: 11));
        Assert.Equal(100, PauseMs(nowMs: 5700, revision: 12));
    }

    [Fact]
    public void A_store_that_is_not_written_has_no_pauses()
    {
        PauseMs(nowMs: 0, revision: 10);
        Assert.Equal(0, PauseMs(nowMs: 300, revision: 10));
    }

    [Fact]
    public void A_slow_rewrite_is_followed_by_two_seconds_at_most()
    {
        PauseMs(nowMs: 0, revision: 10);
        Assert.Equal(2000, PauseMs(nowMs: 60_000, revision: 11));
    }

    /// <summary>A wait of -1 ms would never end.</summary>
    [Fact]
    public void A_pause_that_ended_early_does_not_make_the_next_negative()
    {
        PauseMs(nowMs: 0, revision: 10);
        PauseMs(nowMs: 300, revision: 11);
        Assert.Equal(0, PauseMs(nowMs: 599, revision: 12));
    }

    private double PauseMs(int nowMs, long revision) => _pace.PauseBeforeNext(TimeSpan.FromMilliseconds(nowMs), revision).TotalMilliseconds;
}
