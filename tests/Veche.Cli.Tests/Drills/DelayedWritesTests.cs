using Veche.Drills;

namespace Veche.Cli.Tests.Drills;

public sealed class DelayedWritesTests
{
    private const long SecondNs = 1_000_000_000;

    [Theory]
    [InlineData(3, 0, 5)]
    [InlineData(15, 0, 20)]
    [InlineData(15, 19, 1)]
    [InlineData(15, 21, 0)]
    [InlineData(3600, 0, 150)]
    public void The_wait_outlasts_the_next_retransmission(int cutSeconds, int secondsSince, int remainingSeconds)
    {
        var delayed = new DelayedWrites();
        delayed.NoteCut(100 * SecondNs, (100 + cutSeconds) * SecondNs);
        Assert.Equal(TimeSpan.FromSeconds(remainingSeconds), delayed.RemainingAt((100 + cutSeconds + secondsSince) * SecondNs));
    }

    [Fact]
    public void A_short_cut_does_not_end_the_wait_for_a_long_one()
    {
        var delayed = new DelayedWrites();
        delayed.NoteCut(0, 39 * SecondNs);
        delayed.NoteCut(40 * SecondNs, 41 * SecondNs);
        Assert.Equal(TimeSpan.FromSeconds(48), delayed.RemainingAt(41 * SecondNs));
    }
}
