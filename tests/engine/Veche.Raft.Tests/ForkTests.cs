using CsCheck;
using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>The explorer's copy of a member behaves like the member.</summary>
public sealed class ForkTests
{
    [Theory]
    [Trait("Category", "Property")]
    [InlineData(false, null)]
    [InlineData(true, null)]
    [InlineData(false, 20)]
    public void A_member_that_is_forked_before_each_step_does_the_same(bool hasWitness, int? driftMs)
    {
        RaftOptions options = DefaultOptions with
        {
            MaxInflightAppends = 3, FollowerCommitRoundTripMs = 1, LeaseClockDriftBoundMs = driftMs, CheckQuorum = driftMs is not null,
        };
        Gen.Select(Gen.Int[0, 19], Gen.Int[2, 3], Gen.Int[0, 3]).Array[80].ForAll(steps =>
        {
            CoreHarness node = LeaderOf(Voters(3).WithPriority(M(2), 2).WithWitnesses(hasWitness ? [M(3)] : []), options);
            RaftCore fork = node.Core.Fork();
            foreach ((int kind, int peer, int number) in steps)
            {
                node.Pass(1 + (4 * number));
                RaftInput input = Input(node, kind, M(peer), number);
                node.Step(input);

                // A step of the parent must not show in its fork.
                (RaftCore parent, fork) = (fork, fork.Fork());
                parent.Step(input, node.NowNs, new RaftOutput());
                var output = new RaftOutput();
                fork.Step(input, node.NowNs, output);
                Assert.True(Effects(node.Core, node.Out).SequenceEqual(Effects(fork, output)), input.GetType().Name);
            }
        }, iterations: 25);
    }

    [Fact]
    public void A_copy_of_the_reads_knows_when_each_round_was_sent()
    {
        var reads = new ReadQueue();
        reads.BeginRound(10);
        reads.BeginRound(20);
        var copy = new ReadQueue();
        copy.CopyFrom(reads);
        Assert.Equal((10, 20, 3), (copy.Confirmed(1), copy.Confirmed(2), copy.BeginRound(30)));
    }

    private static object?[] Effects(RaftCore core, RaftOutput output) =>
    [
        core.Role, core.Term, core.CommitIndex, core.PersistedIndex, core.LastPosition, core.ReceivedAt(M(2)), core.HoldsLeaseAt(0),
        output.DeadlineNs, output.Refusal, output.Write?.WriteId, .. output.Messages, .. output.Reads, .. core.Followers, .. core.BehindWitnesses,
    ];

    private static RaftInput Input(CoreHarness node, int kind, MemberId peer, int number)
    {
        RaftCore core = node.Core;
        return kind switch
        {
            0 or 1 => new RaftInput.Propose([new byte[number]]),
            2 or 3 => new RaftInput.Persisted(node.Writes.Count),
            4 or 5 => new RaftInput.Received(new AppendAccepted(peer, Self, core.Term, core.LastPosition.Index - (number / 3))),
            6 or 7 => new RaftInput.Received(new HeartbeatReply(peer, Self, core.Term, long.MaxValue) { IsIll = number == 0 }),
            8 or 9 => new RaftInput.Received(new VoteReply(peer, Self, core.Term, Granted: number > 0, PreVote: false)),
            10 => new RaftInput.Received(new AppendReceived(peer, Self, core.Term, core.LastPosition.Index)),
            11 => new RaftInput.ReadIndex(node.NowNs, AllowLease: number == 0),
            12 => new RaftInput.Unreachable(peer),
            13 => new RaftInput.Compacted(new LogPosition(core.CommitIndex, core.TermAt(core.CommitIndex))),
            14 => new RaftInput.StateTrusted(number > 0),
            15 when number == 0 => new RaftInput.Received(new Heartbeat(M(2), Self, core.Term + 1, 0, 1)),
            15 => new RaftInput.Campaign(),
            _ => new RaftInput.Tick(),
        };
    }
}
