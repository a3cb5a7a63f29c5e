using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests.Paper;

/// <summary>Raft §5.1: terms.</summary>
public sealed class Section51_TermTests
{
    [Fact]
    public void Follower_updates_term_from_message()
    {
        var node = new CoreHarness();
        node.AppendFrom(M(2), 2, LogPosition.Zero, 0);
        Assert.Equal((2, Role.Follower, M(2)), (node.Core.Term, node.Core.Role, node.Core.Leader));
        Assert.Equal(new HardState(2, MemberId.None), node.Out.Write?.HardState);
    }

    [Fact]
    public void Candidate_updates_term_from_message()
    {
        var node = new CoreHarness();
        node.Step(new RaftInput.Campaign());
        Assert.Equal(Role.Candidate, node.Core.Role);
        node.AppendFrom(M(2), 5, LogPosition.Zero, 0);
        Assert.Equal((5, Role.Follower), (node.Core.Term, node.Core.Role));
    }

    [Fact]
    public void Leader_updates_term_from_message()
    {
        var node = new CoreHarness();
        node.BecomeLeader();
        node.AppendFrom(M(2), 5, LogPosition.Zero, 0);
        Assert.Equal((5, Role.Follower), (node.Core.Term, node.Core.Role));
    }

    [Fact]
    public void Rejects_messages_of_stale_terms()
    {
        var node = new CoreHarness(start: StartWith(3, new HardState(4, MemberId.None)));
        node.AppendFrom(M(2), 3, LogPosition.Zero, 0, 3);
        Assert.Equal(LogPosition.Zero, node.Core.LastPosition);
        Assert.Equal(4, Assert.Single(node.Sent<HeartbeatReply>()).Term);
        Assert.True(node.Core.Leader.IsNone);
    }

    [Fact]
    public void A_term_after_which_there_are_none_is_ignored()
    {
        // Whoever took it over could never be elected again, nor elect anybody.
        var node = new CoreHarness();
        node.AppendFrom(M(2), long.MaxValue, LogPosition.Zero, 0);
        node.Receive(new VoteRequest(M(2), Self, long.MaxValue - 1, LogPosition.Zero, PreVote: false, LeaderTransfer: false));
        node.Step(new RaftInput.SnapshotReceived(M(2), long.MaxValue, new SnapshotPoint(new LogPosition(5, 1), Voters(3))));
        Assert.Equal((0L, LogPosition.Zero), (node.Core.Term, node.Core.LastPosition));
        Assert.Empty(node.Writes);
    }

    [Fact]
    public void Starts_as_follower() => Assert.Equal(Role.Follower, new CoreHarness().Core.Role);
}
