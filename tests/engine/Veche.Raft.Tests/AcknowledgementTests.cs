using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>What a follower tells its leader, and which write that waits for.</summary>
public sealed class AcknowledgementTests
{
    [Fact]
    public void Durable_entries_are_acknowledged_only_in_a_durable_term_and_reported_until_then()
    {
        CoreHarness node = MemberOf(Voters(3), null, 1);
        var append = new AppendRequest(M(2), Self, 2, new LogPosition(1, 1), 1, 0) { Reports = AppendReports.Received };
        var accepted = new AppendAccepted(Self, M(2), 2, 1);
        Outgoing[] early = [new(new AppendReceived(Self, M(2), 2, 1), 0), new(accepted, 1)];
        Assert.Equal(early, node.Receive(append).Messages);
        Assert.Equal(early, node.Receive(append).Messages);
        Assert.Equal([new Outgoing(accepted, 1)], node.Receive(append with { Reports = AppendReports.Applied }).Messages);
        node.Persist();
        node.AppendFrom(M(2), 2, new LogPosition(1, 1), 0, 2);
        Assert.Equal([new Outgoing(accepted, 0)], node.Receive(append).Messages);
    }

    [Fact]
    public void An_append_from_before_the_commit_index_is_answered_with_that_index()
    {
        var node = new CoreHarness();
        node.AppendFrom(M(2), 1, LogPosition.Zero, 3, 1, 1, 1, 1);
        node.AppendFrom(M(2), 1, LogPosition.Zero, 0, 1);
        Assert.Equal([new AppendAccepted(Self, M(2), 1, 3)], node.Messages);
    }

    [Fact]
    public void Known_entries_are_not_written_again()
    {
        CoreHarness node = MemberOf(Voters(3), null, 1, 1, 1);
        Assert.Null(node.AppendFrom(M(2), 1, LogPosition.Zero, 0, 1, 1).Write);
        Assert.True(node.AppendFrom(M(2), 1, LogPosition.Zero, 0, 1, 1, 1, 1).Write is { KeepThrough: null, Entries: [{ Index: 4 }] });
    }

    [Fact]
    public void No_write_from_before_a_conflict_makes_the_new_entries_durable()
    {
        CoreHarness node = MemberOf(Voters(3), null, 1, 1);
        node.AppendFrom(M(2), 1, new LogPosition(2, 1), 0, 1);
        node.AppendFrom(M(2), 1, new LogPosition(3, 1), 0, 1);
        node.AppendFrom(M(3), 2, new LogPosition(1, 1), 0, 2, 2, 2);
        node.Step(new RaftInput.Persisted(2));
        Assert.Equal(1, node.Core.PersistedIndex);
        node.Step(new RaftInput.Persisted(3));
        Assert.Equal(4, node.Core.PersistedIndex);
        Assert.Throws<ArgumentOutOfRangeException>(() => node.Step(new RaftInput.Persisted(4)));
    }

    [Fact]
    public void Only_a_heartbeat_with_a_round_is_answered()
    {
        var node = new CoreHarness();
        Assert.Empty(node.Receive(new Heartbeat(M(2), Self, 1, 0, 0)).Messages);
        Assert.Equal([new Outgoing(new HeartbeatReply(Self, M(2), 1, 1), 0)], node.Receive(new Heartbeat(M(2), Self, 1, 0, 1)).Messages);
    }

    [Theory]
    [InlineData(1, 1, 1)]
    [InlineData(0, 1, 1)]
    [InlineData(2, 3, 1)]
    [InlineData(2, 1, -1)]
    public void A_message_with_a_wrong_address_or_a_negative_term_is_ignored(int from, int to, long term) =>
        Assert.True(new CoreHarness().Receive(new Heartbeat(M(from), M(to), term, 0, 1)) is { Write: null, Messages.Count: 0 });
}
