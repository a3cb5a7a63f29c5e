using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>How much a leader sends to a follower, and how it goes on after a loss.</summary>
public sealed class FlowControlTests
{
    private static readonly RaftOptions OneByOne = DefaultOptions with { MaxEntriesPerAppend = 1, MaxInflightAppends = 2 };

    [Theory]
    [InlineData(2, 1000)]
    [InlineData(1000, 2 * (Entry.OverheadBytes + 1))]
    public void The_window_opens_by_what_is_acknowledged_and_is_empty_after_a_probe(int maxAppends, int maxBytes)
    {
        CoreHarness node = LeaderOf(Voters(3), OneByOne with { MaxInflightAppends = maxAppends, MaxInflightBytes = maxBytes });
        node.Propose("a", "b", "c", "d", "e", "f", "g", "h", "i");
        Assert.Equal([(1, 2), (2, 3)], node.AppendsTo(M(2)));
        node.Accept(M(2), 2);
        Assert.Equal([(3, 4)], node.AppendsTo(M(2)));
        node.Accept(M(2), 4);
        Assert.Equal([(4, 5), (5, 6)], node.AppendsTo(M(2)));
        node.Receive(new AppendRejected(M(2), Self, 1, 5, new LogPosition(4, 1)));
        Assert.Equal([(4, 5)], node.AppendsTo(M(2)));
        node.Accept(M(2), 5);
        Assert.Equal([(5, 6), (6, 7)], node.AppendsTo(M(2)));
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(5, 3)]
    public void A_follower_that_answers_only_heartbeats_is_asked_whether_the_last_append_arrived(int proposals, long lastSent)
    {
        CoreHarness node = LeaderOf(Voters(3), OneByOne);
        Assert.Empty(node.ReplyFrom(M(2)).Messages);
        node.Propose([.. Enumerable.Repeat("a", proposals)]);
        node.ReplyFrom(M(2));
        Assert.Equal([(lastSent, lastSent)], node.AppendsTo(M(2)));
        Assert.Equal(new FollowerProgress(M(2), 1, lastSent + 1, ReplicationState.Replicate, true), node.Core.FollowerOf(M(2)));
    }

    [Fact]
    public void An_unreachable_follower_is_sent_nothing_until_it_answers_and_then_one_append()
    {
        CoreHarness node = LeaderOf(Voters(3), OneByOne);
        node.Propose("a");
        node.Step(new RaftInput.Unreachable(M(2)));
        node.Propose("b");
        Assert.Empty(node.AppendsTo(M(2)));
        node.ReplyFrom(M(2));
        Assert.Equal([(1, 2)], node.AppendsTo(M(2)));
    }

    [Fact]
    public void The_answer_to_any_probe_ends_the_probing_and_the_answer_to_an_earlier_append_does_not()
    {
        CoreHarness node = LeaderOf(Voters(3));
        node.Propose("a");
        node.Step(new RaftInput.Unreachable(M(2)));
        foreach (string command in (string[])["b", "c"])
        {
            node.Propose(command);
            node.ReplyFrom(M(2));
        }

        node.Accept(M(2), 2);
        Assert.Equal(ReplicationState.Probe, node.Core.FollowerOf(M(2))?.State);
        node.Accept(M(2), 3);
        Assert.Equal(ReplicationState.Replicate, node.Core.FollowerOf(M(2))?.State);
    }

    [Fact]
    public void A_rejected_probe_does_not_say_which_answers_end_the_probing()
    {
        var progress = new Progress(M(2), false, 9, DefaultOptions);
        progress.Sent(8, 0);
        progress.Rejected(8, 2);
        progress.Sent(12, 1);
        Assert.Equal(12, progress.ProbedThrough);
    }

