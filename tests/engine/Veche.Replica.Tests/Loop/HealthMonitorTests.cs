using Veche.Raft;
using Veche.Replica.Health;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Loop;

/// <summary>What a member concludes from the others' reports. The simulator's scenario "gray" tests whole clusters.</summary>
public sealed class HealthMonitorTests
{
    private static readonly ReplicaOptions Options = Defaults with { HasManualClock = false, Raft = Defaults.Raft with { StallBoundMs = 4000 } };
    private static readonly HealthReport Fast = new();

    private readonly ScriptedReplica _member = Following(Options);

    [Theory]
    [InlineData(600, 0, 0, Ailments.None)]
    [InlineData(1000, 0, 0, Ailments.Disk)]
    [InlineData(3000, 0, 1000, Ailments.None)]
    [InlineData(3000, 1000, 1000, Ailments.None)]
    public void A_disk_is_slow_when_a_quorum_of_the_others_stays_much_faster(int stallMs, int secondMs, int thirdMs, Ailments expected)
    {
        _member.Append(through: 1);
        Pass(stallMs, Fast with { DiskNs = secondMs * Ms }, Fast with { DiskNs = thirdMs * Ms });
        Assert.Equal(expected, _member.Core.Ailments);
        _member.Persist();
        Pass(2000, Fast, Fast);
        Assert.Equal((Ailments.None, Availability.Serving), (_member.Core.Ailments, _member.Replica.Availability));
    }

    [Theory]
    [InlineData(200, 1, Ailments.None)]
    [InlineData(600, 1, Ailments.Links)]
    [InlineData(600, 600, Ailments.None)]
    public void A_distant_member_is_slow_only_beyond_a_margin_and_beside_nearer_ones(int ownMs, int theirsMs, Ailments expected)
    {
        HealthReport others = Fast with { RoundTripNs = theirsMs * Ms };
        Pass(5000, others, others, roundTripMs: ownMs);
        Assert.Equal(expected, _member.Core.Ailments);
    }

    [Theory]
    [InlineData(0, Ailments.Links)]
    [InlineData(10, Ailments.None)]
    public void Delays_count_only_where_the_others_have_had_far_fewer(int theirs, Ailments expected)
    {
        HealthReport others = Fast with { RoundTripNs = 60 * Ms, Delays = theirs };
        Pass(1000, others, others, roundTripMs: 60);
        Pass(5000, others, others, roundTripMs: 260);
        Assert.Equal(expected, _member.Core.Ailments);
    }

