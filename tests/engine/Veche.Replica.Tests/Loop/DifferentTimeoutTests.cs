using Veche.Raft;
using Veche.Replica.Health;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Loop;

/// <summary>Members have different election timeouts, as they do while an operator changes the setting.</summary>
public sealed class DifferentTimeoutTests
{
    [Theory]
    [InlineData(5000, 990)]
    [InlineData(500, 490)]
    public void A_lease_lasts_at_most_a_second(int timeoutMs, int leaseMs)
    {
        ReplicaOptions options = With(timeoutMs);
        var leader = new ScriptedReplica(options with { Raft = options.Raft with { LeaseClockDriftBoundMs = 10 } }) { NowNs = timeoutMs * Ms };
        leader.Elect();
        leader.Commit();
        Heartbeat heartbeat = Sent<Heartbeat>(leader.Step(new ReplicaInput.Resend()))[0];
        leader.Receive(new HeartbeatReply(Second, Self, heartbeat.Term, heartbeat.Round));
        Assert.True(leader.Core.HoldsLeaseAt(leader.NowNs + ((leaseMs - 1) * Ms)));
        Assert.False(leader.Core.HoldsLeaseAt(leader.NowNs + (leaseMs * Ms)));
    }

    [Theory]
    [InlineData(100, 200)]
    [InlineData(700, 700)]
    [InlineData(5000, 1000)]
    public void A_follower_keeps_out_of_elections_for_its_leaders_lease(int leaderTimeoutMs, int promisedMs)
    {
        var member = new ScriptedReplica(With(200));
        member.Step(new ReplicaInput.Greeted(Second, leaderTimeoutMs));
        member.Hear();
        member.Receive(new FailoverNotice(Second, Self, 1, ReadsByLease: true));
        AssertAbstainsFor(member, promisedMs);
    }

    [Fact]
    public void A_restarted_member_keeps_out_of_elections_for_the_longest_lease() => AssertAbstainsFor(new ScriptedReplica(With(200), LogOf(1)), 1000);

    [Fact]
    public void Heartbeats_and_health_reports_come_as_often_as_the_shortest_timeout_needs()
    {
        ScriptedReplica leader = Leading(With(20_000) with { HasManualClock = false });
        leader.Step(new ReplicaInput.Greeted(Third, 1000));
        List<object> sent = [];
        for (ReplicaOutput output = leader.Step(new ReplicaInput.Resend()); output.DeadlineNs <= 1000 * Ms;)
        {
            output = leader.TickAt(output.DeadlineNs);
            sent.AddRange(output.Sends.Where(static message => message.To == Third).Select(static message => message.Body));
        }

        Assert.Equal(5, sent.OfType<Heartbeat>().Count());
        Assert.Equal(4, sent.OfType<HealthReport>().Count());
    }

    private static ReplicaOptions With(int timeoutMs) =>
        Defaults with { Raft = Defaults.Raft with { ElectionTimeoutMs = timeoutMs, HeartbeatIntervalMs = timeoutMs / 10 } };

    private static void AssertAbstainsFor(ScriptedReplica member, int ms)
    {
        var request = new VoteRequest(Third, Self, 2, At(9), PreVote: true, LeaderTransfer: false);
        Assert.Empty(Sent<VoteRequest>(member.TickAt((ms - 1) * Ms)));
        Assert.Empty(Sent<VoteReply>(member.Receive(request)));
        member.NowNs = ms * Ms;
        Assert.True(Assert.Single(Sent<VoteReply>(member.Receive(request))).Granted);
    }
}
