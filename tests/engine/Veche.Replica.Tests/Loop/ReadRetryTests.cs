using Veche.Raft;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Loop;

/// <summary>A linearizable read is asked for until a leader confirms it, and no longer.</summary>
public sealed class ReadRetryTests
{
    [Fact]
    public void Each_unanswered_read_is_asked_for_again_and_a_late_answer_counts()
    {
        ScriptedReplica follower = Following();
        ReadIndexRequest first = Ask(follower, 1);
        follower.NowNs = 100 * Ms;
        Assert.True(Ask(follower, 2, allowLease: true).AllowLease);
        Assert.Equal(500 * Ms, follower.TickAt((500 * Ms) - 1).DeadlineNs);

        ReplicaOutput output = follower.TickAt(500 * Ms);
        ReadIndexRequest firstAgain = Assert.Single(Sent<ReadIndexRequest>(output));
        Assert.Equal(600 * Ms, output.DeadlineNs);
        ReadIndexRequest secondAgain = Assert.Single(Sent<ReadIndexRequest>(follower.TickAt(600 * Ms)));
        Assert.Equal((false, true), (firstAgain.AllowLease, secondAgain.AllowLease));

        Assert.Equal([1L], Answer(follower, first, 0).ReadyReads);
        Assert.Equal([2L], Answer(follower, secondAgain, 0).ReadyReads);
        Assert.Empty(Answer(follower, firstAgain, 0).ReadyReads);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_confirmed_read_needs_no_retry_and_no_timer(long index)
    {
        ScriptedReplica follower = Following();
        ReadIndexRequest asked = Ask(follower, 1);
        follower.NowNs = 500 * Ms;
        ReplicaOutput output = Answer(follower, asked, index);
        Assert.Empty(output.Sends);
        Assert.InRange(output.DeadlineNs, 1000 * Ms, 2000 * Ms);
    }

    [Fact]
    public void A_refused_read_waits_for_its_retry()
    {
        ScriptedReplica follower = Following();
        ReplicaOutput output = follower.Receive(new ReadIndexReply(Second, Self, 1, Ask(follower, 1).ReadId, 0, Refused: true));
        Assert.Empty(output.ReadyReads);
        Assert.Equal(500 * Ms, output.DeadlineNs);
    }

    [Fact]
    public void A_new_leader_and_a_resend_ask_for_all_reads_at_once()
    {
        var member = new ScriptedReplica();
        Assert.Empty(member.Step(new ReplicaInput.Read(1)).Sends);
        member.Step(new ReplicaInput.Read(2));
        Assert.Equal(2, Sent<ReadIndexRequest>(member.Hear()).Count);
        Assert.Equal(2, Sent<ReadIndexRequest>(member.Step(new ReplicaInput.Resend())).Count);
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(2, 0)]
    public void A_confirmation_outlives_its_leader_unless_the_index_may_be_uncommitted(long index, int retries)
    {
        ScriptedReplica follower = Following(Defaults, LogOf(3));
        follower.Hear(commit: 2);
        Answer(follower, Ask(follower, 1), index);
        Assert.Equal(retries, Sent<ReadIndexRequest>(follower.HearNextTerm()).Count);
    }

    [Fact]
    public void One_round_confirms_all_reads_before_it()
    {
        ScriptedReplica leader = Leading();
        leader.Step(new ReplicaInput.Read(1));
        long round = Sent<Heartbeat>(leader.Step(new ReplicaInput.Read(2)))[0].Round;
        Assert.Equal([1L, 2L], leader.Receive(new HeartbeatReply(Second, Self, 2, round)).ReadyReads);
    }

    private static ReadIndexRequest Ask(ScriptedReplica follower, long id, bool allowLease = false) =>
        Assert.Single(Sent<ReadIndexRequest>(follower.Step(new ReplicaInput.Read(id, allowLease))));

    private static ReplicaOutput Answer(ScriptedReplica follower, ReadIndexRequest asked, long index) =>
        follower.Receive(new ReadIndexReply(Second, Self, 1, asked.ReadId, index, Refused: false));
}
