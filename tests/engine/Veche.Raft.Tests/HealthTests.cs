using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>A leader that cannot get on gives leadership to one that can.</summary>
public sealed class HealthTests
{
    private const int ElectionTimeoutMs = 100;
    private const int BoundMs = 400;

    [Fact]
    public void A_leader_whose_disk_stands_still_hands_over()
    {
        CoreHarness node = Leading();
        node.Propose("x");
        Assert.Equal(Ailments.None, AfterHeartbeats(node, BoundMs));
        Assert.True(node.Core.TransferTarget.IsNone);
        Assert.Equal(Ailments.Disk, AfterHeartbeats(node, 20));
        Assert.Equal(M(2), node.Core.TransferTarget);
        node.Accept(M(2), node.Core.LastPosition.Index);
        Assert.Equal(M(2), Assert.Single(node.Sent<TimeoutNow>()).To);
    }

    [Fact]
    public void A_leader_whose_only_tick_is_the_quorum_check_hands_over()
    {
        CoreHarness node = Leading();
        node.Step(new RaftInput.ApplyStalled(true));
        node.Wait(ElectionTimeoutMs);
        Assert.Equal(M(2), node.Core.TransferTarget);
    }

    [Fact]
    public void A_leader_whose_state_machine_stands_still_hands_over()
    {
        CoreHarness node = Leading();
        node.Step(new RaftInput.ApplyStalled(true));
        AfterHeartbeats(node, 10);
        Assert.Equal((Ailments.Apply, M(2)), (node.Core.Ailments, node.Core.TransferTarget));
    }

    [Fact]
    public void A_leader_that_does_not_get_to_run_hands_over()
    {
        CoreHarness node = Leading();
        for (int i = 0; i < 3; i++)
        {
            Assert.Equal(Ailments.None, node.Core.Ailments);
            node.Wait(10 + (ElectionTimeoutMs / 2));
            Answer(node);
        }

        AfterHeartbeats(node, 10);
        Assert.Equal((Ailments.Loop, M(2)), (node.Core.Ailments, node.Core.TransferTarget));
    }

    [Fact]
    public void Two_late_ticks_are_no_illness()
    {
        CoreHarness node = Leading();
        for (int i = 0; i < 10; i++)
        {
            node.Wait(i % 3 == 2 ? 10 : 10 + (ElectionTimeoutMs / 2));
            Answer(node);
        }

        Assert.Equal(Ailments.None, node.Core.Ailments);
    }

    [Fact]
    public void A_slow_disk_that_gets_on_is_no_illness()
    {
        CoreHarness node = Leading();
        for (int i = 0; i < 10; i++)
        {
            node.Propose("x");
            Assert.Equal(Ailments.None, AfterHeartbeats(node, BoundMs));
            node.Persist();
        }
    }

    [Fact]
    public void Leadership_does_not_go_to_somebody_who_is_ill_or_behind()
    {
        CoreHarness node = Leading(illFollowers: [M(2), M(3)]);
        node.Step(new RaftInput.ApplyStalled(true));
        for (int i = 0; i < BoundMs / 10; i++)
        {
            AfterHeartbeats(node, 10, [M(2), M(3)]);
            Assert.Equal((Role.Leader, MemberId.None), (node.Core.Role, node.Core.TransferTarget));
        }

        // Well again, but without what is committed.
        node = new CoreHarness(options: Options, start: new RaftStart { Base = new SnapshotPoint(LogPosition.Zero, Voters(3)) });
        node.BecomeLeader();
        node.Persist();
        node.Accept(M(2), 1);
        node.Step(new RaftInput.ApplyStalled(true));
        AfterHeartbeats(node, 20, [M(2)]);
        Assert.True(node.Core.TransferTarget.IsNone);
    }

