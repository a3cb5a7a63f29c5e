using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>A follower's read that cannot be granted is refused, so that it does not wait for its timeout.</summary>
public sealed class ReadRefusalTests
{
    [Fact]
    public void A_member_that_does_not_lead_refuses_the_question()
    {
        var node = new CoreHarness();
        node.AppendFrom(M(2), 1, LogPosition.Zero, 0);
        node.Persist();
        node.Receive(new ReadIndexRequest(M(3), Self, 1, 7));
        Assert.Equal([new ReadIndexReply(Self, M(3), 1, 7, 0, Refused: true)], node.Sent<ReadIndexReply>());
    }

    [Fact]
    public void A_leader_refuses_the_first_question_beyond_its_queue()
    {
        var node = new CoreHarness();
        node.BecomeLeader();
        node.Persist();
        for (int read = 1; read <= ReadQueue.MaxWaiting; read++)
        {
            Assert.Empty(node.Receive(new ReadIndexRequest(M(2), Self, 1, read)).Messages);
        }

        node.Receive(new ReadIndexRequest(M(3), Self, 1, 7));
        Assert.Equal([new ReadIndexReply(Self, M(3), 1, 7, 0, Refused: true)], node.Sent<ReadIndexReply>());
    }

    [Fact]
    public void A_follower_passes_a_refusal_on_once()
    {
        var node = new CoreHarness();
        node.AppendFrom(M(2), 1, LogPosition.Zero, 0);
        node.Step(new RaftInput.ReadIndex(7, AllowLease: false));
        var refusal = new ReadIndexReply(M(2), Self, 1, 7, 0, Refused: true);
        Assert.Equal([new ReadOutcome(7, 0, Refusal.LeaderChanged)], node.Receive(refusal).Reads);
        Assert.Empty(node.Receive(refusal).Reads);
    }
}