    [Theory]
    [InlineData(ReplicationState.Probe, 8, 5, true, 6)]
    [InlineData(ReplicationState.Probe, 8, 20, true, 8)]
    [InlineData(ReplicationState.Probe, 8, 1, true, 4)]
    [InlineData(ReplicationState.Probe, 7, 5, false, 9)]
    [InlineData(ReplicationState.Probe, 9, 5, false, 9)]
    [InlineData(ReplicationState.Replicate, 4, 0, true, 4)]
    [InlineData(ReplicationState.Replicate, 3, 0, false, 9)]
    [InlineData(ReplicationState.Snapshot, 8, 5, false, 9)]
    internal void Only_a_current_rejection_moves_back_and_never_into_what_matches(ReplicationState state, long rejected, long hint, bool moves, long next)
    {
        var progress = new Progress(M(2), false, 9, DefaultOptions);
        progress.Accepted(3);
        if (state == ReplicationState.Replicate)
        {
            progress.Replicate();
        }

        progress.Sent(8, 1);
        if (state == ReplicationState.Snapshot)
        {
            progress.AwaitSnapshot();
        }

        Assert.Equal(moves, progress.Rejected(rejected, hint));
        Assert.Equal((moves ? ReplicationState.Probe : state, next), (progress.State, progress.Next));
        Assert.Equal(!moves && state != ReplicationState.Replicate, progress.IsPaused);
    }

    [Fact]
    public void Match_never_falls_and_next_is_always_after_it()
    {
        var progress = new Progress(M(2), false, 1, DefaultOptions);
        progress.Accepted(5);
        progress.Accepted(3);
        Assert.Equal((5, 6), (progress.Match, progress.Next));
        progress.Probe(2);
        Assert.Equal(6, progress.Next);
        progress.Probe(9);
        Assert.Equal(9, progress.Next);
        progress.Replicate();
        Assert.Equal(6, progress.Next);
    }

    [Fact]
    public void Each_follower_is_told_once_what_is_committed_of_its_log()
    {
        CoreHarness node = LeaderOf(Voters(5));
        node.Propose("a");
        node.Accept(M(3), 2);
        node.Accept(M(4), 2);
        node.Persist();
        Assert.Equal([new Heartbeat(Self, M(3), 1, 2, 0), new Heartbeat(Self, M(4), 1, 2, 0)], node.Messages);
        Assert.Empty(node.Accept(M(3), 2).Messages);
        node.Accept(M(2), 2);
        Assert.Equal([new Heartbeat(Self, M(2), 1, 2, 0)], node.Messages);
        node.Step(new RaftInput.Beat());
        Assert.Equal([2, 2, 2, 1], node.Sent<Heartbeat>().Select(static beat => beat.Commit));
    }

    [Fact]
    public void The_replicated_index_is_that_of_the_slowest_follower_that_answers()
    {
        CoreHarness node = LeaderOf(Voters(3));
        node.Propose("a", "b");
        node.Accept(M(2), 2);
        Assert.Equal(1, node.Core.ReplicatedIndex);
        node.Wait(100);
        Assert.Equal(3, node.Core.ReplicatedIndex);
        node.ReplyFrom(M(2));
        Assert.Equal(2, node.Core.ReplicatedIndex);
    }

    [Fact]
    public void All_commands_of_a_proposal_count_against_the_limit_and_an_empty_one_has_no_index()
    {
        CoreHarness node = LeaderOf(Voters(3), DefaultOptions with { MaxUncommittedBytes = 3 * Entry.OverheadBytes });
        Assert.Equal(2, node.Propose("a").FirstProposedIndex);
        Assert.Equal(Refusal.TooManyUncommittedBytes, node.Propose("b", "c").Refusal);
        Assert.True(node.Propose() is { Refusal: Refusal.None, FirstProposedIndex: 0, Write: null });
    }

