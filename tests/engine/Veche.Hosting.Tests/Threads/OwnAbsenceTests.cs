using Veche.Hosting.Threads;

namespace Veche.Hosting.Tests.Threads;

/// <summary>A member that was away itself does not blame the others.</summary>
public sealed class OwnAbsenceTests
{
    private const long TimeoutNs = 1_000_000_000;

    [Fact]
    public void A_follower_reads_what_has_come_before_it_campaigns()
    {
        var absence = new OwnAbsence(TimeoutNs);
        Assert.True(absence.Explains(dueNs: 100, nowNs: 100, leads: false, static () => true));
        Assert.False(absence.Explains(dueNs: 100, nowNs: 100, leads: false, static () => false));
    }

    [Fact]
    public void It_does_not_read_for_ever()
    {
        var absence = new OwnAbsence(TimeoutNs);
        Assert.True(absence.Explains(0, 100, leads: false, static () => true));
        Assert.True(absence.Explains(0, 99 + (TimeoutNs / 2), leads: false, static () => true));
        Assert.False(absence.Explains(0, 100 + (TimeoutNs / 2), leads: false, static () => true));

        // The next time it may again.
        Assert.True(absence.Explains(0, 101 + (TimeoutNs / 2), leads: false, static () => true));
    }

    [Fact]
    public void A_leader_sends_its_heartbeats_in_time_and_reads_only_when_it_was_away_for_long()
    {
        var absence = new OwnAbsence(TimeoutNs);
        Assert.False(absence.Explains(0, (TimeoutNs / 2) - 1, leads: true, static () => true));
        Assert.True(absence.Explains(0, TimeoutNs / 2, leads: true, static () => true));
    }
}