    [Fact]
    public void An_ill_leader_that_cannot_hand_over_steps_down_when_the_others_can_do_without_it()
    {
        CoreHarness node = Leading(members: 5);
        node.Step(new RaftInput.ApplyStalled(true));
        AfterHeartbeats(node, ElectionTimeoutMs + 20);
        Assert.Equal(Role.Follower, node.Core.Role);

        // Of three, two that answer can too; with one of them ill they cannot.
        node = Leading();
        node.Step(new RaftInput.ApplyStalled(true));
        AfterHeartbeats(node, ElectionTimeoutMs + 20, [M(2)]);
        Assert.Equal(Role.Leader, node.Core.Role);
    }

    [Fact]
    public void Who_is_ill_leaves_elections_to_others_but_not_for_ever()
    {
        var node = new CoreHarness(options: Options);
        node.Step(new RaftInput.ApplyStalled(true));
        node.Receive(new TimeoutNow(M(2), Self, 0));
        Assert.Equal(Role.Follower, node.Core.Role);
        int satOut = 0;
        while (node.Core.Role == Role.Follower && satOut < 100)
        {
            node.Wait(2 * ElectionTimeoutMs);
            satOut++;
        }

        Assert.Equal(5, satOut);
    }

    [Fact]
    public void Who_was_ill_is_well_only_after_a_while()
    {
        var node = new CoreHarness(options: Options);
        node.Step(new RaftInput.ApplyStalled(true));
        node.Step(new RaftInput.ApplyStalled(false));
        Assert.Equal(Ailments.Apply, node.Core.Ailments);
        node.Wait(BoundMs);
        Assert.Equal(Ailments.None, node.Core.Ailments);
    }

    [Fact]
    public void Followers_say_that_they_are_ill()
    {
        var node = new CoreHarness(options: Options);
        node.Receive(new Heartbeat(M(2), Self, 1, 0, 1));
        Assert.False(Assert.Single(node.Sent<HeartbeatReply>()).IsIll);
        node.Step(new RaftInput.ApplyStalled(true));
        node.Receive(new Heartbeat(M(2), Self, 1, 0, 2));
        Assert.True(Assert.Single(node.Sent<HeartbeatReply>()).IsIll);
    }

    [Fact]
    public void A_preferred_member_leads_again_only_after_it_has_been_healthy_for_sixty_timeouts()
    {
        CoreHarness node = Leading(illFollowers: [M(2)], configuration: Voters(3).WithPriority(M(2), 9));
        int timeouts = 0;
        for (; node.Core.TransferTarget.IsNone && timeouts < 200; timeouts++)
        {
            AfterHeartbeats(node, ElectionTimeoutMs, timeouts is < 2 or 40 or 41 ? [M(2)] : []);
        }

        Assert.InRange(timeouts, 101, 104);
    }