    [Fact]
    public void What_a_follower_has_in_memory_commits_nothing_and_is_forgotten_with_its_connection()
    {
        CoreHarness node = LeaderOf(Voters(3));
        node.Propose("a", "b");
        Assert.Equal((3, 1), (node.Core.ReceivedAt(Self), node.Core.DurableAt(Self)));
        node.Persist();
        node.Receive(new AppendReceived(M(2), Self, 1, 9));
        node.Receive(new AppendReceived(M(2), Self, 1, 2));
        Assert.Equal((3, 1, 1), (node.Core.ReceivedAt(M(2)), node.Core.DurableAt(M(2)), node.Core.CommitIndex));
        node.Step(new RaftInput.Unreachable(M(2)));
        Assert.Equal((1, 1, 0), (node.Core.ReceivedAt(M(2)), node.Core.ReceivedAt(M(3)), node.Core.ReceivedAt(M(9))));
        node.Step(new RaftInput.StepDown());
        Assert.Equal((0, 0), (node.Core.ReceivedAt(Self), node.Core.DurableAt(Self)));
    }

    [Fact]
    public void A_leader_announces_a_durable_index_once_and_as_soon_as_the_configuration_is_committed()
    {
        CoreHarness node = LeaderOf(Voters(3), DefaultOptions with { FollowerCommitRoundTripMs = 0 });
        node.Change(ConfigurationOperation.AddLearner, M(4));
        node.CommitEverything();
        node.Propose("a");
        node.Persist();
        Assert.Equal([new DurableNotice(Self, M(2), 1, 3), new DurableNotice(Self, M(3), 1, 3)], node.Messages);
        Assert.Empty(node.Persist().Messages);
    }

    [Fact]
    public void A_witness_waits_for_an_idle_follower_that_had_everything_and_never_for_a_learner()
    {
        CoreHarness node = LeaderOf(Configuration.Of([Self, M(2), M(3)], [M(4)]).WithWitnesses([M(2)]));
        node.Wait(100);
        node.Wait(100);
        node.Propose("a");
        node.Persist();
        Assert.Empty(node.AppendsTo(M(2)));
        node.Step(new RaftInput.Unreachable(M(3)));
        Assert.Equal([(1, 2)], node.AppendsTo(M(2)));
        Assert.Equal([M(3)], node.Core.BehindWitnesses);
        node.Accept(M(2), 2);
        Assert.Equal([new Heartbeat(Self, M(2), 1, 2, 0) { Copied = 1 }], node.Messages);
    }

    [Fact]
    public void A_witness_is_probed_without_the_entries_that_it_must_not_know_yet()
    {
        CoreHarness node = MemberOf(Voters(4).WithWitnesses([M(4)]), null, 1, 1);
        node.BecomeLeader();
        node.ReplyFrom(M(4));
        Assert.Equal([new AppendRequest(Self, M(4), 2, new LogPosition(2, 1), 2, 0) { ForWitness = true }], node.Messages);
    }

    [Fact]
    public void No_follower_is_behind_a_witness_that_was_only_probed_or_does_not_exist()
    {
        var node = new CoreHarness();
        node.BecomeLeader();
        Assert.Empty(node.Core.BehindWitnesses);
        node.CommitEverything();
        node.Propose("a");
        node.Step(new RaftInput.ChangeConfiguration(ConfigurationChange.Of(ConfigurationOperation.AddLearner, M(4)) with { Witnesses = [M(4)] }));
        node.ReplyFrom(M(4));
        Assert.Equal([(2, 2)], node.AppendsTo(M(4)));
        Assert.Empty(node.Core.BehindWitnesses);
    }

    [Fact]
    public void A_witness_stands_in_for_a_follower_that_lost_appends_by_its_next_answer()
    {
        CoreHarness node = LeaderOf(Voters(3).WithWitnesses([M(3)]));
        node.Propose("a");
        node.Persist();
        node.Receive(new AppendRejected(M(2), Self, 1, 2, new LogPosition(1, 1)));
        node.ReplyFrom(M(3));
        Assert.Equal(3, node.Core.FollowerOf(M(3))?.Next);
    }
}
