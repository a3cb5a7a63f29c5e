using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>Member 2 leads term 1, unless member 1 does. The election timeout is 100 ms.</summary>
public sealed class FailoverTests
{
    private static readonly RaftOptions Fast = DefaultOptions with { PreVote = true, CheckQuorum = true };
    private static readonly LogPosition End = new(1, 1);

    [Theory]
    [InlineData(false, 2, Role.PreCandidate)]
    [InlineData(false, 3, Role.Follower)]
    [InlineData(true, 2, Role.Follower)]
    [InlineData(null, 2, Role.Follower)]
    public void A_hint_begins_a_pre_vote_only_about_a_leader_that_needs_no_lease(bool? readsByLease, int disconnected, Role role)
    {
        CoreHarness node = Follower(readsByLease);
        node.Step(new RaftInput.Disconnected(M(disconnected)));
        Assert.Equal((role, 1), (node.Core.Role, node.Core.Term));
    }

    /// <summary>Beside a member that always refuses, such as one that refills its log, each election would end before the deciding vote is synced.</summary>
    [Fact]
    public void A_candidate_waits_for_the_vote_of_a_lost_leader_that_is_back()
    {
        CoreHarness node = Follower();
        node.Step(new RaftInput.Disconnected(M(2)));
        node.Receive(new VoteReply(M(2), Self, 2, Granted: true, PreVote: true));
        node.Persist();
        node.Receive(new VoteReply(M(3), Self, 2, Granted: false, PreVote: false));
        node.Receive(new VoteReply(M(2), Self, 2, Granted: true, PreVote: false));
        Assert.Equal(Role.Leader, node.Core.Role);
    }

    [Fact]
    public void A_notice_says_nothing_of_the_next_term()
    {
        CoreHarness node = Follower();
        node.Receive(new Heartbeat(M(2), Self, 2, 0, 1));
        node.Step(new RaftInput.Disconnected(M(2)));
        Assert.Equal(M(2), node.Core.Leader);
        node.Step(new RaftInput.StepDown());
        Assert.False(Grants(node));
    }

    [Fact]
    public void A_follower_that_hears_its_leader_ignores_the_hint_of_another() => Assert.False(Grants(Follower()));

    [Theory]
    [InlineData(true)]
    [InlineData(null)]
    public void A_member_without_the_setting_keeps_the_lease_although_it_learns_of_a_later_term(bool? readsByLease)
    {
        CoreHarness node = Follower(readsByLease);
        node.Receive(new VoteReply(M(3), Self, 2, Granted: false, PreVote: true));
        node.Pass(99);
        Assert.False(Grants(node));
        node.Pass(1);
        Assert.True(Grants(node));
    }

    [Fact]
    public void It_keeps_the_lease_across_a_restart()
    {
        CoreHarness node = MemberOf(Voters(3), Fast, 1);
        node.Pass(99);
        Assert.False(Grants(node));
        node.Pass(1);
        Assert.True(Grants(node));
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public void A_lease_rests_only_on_followers_that_have_stored_the_term(int answers, bool holds)
    {
        CoreHarness node = MemberOf(Voters(3), Fast with { LeaseClockDriftBoundMs = 10 });
        node.Pass(100);
        node.BecomeLeader();
        node.Persist();
        node.Accept(M(2), 1);
        node.ReplyFrom(M(answers), round: 1);
        Assert.Equal(holds, node.Core.HoldsLeaseAt(node.NowNs));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(10)]
    public void A_leader_repeats_whether_it_reads_by_lease(int? driftMs)
    {
        CoreHarness node = LeaderOf(Voters(3), Fast with { LeaseClockDriftBoundMs = driftMs });
        node.Wait(30);
        Assert.Equal(Enumerable.Repeat(driftMs is not null, 2), node.Sent<FailoverNotice>().Select(static notice => notice.ReadsByLease));
    }

    [Fact]
    public void A_silent_leader_has_its_whole_timeout_and_little_more()
    {
        CoreHarness node = Follower();
        node.Wait(100);
        Assert.Equal(Role.Follower, node.Core.Role);
        node.Wait(5);
        Assert.Equal(Role.PreCandidate, node.Core.Role);
    }

    [Theory]
    [InlineData(1, 5, false)]
    [InlineData(1, 6, true)]
    [InlineData(2, 4, true)]
    [InlineData(0, 6, false)]
    public void A_candidate_gives_way_by_log_then_priority_then_id(long rivalIndex, int rivalPriority, bool givesWay)
    {
        CoreHarness node = Hinted(Voters(3).WithPriority(Self, 5).WithPriority(M(3), rivalPriority));
        Assert.Equal(givesWay, Grants(node, new LogPosition(rivalIndex, 1)));
        Assert.Equal(givesWay ? Role.Follower : Role.PreCandidate, node.Core.Role);
    }

    [Fact]
    public void A_candidate_that_cannot_win_stands_in_the_way_only_once()
    {
        CoreHarness node = Hinted(Voters(3));
        node.Wait(75);
        Assert.True(Grants(node));
    }

    [Theory]
    [InlineData(0, 2)]
    [InlineData(2, 1)]
    public void Pre_votes_from_different_times_do_not_add_up(int apartMs, long term)
    {
        CoreHarness node = Hinted(Voters(5));
        Reply(node, 3, granted: true, preVote: true);
        node.Wait(apartMs);
        Reply(node, 4, granted: true, preVote: true);
        Assert.Equal(term, node.Core.Term);
    }

    [Fact]
    public void A_split_vote_is_repeated_once_only_the_lost_leader_has_not_answered()
    {
        CoreHarness node = Hinted(Voters(5));
        Reply(node, 3, granted: true, preVote: true);
        Reply(node, 4, granted: true, preVote: true);
        node.Persist();
        Reply(node, 3, granted: true, preVote: false);
        Reply(node, 4, granted: false, preVote: false);
        Assert.Equal(Role.Candidate, node.Core.Role);
        Reply(node, 5, granted: false, preVote: false);
        Assert.Equal(Role.PreCandidate, node.Core.Role);
    }

    [Fact]
    public void The_first_commands_of_a_term_do_not_wait_for_the_first_probe()
    {
        CoreHarness node = MemberOf(Voters(3), Fast);
        node.BecomeLeader();
        node.Propose("waited");
        Assert.Equal([(0, 2)], node.AppendsTo(M(2)));
    }

    private static CoreHarness Follower(bool? readsByLease = false, Configuration? members = null)
    {
        CoreHarness node = MemberOf(members ?? Voters(3), Fast, 1);
        node.Pass(100);
        node.Receive(new Heartbeat(M(2), Self, 1, 0, 1));
        if (readsByLease is { } said)
        {
            node.Receive(new FailoverNotice(M(2), Self, 1, said));
        }

        return node;
    }

    private static CoreHarness Hinted(Configuration members)
    {
        CoreHarness node = Follower(members: members);
        node.Step(new RaftInput.Disconnected(M(2)));
        return node;
    }

    private static bool Grants(CoreHarness node, LogPosition? last = null)
    {
        node.AskForVote(M(3), node.Core.Term + 1, preVote: true, last ?? End);
        return node.Sent<VoteReply>() is [{ Granted: true }];
    }

    private static void Reply(CoreHarness node, int from, bool granted, bool preVote) => node.Receive(new VoteReply(M(from), Self, 2, granted, preVote));
}
