using Veche.Api.Replication;
using Veche.Cli.Standby;
using Veche.Server.Standby;

namespace Veche.Cli.Tests.Standby;

/// <summary>Verdicts on states that are hard to bring about in a real cluster.</summary>
public sealed class StandbyReportTests
{
    private static readonly PromoteReply WritableSource = new() { IsSourceWritable = true };

    [Fact]
    public void Only_a_standby_with_a_copy_and_a_recent_contact_follows()
    {
        Assert.Null(Following().WhyNotFollowing());
        Assert.Contains("for 16.0 s", Following(static status => status.Lag.ContactMs = 16_000).WhyNotFollowing(), StringComparison.Ordinal);
        Assert.Contains("since this member started", Following(static status => status.Lag = null).WhyNotFollowing(), StringComparison.Ordinal);
        Assert.Contains("not complete", Following(static status => status.State.NeedsCopy = true).WhyNotFollowing(), StringComparison.Ordinal);
        Assert.Contains("compacted", Following(static status => status.Problem = "compacted").WhyNotFollowing(), StringComparison.Ordinal);
        Assert.Equal("fenced", Following(static status => status.State.Role = ClusterRole.Fenced).RoleName());
    }

    [Fact]
    public void Follow_waits_for_a_small_lag_at_a_contact_with_the_new_source()
    {
        TimeSpan waited = TimeSpan.FromSeconds(1);
        Assert.True(FollowCommand.HasCaughtUp(Following(), waited));
        Assert.False(FollowCommand.HasCaughtUp(Following(static status => status.Lag.AgeMs = 5000), waited));
        Assert.False(FollowCommand.HasCaughtUp(Following(static status => status.Lag.ContactMs = 2000), waited));
    }

    [Fact]
    public void After_a_lost_reply_the_writable_side_is_named_only_when_it_is_known()
    {
        StandbyStatus aborted = Following(static status => (status.State.Generation, status.State.AbortReason) = (3, "too slow"));
        Assert.Equal(("promoted", "this", 0), Lost(Following(static status => status.State.Role = ClusterRole.Primary), null));
        Assert.Equal(("aborted", "source", 1), Lost(aborted, WritableSource));
        Assert.Equal(("aborted", "unknown", 1), Lost(aborted, new PromoteReply { SourceProblem = "no answer" }));
        Assert.Equal(("unknown", "unknown", 3), Lost(null, null));
        Assert.Equal(("unknown", "unknown", 3), Lost(Following(static status => status.State.Takeover = new Takeover()), null));

        // The request may still arrive.
        Assert.Equal(("unknown", "unknown", 3), Lost(Following(), WritableSource));
    }

    [Fact]
    public void An_earlier_abort_is_not_the_outcome_of_this_attempt()
    {
        StandbyStatus unchanged = Following(static status => status.State.AbortReason = "last week");
        Assert.Equal("unknown", PromotionReport.AfterFailure("interrupted", isRefusal: false, unchanged, unchanged, WritableSource).Outcome);
    }

    [Fact]
    public void A_cluster_that_has_not_copied_its_source_does_not_claim_to_keep_the_sources_writes()
    {
        string loss = PromotionReport.Loss(new PromoteReply { Status = Following(static status => status.State.NeedsCopy = true) });
        Assert.Contains("loses every write that only the source has", loss, StringComparison.Ordinal);
        Assert.DoesNotContain("keeps the source's writes", loss, StringComparison.Ordinal);
    }

    [Fact]
    public void A_loss_that_is_not_known_is_not_called_zero()
    {
        string loss = PromotionReport.Loss(new PromoteReply { Status = Following(static status => status.Lag = null), SourceProblem = "no answer" });
        Assert.Contains("how much is lost is unknown", loss, StringComparison.Ordinal);
    }

    private static (string Outcome, string Writable, int Code) Lost(StandbyStatus? after, PromoteReply? source)
    {
        PromotionShape report = PromotionReport.AfterFailure("interrupted", isRefusal: false, Following(), after, source);
        Assert.Equal(report.Outcome != "promoted", report.Message.Contains("can be run again", StringComparison.Ordinal));
        return (report.Outcome, report.Writable, PromotionReport.ExitCodeOf(report));
    }

    private static StandbyStatus Following(Action<StandbyStatus>? change = null)
    {
        var status = new StandbyStatus
        {
            State = new StandbyState { Role = ClusterRole.Standby, Generation = 1, Source = new RemoteCluster() },
            Lag = new Lag { Revisions = 5, AgeMs = 100, ContactMs = 50 },
        };
        change?.Invoke(status);
        return status;
    }
}
