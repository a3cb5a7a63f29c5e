using Veche.Hosting.Threads;

namespace Veche.Hosting.Tests.Threads;

/// <summary>Urgent threads go first only where others keep the process from the processor.</summary>
public sealed class CrowdTests
{
    private const long Second = 1_000_000_000;
    private const long Late = 60_000_000;

    [Fact]
    public void A_process_that_begins_is_taken_for_crowded_and_one_that_wakes_in_time_is_not()
    {
        var crowd = new Crowd(startedNs: 0);
        Assert.True(crowd.Judge(wantedNs: Second, nowNs: Second));
        Assert.False(crowd.Judge(wantedNs: 3 * Second, nowNs: (3 * Second) + (Late / 2)));
    }

    [Fact]
    public void Who_wakes_late_is_crowded_for_a_while_and_longer_when_it_is_so_again_soon()
    {
        var crowd = new Crowd(startedNs: 0);
        Assert.True(crowd.Judge(100 * Second, (100 * Second) + Late));
        Assert.True(crowd.Judge(109 * Second, 109 * Second));
        Assert.False(crowd.Judge(111 * Second, 111 * Second));

        Assert.True(crowd.Judge(112 * Second, (112 * Second) + Late));
        Assert.True(crowd.Judge(131 * Second, 131 * Second));
        Assert.False(crowd.Judge(133 * Second, 133 * Second));
    }

    [Fact]
    public void Being_late_in_a_crowd_says_nothing_new()
    {
        var crowd = new Crowd(startedNs: 0);
        Assert.True(crowd.Judge(100 * Second, (100 * Second) + Late));
        Assert.True(crowd.Judge(105 * Second, (105 * Second) + Late));
        Assert.False(crowd.Judge(111 * Second, 111 * Second));
    }
}