    /// <summary>One past stall of 9 s kept a cluster without a leader for minutes.</summary>
    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 36_001)]
    public void An_election_waits_for_slow_disks_only_while_one_is_at_work(bool isIdle, int electionMs)
    {
        Pass(3000, null, Fast with { DiskNs = 9000 * Ms, IsDiskIdle = isIdle });
        Assert.Equal(electionMs * Ms, _member.Core.Comparison.ElectionNs);
    }

    [Fact]
    public void An_election_changes_nothing_and_a_cut_does()
    {
        Pass(1000, Fast, Fast);
        Assert.Equal([Availability.Serving], Pass(3500, null, Fast));
        Pass(1000, Fast, Fast);
        Assert.Equal([Availability.Serving, Availability.Searching, Availability.CutOff], Pass(3500, null, null));
        Assert.Equal([Availability.Serving], Pass(50, Fast, Fast));
    }

    [Fact]
    public void A_member_does_not_wait_for_an_election_when_the_others_have_a_leader()
    {
        Pass(1000, Fast, Fast);
        Assert.Equal([Availability.Serving, Availability.Searching], Pass(2000, null, Fast with { ReachesLeader = true }));
    }

    [Fact]
    public void A_member_that_starts_behind_sends_clients_away_until_it_has_caught_up()
    {
        HealthReport ahead = Fast with { AppliedIndex = 5 };
        Assert.Equal([Availability.Slow, Availability.Behind], Pass(4500, ahead, ahead));
        _member.Append(through: 5);
        _member.Persist();
        _member.CatchUp(5);
        Assert.Equal(Availability.Serving, _member.Replica.Availability);
    }

    [Fact]
    public void A_member_with_slow_syncs_knows_how_long_a_call_takes_and_one_that_catches_up_does_not()
    {
        for (int index = 1; index <= 5; index++)
        {
            _member.Append(through: index);
            Pass(800, Fast, Fast);
            _member.Persist();
        }

        Assert.Equal((Availability.Slow, 2400), (_member.Replica.Availability, _member.Replica.SlowCallMs));
        Pass(3500, null, null);
        Assert.Null(_member.Replica.SlowCallMs);
        Pass(1000, Fast with { AppliedIndex = 9 }, Fast with { AppliedIndex = 9 });
        Assert.Equal((Availability.Slow, null), (_member.Replica.Availability, _member.Replica.SlowCallMs));
    }

    [Fact]
    public void A_member_whose_links_flap_promises_no_time_for_a_call_between_the_cuts()
    {
        Pass(1000, Fast, Fast);
        for (int flap = 0; flap < 3; flap++)
        {
            Pass(1500, null, null);
            Pass(500, Fast, Fast, roundTripMs: 1500);
            Pass(1000, Fast, Fast);
        }

        Assert.Equal((Ailments.Links, Availability.Slow, null), (_member.Core.Ailments, _member.Replica.Availability, _member.Replica.SlowCallMs));
        Pass(3000, Fast, Fast);
        Assert.Equal(Availability.Serving, _member.Replica.Availability);
    }

    [Fact]
    public void A_member_whose_links_are_only_slow_knows_how_long_a_call_takes()
    {
        Pass(5000, Fast, Fast, roundTripMs: 600);
        Assert.Equal((Ailments.Links, Availability.Slow, 1800), (_member.Core.Ailments, _member.Replica.Availability, _member.Replica.SlowCallMs));
    }

    [Fact]
    public void A_slow_member_that_is_idle_does_not_report_itself_as_fast()
    {
        _member.Append(through: 1);
        Pass(6000, Fast, Fast);
        _member.Persist();
        Assert.Equal(6000 * Ms, Sent<HealthReport>(_member.TickAt(60_000 * Ms))[0].DiskNs);
    }

    [Fact]
    public void One_pause_of_its_own_is_no_reason_to_refuse_calls()
    {
        Pass(1000, Fast, Fast);
        _member.NowNs += 30_000 * Ms;
        _member.Hear();
        Assert.Equal(Availability.Serving, _member.Replica.Availability);
    }

    /// <summary>This member would look better connected than the others for good, and keep the leadership from a preferred one.</summary>
    [Fact]
    public void A_member_that_is_silent_after_its_greeting_is_not_reported_as_reached()
    {
        _member.Step(new ReplicaInput.Greeted(Third, 1000));
        Pass(5000, Fast, null);
        Assert.Equal((2, 2), ReportedVoters());
    }

    /// <summary>The leader counts such a link. While the others did not, it kept its role without a link to another follower, and leases expired.</summary>
    [Theory]
    [InlineData(110)]
    [InlineData(244)]
    [InlineData(490)]
    public void A_voter_whose_link_has_become_slow_is_reported_as_reached(int roundTripMs)
    {
        Pass(4000, Fast, Fast);
        Pass(20_000, Fast, Fast, thirdMs: roundTripMs);
        Assert.Equal((2, 3), ReportedVoters());
    }

    [Fact]
    public void A_voter_whose_link_is_delayed_and_has_stalled_is_not_reported_as_reached_for_a_minute()
    {
        Pass(4000, Fast, Fast);
        Pass(1000, Fast, Fast, thirdMs: 600);
        Pass(59_000, Fast, Fast, thirdMs: 200);
        Assert.Equal((2, 2), ReportedVoters());
        Pass(2000, Fast, Fast, thirdMs: 200);
        Assert.Equal((2, 3), ReportedVoters());
    }

    [Fact]
    public void One_stall_of_a_fast_link_is_soon_forgotten()
    {
        Pass(4000, Fast, Fast);
        Pass(1000, Fast, Fast, thirdMs: 600);
        Pass(1000, Fast, Fast);
        Assert.Equal((3, 3), ReportedVoters());
    }

    [Fact]
    public void Writes_do_not_wait_for_a_leaders_disk_that_the_followers_have_overtaken()
    {
        ScriptedReplica leader = Leading(Options);
        leader.Submit(Command(1));
        leader.AcceptedBy(Second);
        leader.AcceptedBy(Third);
        Assert.Empty(leader.Submit(Command(2)).Writes);
        Assert.Single(leader.TickAt(101 * Ms).Writes);
    }

    private (long Near, long Reached) ReportedVoters()
    {
        HealthReport report = Sent<HealthReport>(_member.Step(new ReplicaInput.Resend()))[0];
        return (report.NearVoters, report.ReachedVoters);
    }

    /// <summary>The second member leads. One without a report is silent. Returns the states that this member went through.</summary>
    private List<Availability> Pass(int milliseconds, HealthReport? second, HealthReport? third, int roundTripMs = 1, int? thirdMs = null)
    {
        List<Availability> seen = [];
        for (int passed = 0; passed < milliseconds; passed += 50)
        {
            _member.TickAt(_member.NowNs + (50 * Ms));
            if (second is not null)
            {
                _member.Hear();
                Report(Second, second, roundTripMs);
            }

            if (third is not null)
            {
                Report(Third, third, thirdMs ?? roundTripMs);
            }

            seen.Add(_member.Replica.Availability);
        }

        return [.. seen.Distinct()];

        void Report(MemberId from, HealthReport report, int ms) =>
            _member.Receive(PeerMessage.Of(from, Self, report with { SentNs = _member.NowNs, EchoNs = _member.NowNs - (ms * Ms) }));
    }
}