    [Fact]
    public void Who_is_ill_is_not_given_leadership_for_its_priority()
    {
        CoreHarness node = Leading(illFollowers: [M(2)], configuration: Voters(3).WithPriority(M(2), 9));
        for (int i = 0; i < 5; i++)
        {
            AfterHeartbeats(node, ElectionTimeoutMs, [M(2)]);
            Assert.True(node.Core.TransferTarget.IsNone);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Who_does_not_trust_its_state_hands_over_at_once_whether_progress_is_measured_or_not(bool isMeasured)
    {
        var node = new CoreHarness(options: isMeasured ? Options : DefaultOptions, start: new RaftStart { Base = new SnapshotPoint(LogPosition.Zero, Voters(3)) });
        node.Lead();
        Answer(node);
        node.Step(new RaftInput.StateTrusted(false));
        AfterHeartbeats(node, 10);
        Assert.Equal((Ailments.State, M(2)), (node.Core.Ailments, node.Core.TransferTarget));
    }

    [Fact]
    public void Who_does_not_trust_its_state_leaves_twelve_elections_to_the_others_and_votes_as_ever()
    {
        const int ElectionsLeftToOthers = 12;

        var node = new CoreHarness(options: Options);
        node.Step(new RaftInput.StateTrusted(false));
        for (int i = 0; i < ElectionsLeftToOthers; i++)
        {
            node.Wait(2 * ElectionTimeoutMs);
            node.Step(new RaftInput.Campaign());
            Assert.Equal(Role.Follower, node.Core.Role);
        }

        // Its log may be the only one that can be elected.
        node.Wait(2 * ElectionTimeoutMs);
        Assert.NotEqual(Role.Follower, node.Core.Role);
        node.Receive(new Heartbeat(M(2), Self, node.Core.Term, 0, 0));
        node.Wait(2 * ElectionTimeoutMs);
        Assert.Equal(Role.Follower, node.Core.Role);

        node.Receive(new TimeoutNow(M(2), Self, node.Core.Term));
        Assert.Equal(Role.Follower, node.Core.Role);
        node.Receive(new VoteRequest(M(2), Self, node.Core.Term + 1, node.Core.LastPosition, PreVote: false, LeaderTransfer: false));
        Assert.Equal(M(2), node.Core.Vote);
        node.Step(new RaftInput.StateTrusted(true));
        node.Wait(2 * ElectionTimeoutMs);
        Assert.NotEqual(Role.Follower, node.Core.Role);
    }

    /// <summary>It led for want of others. When it has stepped down for those who are well, it must not be the first to campaign against them.</summary>
    [Fact]
    public void Who_led_without_trusting_its_state_leaves_twelve_elections_to_the_others_once_more()
    {
        const int ElectionsLeftToOthers = 12;

        var node = new CoreHarness(options: Options, start: new RaftStart { Base = new SnapshotPoint(LogPosition.Zero, Voters(5)) });
        node.Step(new RaftInput.StateTrusted(false));
        for (int i = 0; i <= ElectionsLeftToOthers; i++)
        {
            node.Wait(2 * ElectionTimeoutMs);
        }

        node.Lead();
        Assert.Equal(Role.Leader, node.Core.Role);
        AfterHeartbeats(node, 10 * ElectionTimeoutMs);
        for (int i = 0; i < ElectionsLeftToOthers; i++)
        {
            Assert.Equal(Role.Follower, node.Core.Role);
            node.Wait(2 * ElectionTimeoutMs);
        }

        Assert.Equal(Role.Follower, node.Core.Role);
        node.Wait(2 * ElectionTimeoutMs);
        Assert.NotEqual(Role.Follower, node.Core.Role);
    }

    [Theory]
    [InlineData(Ailments.Disk, false)]
    [InlineData(Ailments.Links, false)]
    [InlineData(Ailments.None, true)]
    public void A_leader_that_is_slower_than_the_others_or_reaches_fewer_hands_over(Ailments slower, bool reachesFewer)
    {
        CoreHarness node = Leading(illFollowers: [M(2)]);
        node.Core.Comparison = new PeerComparison { Slower = slower, BetterConnected = reachesFewer ? M(3) : MemberId.None };
        Assert.Equal(slower, AfterHeartbeats(node, 10, [M(2)]));
        Assert.Equal(M(3), node.Core.TransferTarget);
    }

    [Fact]
    public void A_leader_with_slow_links_steps_down_whatever_it_last_heard_of_its_followers()
    {
        CoreHarness node = Leading(illFollowers: [M(2), M(3)]);
        node.Core.Comparison = new PeerComparison { Slower = Ailments.Links };
        node.Wait(10);
        node.Wait(ElectionTimeoutMs);
        Assert.Equal(Role.Follower, node.Core.Role);
    }

    [Theory]
    [InlineData(false, Role.Candidate)]
    [InlineData(true, Role.Follower)]
    public void A_member_that_has_just_started_leaves_the_first_election_to_a_steady_one(bool hasSteadyPeer, Role role)
    {
        var node = new CoreHarness();
        node.Core.Comparison = new PeerComparison { HasSteadyPeer = hasSteadyPeer };
        node.Wait((2 * ElectionTimeoutMs) - 0.001);
        Assert.Equal(role, node.Core.Role);
        node.TimeOut();
        Assert.Equal(Role.Candidate, node.Core.Role);
    }

    [Fact]
    public void A_leader_stays_when_the_others_stall_too()
    {
        CoreHarness node = Leading();
        node.Core.Comparison = new PeerComparison { Shared = Ailments.Disk };
        node.Propose("x");
        Assert.Equal(Ailments.Disk, AfterHeartbeats(node, 2 * BoundMs));
        Assert.Equal((Role.Leader, MemberId.None), (node.Core.Role, node.Core.TransferTarget));
    }

    [Fact]
    public void A_slow_leader_that_was_just_elected_does_not_pass_the_role_on_blindly()
    {
        var node = new CoreHarness(options: Options);
        node.Core.Comparison = new PeerComparison { BetterConnected = M(2) };
        node.Lead();
        node.Wait(10);
        Assert.Equal(MemberId.None, node.Core.TransferTarget);
    }

    /// <summary>While it waited, it would miss keep-alives and expire leases that their holders have renewed.</summary>
    [Fact]
    public void A_leader_with_slow_links_does_not_wait_before_it_hands_over()
    {
        var node = new CoreHarness(options: Options);
        node.Core.Comparison = new PeerComparison { BetterConnected = M(2) };
        node.Lead();
        node.Core.Comparison = new PeerComparison { Slower = Ailments.Links };
        node.Wait(10);
        Assert.NotEqual(MemberId.None, node.Core.TransferTarget);
    }

    [Fact]
    public void An_election_gets_the_time_that_slow_disks_and_links_need()
    {
        var node = new CoreHarness();
        node.Core.Comparison = new PeerComparison { ElectionNs = 1_000_000_000 };
        node.TimeOut();
        node.Wait(999);
        Assert.Equal((Role.Candidate, 1), (node.Core.Role, node.Core.Term));
        node.Wait(3001);
        Assert.Equal(2, node.Core.Term);
    }

    [Fact]
    public void A_large_entry_is_not_sent_again_with_every_heartbeat()
    {
        CoreHarness node = Leading();
        long before = node.Core.LastPosition.Index;
        node.Propose(new string('x', 500_000));
        node.Step(new RaftInput.Unreachable(M(2)));
        node.ReplyFrom(M(2));
        Assert.Equal([(before, before)], node.AppendsTo(M(2)));
        node.Accept(M(2), before);
        Assert.Equal([(before, before + 1)], node.AppendsTo(M(2)));
    }

    [Fact]
    public void A_bound_below_the_election_timeout_is_refused() =>
        Assert.Throws<ArgumentException>(static () => (Options with { StallBoundMs = ElectionTimeoutMs - 1 }).Validate());

    private static RaftOptions Options { get; } = DefaultOptions with { StallBoundMs = BoundMs };

    private static CoreHarness Leading(int members = 3, MemberId[]? illFollowers = null, Configuration? configuration = null)
    {
        var node = new CoreHarness(options: Options, start: new RaftStart { Base = new SnapshotPoint(LogPosition.Zero, configuration ?? Voters(members)) });
        node.Lead();
        Answer(node, illFollowers);
        return node;
    }

    /// <summary>Time passes in heartbeats, and the others answer them.</summary>
    private static Ailments AfterHeartbeats(CoreHarness node, int milliseconds, MemberId[]? ill = null)
    {
        for (int waited = 0; waited < milliseconds && node.Core.Role == Role.Leader; waited += 10)
        {
            Answer(node, ill);
            node.Wait(10);
        }

        return node.Core.Ailments;
    }

    private static void Answer(CoreHarness node, MemberId[]? ill = null)
    {
        foreach (FollowerProgress follower in node.Core.Followers)
        {
            node.Receive(new HeartbeatReply(follower.Member, Self, node.Core.Term, 1) { IsIll = ill?.Contains(follower.Member) == true });
        }
    }
}
