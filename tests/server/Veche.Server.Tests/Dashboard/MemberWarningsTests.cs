using Veche.Server.Dashboard;

namespace Veche.Server.Tests.Dashboard;

/// <summary>The states of the runbooks in which a member still serves.</summary>
public sealed class MemberWarningsTests
{
    private static readonly Dictionary<string, (Measurements Measured, int? EndsAfterMinutes)> Cases = new()
    {
        ["almost full: 500 MiB"] = (new() { FreeDiskBytes = 500 << 20 }, null),
        ["81% of the quota"] = (new() { QuotaShare = 0.81 }, null),
        ["90% of the allowed files"] = (new() { OpenFilesShare = 0.9 }, null),
        ["force-new-cluster"] = (new() { IsForceNewClusterSet = true }, null),
        ["new timeline"] = (new() { LaterTimelineAge = TimeSpan.FromMinutes(59) }, null),
        ["refused 7 writes"] = (new() { ShedWrites = 7 }, 5),
        ["disk is slow"] = (new() { LogSyncs = 100, SlowLogSyncs = 2 }, 5),
        ["rolled back"] = (new() { LostWrites = 1 }, 60),
        ["damaged data"] = (new() { Repairs = 1 }, 60),
    };

    public static TheoryData<string> Texts => [.. Cases.Keys];

    [Theory]
    [MemberData(nameof(Texts))]
    public void A_state_is_warned_of_while_it_lasts_and_an_event_for_its_period(string text)
    {
        (Measurements measured, int? endsAfterMinutes) = Cases[text];
        var clock = new Clock();
        var warnings = new MemberWarnings(clock);
        for (clock.Minutes = 1; clock.Minutes < 70; clock.Minutes++)
        {
            warnings.Record(measured);
            string[] found = [.. warnings.Of(measured)];
            Assert.Equal(clock.Minutes > endsAfterMinutes ? 0 : 1, found.Length);
            Assert.All(found, warning => Assert.Contains(text, warning, StringComparison.Ordinal));
        }
    }

    [Fact]
    public void Nothing_is_warned_of_below_the_thresholds() => Assert.Empty(new MemberWarnings(new Clock()).Of(new Measurements
    {
        FreeDiskBytes = 1 << 30,
        QuotaShare = 0.8,
        OpenFilesShare = 0.8,
        LogSyncs = 100,
        SlowLogSyncs = 1,
        LaterTimelineAge = TimeSpan.FromHours(1),
    }));

    private sealed class Clock : TimeProvider
    {
        public int Minutes { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Minutes * 60L;
    }
}
