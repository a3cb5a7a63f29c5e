using Veche.Cli.Past;
using Veche.Server.Accounts;

namespace Veche.Cli.Tests.Past;

/// <summary>An undo to a time must not go back to where a clock was once wrong.</summary>
public sealed class WrongClockTests
{
    private const long MinuteMs = 60_000;

    [Theory]
    [InlineData(2, false)]
    [InlineData(5, true)]
    [InlineData(61, false)]
    public void A_time_is_ambiguous_only_if_a_clock_has_shown_a_later_one_before(int minute, bool isAmbiguous)
    {
        var clock = new RevisionClock();
        long revision = 0;
        foreach (long shown in new[] { 1, 2, 60, 4, 5, 6 })
        {
            clock.Note(++revision, shown * MinuteMs, isTimely: true);
        }

        Assert.Equal(isAmbiguous, new RevisionTimes(clock.Read()).IsAmbiguous(minute * MinuteMs));
    }
}
