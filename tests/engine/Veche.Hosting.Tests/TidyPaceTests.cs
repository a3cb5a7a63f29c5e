namespace Veche.Hosting.Tests;

public sealed class TidyPaceTests
{
    private const long SliceNs = 500_000;

    private readonly TidyPace _pace = new();

    /// <summary>With one slice for each tick of a timer, history could grow faster than it was reclaimed.</summary>
    [Theory]
    [InlineData(100_000, 20)]
    [InlineData(5_000_000, 1000)]
    public void Commands_that_never_pause_leave_tidying_half_of_the_time(long batchNs, int slices) =>
        Assert.InRange(Enumerable.Range(0, 100).Sum(_ => SlicesBehind(batchNs)), slices, slices + 1);

    [Fact]
    public void A_lone_command_is_followed_by_one_slice_and_a_rest()
    {
        Assert.Equal(1, SlicesBehind(10_000));
        Assert.Equal(TimeSpan.FromMilliseconds(2), _pace.Rest);
        Assert.Equal(0, SlicesBehind(10_000));
    }

    [Fact]
    public void A_slow_command_does_not_make_the_next_wait_as_long() => Assert.Equal(20, SlicesBehind(3_000_000_000));

    [Fact]
    public void Without_commands_there_is_no_rest()
    {
        SlicesBehind(10_000);
        _pace.Tidied(SliceNs);
        Assert.Equal(TimeSpan.Zero, _pace.Rest);
    }

    private int SlicesBehind(long batchNs)
    {
        _pace.Applied(batchNs);
        int slices = 0;
        for (; _pace.IsOwed; slices++)
        {
            _pace.Tidied(SliceNs);
        }

        return slices;
    }
}
