using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>Which members are asked for votes, which give one, and which answers count.</summary>
public sealed class VotingTests
{
    private static readonly RaftOptions Asking = DefaultOptions with { PreVote = true };
    private static readonly RaftOptions Checking = DefaultOptions with { CheckQuorum = true };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_other_voters_of_both_halves_are_asked(bool preVote)
    {
        CoreHarness node = MemberOf(Configuration.Of([Self, M(2)], [M(3)], [M(4)]), DefaultOptions with { PreVote = preVote });
        node.TimeOut();
        Assert.Equal([M(2), M(4)], node.Messages.Select(static message => message.To));
    }

    [Theory]
    [InlineData(0, false, 2, true)]
    [InlineData(0, true, 2, false)]
    [InlineData(2, true, 2, true)]
    [InlineData(3, false, 2, false)]
    [InlineData(3, true, 3, true)]
    [InlineData(0, false, 1, false)]
    public void A_vote_and_a_pre_vote_need_a_term_without_another_vote_or_a_leader(int votedFor, bool hasLeader, long term, bool isGranted)
    {
        var node = new CoreHarness(start: StartWith(3, new HardState(2, M(votedFor))));
        if (hasLeader)
        {
            node.HearLeader(3, term: 2);
        }

        Assert.Null(node.AskForVote(M(2), term, preVote: true).Write);
        Assert.Equal([new VoteReply(Self, M(2), Math.Max(term, 2), isGranted, PreVote: true)], node.Messages);
        node.AskForVote(M(2), term);
        Assert.Equal([new VoteReply(Self, M(2), Math.Max(term, 2), isGranted, PreVote: false)], node.Messages);
    }

    [Fact]
    public void A_member_that_votes_stops_asking_and_waits_a_whole_timeout()
    {
        var node = new CoreHarness(options: Asking, start: StartWith(3, new HardState(1, MemberId.None)));
        node.TimeOut();
        node.AskForVote(M(2), 1);
        Assert.Equal((Role.Follower, M(2)), (node.Core.Role, node.Core.Vote));
        node.Pass(100);
        Assert.InRange(node.AskForVote(M(3), 2).DeadlineNs - node.NowNs, 100_000_000, 199_999_999);
    }

    [Theory]
    [InlineData(true, true, 1)]
    [InlineData(true, true, 3)]
    [InlineData(true, false, 1)]
    [InlineData(false, true, 3)]
    public void An_answer_to_another_question_is_not_counted(bool asks, bool isPreVote, long term)
    {
        CoreHarness node = MemberOf(Voters(3), DefaultOptions with { PreVote = asks }, 1);
        node.TimeOut();
        node.Step(new RaftInput.Persisted(node.Writes.Count));
        Assert.False(node.Receive(new VoteReply(M(2), Self, term, Granted: true, isPreVote)).LeadershipChanged);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_candidate_that_cannot_win_follows_and_keeps_its_vote(bool preVote)
    {
        var node = new CoreHarness(options: DefaultOptions with { PreVote = preVote });
        node.TimeOut();
        Assert.False(node.Receive(new VoteReply(M(2), Self, node.Core.Term, Granted: false, preVote)).LeadershipChanged);
        Assert.True(node.Receive(new VoteReply(M(3), Self, node.Core.Term, Granted: false, preVote)).LeadershipChanged);
        Assert.Equal((Role.Follower, preVote ? MemberId.None : Self), (node.Core.Role, node.Core.Vote));
    }

    [Fact]
    public void The_durable_vote_of_an_earlier_campaign_does_not_count()
    {
        var node = new CoreHarness();
        node.TimeOut(2);
        node.Receive(new VoteReply(M(2), Self, 2, Granted: true, PreVote: false));
        node.Step(new RaftInput.Persisted(1));
        Assert.Equal((Role.Candidate, 2), (node.Core.Role, node.Core.Term));
        node.Persist();
        Assert.Equal(Role.Leader, node.Core.Role);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_with_check_quorum_a_leader_ignores_elections_and_needs_answers(bool checks)
    {
        CoreHarness node = LeaderOf(Voters(3), DefaultOptions with { CheckQuorum = checks });
        Assert.Equal(checks, node.AskForVote(M(2), 2, preVote: true).Messages.Count == 0);
        node.Wait(100);
        node.Wait(100);
        Assert.Equal(checks ? Role.Follower : Role.Leader, node.Core.Role);
    }

    [Theory]
    [InlineData(true, 99, false, true)]
    [InlineData(true, 100, false, false)]
    [InlineData(true, 0, true, false)]
    [InlineData(false, 0, false, false)]
    public void A_follower_ignores_elections_for_a_timeout_after_it_heard_its_leader(bool checks, int afterMs, bool losesLeader, bool ignores)
    {
        var node = new CoreHarness(options: DefaultOptions with { CheckQuorum = checks });
        node.HearLeader();
        node.Step(losesLeader ? new RaftInput.StepDown() : new RaftInput.Tick());
        node.Pass(afterMs);
        Assert.Equal(ignores, node.AskForVote(M(3), 2, preVote: true).Messages.Count == 0);
        Assert.Equal(ignores, node.Core.HeardLeaderLately);
    }

    [Fact]
    public void Without_leases_a_follower_campaigns_when_it_is_told_to()
    {
        var node = new CoreHarness(options: Checking);
        node.HearLeader();
        node.Step(new RaftInput.Campaign());
        Assert.Equal(Role.PreCandidate, node.Core.Role);
    }

    [Theory]
    [InlineData(99, false, false)]
    [InlineData(100, false, true)]
    [InlineData(0, true, true)]
    public void With_leases_a_member_that_just_started_votes_only_in_a_transfer(int afterMs, bool isTransfer, bool votes)
    {
        const long StartNs = 5_000_000_000;
        var core = new RaftCore(Checking with { LeaseClockDriftBoundMs = 10 }, StartWith(3), StartNs);
        core.Step(new VoteRequest(M(2), Self, 1, LogPosition.Zero, PreVote: false, isTransfer), StartNs + (afterMs * 1_000_000L), new RaftOutput());
        Assert.Equal(votes, core.Vote == M(2));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void A_member_that_was_removed_or_never_voted_only_reports_a_silent_leader(bool isLearner, long commit)
    {
        CoreHarness node = MemberOf(isLearner ? Configuration.Of([M(2), M(3)], [Self]) : Voters(3));
        node.AppendConfiguration(Configuration.Of([M(2), M(3)]), commit);
        for (int i = 0; i < 10; i++)
        {
            node.TimeOut();
            Assert.Equal((Role.Follower, MemberId.None), (node.Core.Role, node.Core.Leader));
            Assert.True(node.Out.DeadlineNs > node.NowNs);
        }
    }

    [Fact]
    public void A_member_that_recovers_does_not_ask_who_is_there()
    {
        var node = new CoreHarness(start: StartWith(3, new HardState(5, MemberId.None)) with { LostThroughTerm = 4 });
        node.TimeOut(10);
        Assert.Equal(Role.Follower, node.Core.Role);
    }

    [Fact]
    public void The_only_voter_waits_for_a_leader_while_the_outgoing_half_counts() =>
        Assert.Empty(MemberOf(Configuration.Of([Self], outgoingVoters: [Self, M(2)])).Wait(0).Messages);

    [Fact]
    public void Timeouts_are_drawn_from_the_SplitMix64_sequence()
    {
        var random = new SplitMix64(0);
        Assert.Equal((0xE220A8397B1DCDAFUL, 0x6E789E6AA1B965F4UL, 26L), (random.Next(), random.Next(), random.Below(1000)));
    }
}
