using Veche.Server.Dashboard;

namespace Veche.Server.Tests.Dashboard;

public sealed class CallTimesTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    [InlineData(7)]
    [InlineData(8)]
    [InlineData(100)]
    [InlineData(1_234)]
    [InlineData(999_999)]
    [InlineData(60_000_000)]
    public void A_time_is_known_to_an_eighth(int microseconds)
    {
        var times = new CallTimes();
        int[] before = times.Read();
        times.Observe(TimeSpan.FromMicroseconds(microseconds));
        CallLoad load = CallTimes.Between(before, times.Read());
        Assert.Equal(1, load.Calls);
        Assert.InRange(load.MostUs, microseconds, Math.Max(microseconds + 1, microseconds * 9 / 8));
    }

    [Fact]
    public void Half_and_99_of_100_are_those_since_the_reading_before()
    {
        var times = new CallTimes();
        times.Observe(TimeSpan.FromSeconds(50));
        int[] before = times.Read();
        for (int i = 1; i <= 1000; i++)
        {
            times.Observe(TimeSpan.FromMilliseconds(i));
        }

        CallLoad load = CallTimes.Between(before, times.Read());
        Assert.Equal(1000, load.Calls);
        Assert.InRange(load.HalfUs, 480_000, 520_000);
        Assert.InRange(load.MostUs, 970_000, 1_050_000);
        Assert.Equal(default, CallTimes.Between(times.Read(), times.Read()));
    }

    [Fact]
    public void What_cannot_be_is_counted_at_the_ends()
    {
        var times = new CallTimes();
        times.Observe(TimeSpan.FromTicks(-1));
        times.Observe(TimeSpan.MaxValue);
        Assert.Equal(2, CallTimes.Between(new int[times.Read().Length], times.Read()).Calls);
    }
}
