using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>Raft §7: snapshots, at the leader and at the follower.</summary>
public sealed class SnapshotTests
{
    [Fact]
    public void A_snapshot_is_asked_for_once_and_nothing_is_sent_beside_it()
    {
        CoreHarness node = SendingSnapshot();
        Assert.True(node.ReplyFrom(M(3)) is { Messages.Count: 0, SnapshotsNeeded.Count: 0 });
        node.Step(new RaftInput.Unreachable(M(3)));
        Assert.Empty(node.Propose("e").SnapshotsNeeded);
        Assert.Empty(node.AppendsTo(M(3)));
    }

    [Theory]
    [InlineData(3, ReplicationState.Snapshot)]
    [InlineData(4, ReplicationState.Replicate)]
    internal void Appends_go_on_when_the_follower_has_all_that_was_compacted(long match, ReplicationState expected)
    {
        CoreHarness node = SendingSnapshot();
        Assert.Empty(node.Accept(M(3), match).SnapshotsNeeded);
        Assert.Equal(expected, node.Core.FollowerOf(M(3))?.State);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void After_a_transfer_the_next_answer_brings_entries_or_another_snapshot(bool isDelivered)
    {
        CoreHarness node = SendingSnapshot();
        node.Step(new RaftInput.SnapshotSent(M(3), isDelivered, 4));
        Assert.Empty(node.Propose("e").SnapshotsNeeded);
        Assert.Empty(node.AppendsTo(M(3)));
        Assert.Equal(isDelivered ? [] : [M(3)], node.ReplyFrom(M(3)).SnapshotsNeeded);
        Assert.Equal(isDelivered ? [(4, 5)] : [], node.AppendsTo(M(3)));
    }

    [Fact]
    public void The_end_of_a_transfer_changes_nothing_for_a_follower_that_has_caught_up()
    {
        CoreHarness node = LeaderOf(Voters(3));
        node.Step(new RaftInput.SnapshotSent(M(3), true, 9));
        Assert.Equal(new FollowerProgress(M(3), 1, 2, ReplicationState.Replicate, true), node.Core.FollowerOf(M(3)));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(9)]
    public void A_snapshot_that_the_log_does_not_match_replaces_it_and_is_acknowledged_when_that_is_durable(long index)
    {
        CoreHarness node = MemberOf(Voters(3), null, 1, 1, 1, 1);
        var point = new SnapshotPoint(new LogPosition(index, 2), Voters(4));
        RaftOutput output = node.Step(new RaftInput.SnapshotReceived(M(2), 2, point));
        Assert.Equal(new LogWrite { WriteId = 1, Reset = point, HardState = new HardState(2, MemberId.None) }, output.Write);
        Assert.Equal([new Outgoing(new AppendAccepted(Self, M(2), 2, index), 1)], output.Messages);
        Assert.Equal((point, true), (output.InstallSnapshot, output.ConfigurationChanged));
        Assert.Equal((index, index + 1, 0), (node.Core.CommitIndex, node.Core.FirstIndex, node.Core.PersistedIndex));
        node.Persist();
        Assert.Equal(index, node.Core.PersistedIndex);
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 2)]
    [InlineData(3, 3)]
    public void A_snapshot_of_what_the_log_has_only_commits(long index, long commit)
    {
        var node = new CoreHarness(start: StartWith(3, new HardState(1, M(2)), 1, 1, 1, 1) with { CommittedIndex = 2 });
        Assert.True(node.Step(Snapshot(1, index, Voters(3))) is { Write: null, InstallSnapshot: null });
        Assert.Equal([new Outgoing(new AppendAccepted(Self, M(2), 1, commit), 0)], node.Out.Messages);
        Assert.Equal((commit, 4, M(2)), (node.Core.CommitIndex, node.Core.LastPosition.Index, node.Core.Leader));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    [InlineData(1L << 62, true)]
    [InlineData((1L << 62) + 1, false)]
    public void Snapshots_and_messages_count_from_the_own_term_to_the_highest(long term, bool isTaken)
    {
        RaftStart start = StartWith(3, new HardState(2, MemberId.None));
        Assert.Equal(isTaken, new CoreHarness(start: start).Step(Snapshot(term, 5, Voters(3))).InstallSnapshot is not null);
        Assert.Equal(isTaken, new CoreHarness(start: start).Receive(new Heartbeat(M(2), Self, term, 0, 0)).LeadershipChanged);
    }

    [Fact]
    public void A_snapshot_from_a_second_leader_of_the_term_stops_the_member() =>
        Assert.Throws<InvariantBrokenException>(static () => LeaderOf(Voters(3)).Step(Snapshot(1, 5, Voters(3))));

    [Fact]
    public void A_snapshot_or_an_entry_that_has_this_member_as_a_witness_stops_it()
    {
        Configuration mistaken = Voters(3).WithWitnesses([Self]);
        Assert.Throws<InvariantBrokenException>(() => new CoreHarness().Step(Snapshot(1, 5, mistaken)));
        Assert.Throws<InvariantBrokenException>(() => new CoreHarness().AppendConfiguration(mistaken));
    }

    [Fact]
    public void A_reset_drops_what_else_the_step_did_to_the_log()
    {
        var write = new PendingWrite();
        write.KeepThrough(1);
        Assert.False(write.IsEmpty);
        write.Append(new Entry(2, 1, EntryKind.NoOp, default));
        write.Reset(new SnapshotPoint(new LogPosition(5, 1), Voters(3)));
        Assert.True(write.Take(1, default) is { Reset.Position.Index: 5, KeepThrough: null, Entries.Count: 0, HardState: null });
        Assert.True(write.IsEmpty);
    }

    private static RaftInput.SnapshotReceived Snapshot(long term, long index, Configuration configuration) =>
        new(M(2), term, new SnapshotPoint(new LogPosition(index, 1), configuration));

    /// <summary>Member 3 has entry 1 and was sent entry 2. The leader has compacted its log through 4, and has entry 5.</summary>
    private static CoreHarness SendingSnapshot()
    {
        CoreHarness node = LeaderOf(Voters(3), DefaultOptions with { MaxEntriesPerAppend = 1, MaxInflightAppends = 1 });
        node.Propose("a", "b", "c", "d");
        node.Persist();
        node.Accept(M(2), 5);
        node.Step(new RaftInput.Compacted(new LogPosition(4, 1)));
        Assert.Equal([M(3)], node.ReplyFrom(M(3)).SnapshotsNeeded);
        Assert.Equal(new FollowerProgress(M(3), 1, 2, ReplicationState.Snapshot, true), node.Core.FollowerOf(M(3)));
        return node;
    }
}
