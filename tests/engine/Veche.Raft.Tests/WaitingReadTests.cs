using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>Every read that waits gets one answer, and only a lease spares it the wait.</summary>
public sealed class WaitingReadTests
{
    private static readonly RaftOptions Leasing = DefaultOptions with { CheckQuorum = true, LeaseClockDriftBoundMs = 20 };

    [Fact]
    public void One_round_confirms_all_reads_that_waited_for_the_first_commit()
    {
        var node = new CoreHarness();
        node.BecomeLeader();
        ReadTwice(node);
        node.CommitEverything();
        Assert.Equal([new ReadOutcome(1, 1, Refusal.None), new ReadOutcome(2, 1, Refusal.None)], node.ReplyFrom(M(2), 2).Reads);
    }

    [Fact]
    public void All_reads_are_refused_when_the_leader_changes()
    {
        var elected = new CoreHarness();
        elected.BecomeLeader();
        var follower = new CoreHarness();
        follower.Receive(new Heartbeat(M(2), Self, 1, 0, 0));
        foreach (CoreHarness node in new[] { elected, follower, LeaderOf(Voters(3)) })
        {
            ReadTwice(node);
            Assert.Equal(
                [new ReadOutcome(1, 0, Refusal.LeaderChanged), new ReadOutcome(2, 0, Refusal.LeaderChanged)],
                node.Step(new RaftInput.StepDown()).Reads.OrderBy(static read => read.ReadId));
        }
    }

    [Fact]
    public void A_lease_needs_a_confirmed_round_and_the_first_commit_and_serves_only_reads_that_allow_it()
    {
        Assert.False(LeaderOf(Voters(3), Leasing).Core.HoldsLeaseAt(0));
        var node = new CoreHarness(options: Leasing);
        node.Pass(100);
        node.BecomeLeader();
        node.ReplyFrom(M(2), 1);
        Assert.False(node.Core.HoldsLeaseAt(node.NowNs));
        node.CommitEverything();
        node.Step(new RaftInput.Beat());
        node.ReplyFrom(M(2), 2);
        Assert.Equal((true, false), (node.Core.HoldsLeaseAt(179_999_999), node.Core.HoldsLeaseAt(180_000_000)));
        ReadTwice(node);
        node.Wait(80);
        Assert.False(node.Core.HoldsLeaseAt(0));
    }

    [Fact]
    public void A_single_voter_always_has_a_lease() => Assert.True(LeaderOf(Voters(1), Leasing).Core.HoldsLeaseAt(long.MaxValue));

    [Fact]
    public void A_leader_that_has_become_the_only_voter_confirms_waiting_reads_with_its_next_heartbeat()
    {
        CoreHarness node = LeaderOf(Voters(2));
        ReadTwice(node);
        node.Change(ConfigurationOperation.Remove, M(2));
        node.CommitEverything();
        Assert.Equal([1, 2], node.Wait(10).Reads.Select(static read => read.ReadId));
    }

    [Fact]
    public void The_oldest_round_is_forgotten_at_the_limit_and_its_read_still_waits()
    {
        var reads = new ReadQueue();
        reads.Fresh.Add((M(2), 7));
        reads.BeginRound(1);
        reads.JoinRound(5);
        for (int round = 2; round <= ReadQueue.MaxWaiting + 1; round++)
        {
            reads.BeginRound(round);
        }

        Assert.Null(reads.Confirmed(1));
        Assert.Equal(2, reads.Confirmed(2));
        Assert.Equal(reads.LastRound, reads.Confirmed(reads.LastRound));
        Assert.Equal((true, 1), (reads.AwaitsConfirmation, reads.Count));
        Assert.True(reads.TryTakeConfirmed(1, out _));
        Assert.False(reads.AwaitsConfirmation);
    }

    private static void ReadTwice(CoreHarness node)
    {
        Assert.Empty(node.Step(new RaftInput.ReadIndex(1, AllowLease: false)).Reads);
        Assert.Empty(node.Step(new RaftInput.ReadIndex(2, AllowLease: false)).Reads);
    }
}
