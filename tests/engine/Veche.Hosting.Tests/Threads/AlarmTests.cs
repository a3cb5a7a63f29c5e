using Veche.Hosting.Threads;

namespace Veche.Hosting.Tests.Threads;

/// <summary>What rings at a time.</summary>
public sealed class AlarmTests
{
    private const long HourNs = 3_600_000_000_000;

    [Fact]
    public async Task It_rings_at_the_time_that_was_set_last_and_once()
    {
        var rung = System.Threading.Channels.Channel.CreateUnbounded<(long Due, long Now)>();
        using var alarm = new Alarm("test", MemberClock.System, due => rung.Writer.TryWrite((due, MonotonicClock.Read())));
        long first = MonotonicClock.Read() + 1_000_000;
        alarm.Set(MonotonicClock.Read() + HourNs);
        alarm.Set(first);
        (long due, long now) = await rung.Reader.ReadAsync(TestContext.Current.CancellationToken);
        Assert.Equal(first, due);
        Assert.True(now >= first, "it rang before its time");

        // Were the first one to ring again, it would be read here.
        long second = MonotonicClock.Read();
        alarm.Set(second);
        Assert.Equal(second, (await rung.Reader.ReadAsync(TestContext.Current.CancellationToken)).Due);
    }

    [Fact]
    public async Task What_rings_may_set_it_again()
    {
        var rung = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        int left = 100;
        Alarm? alarm = null;
        alarm = new Alarm("test", MemberClock.System, _ =>
        {
            if (--left == 0)
            {
                rung.SetResult();
            }
            else
            {
                alarm!.Set(0);
            }
        });
        alarm.Set(0);
        await rung.Task.WaitAsync(TestContext.Current.CancellationToken);
        alarm.Dispose();
    }
}
