using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>What the core demands of its caller, and what it reports after a step.</summary>
public sealed class CallerContractTests
{
    [Theory]
    [InlineData(10, 1, null, null, null)]
    [InlineData(600_000, 60_000, null, null, null)]
    [InlineData(100, 20, 0, 100, null)]
    [InlineData(100, 10, 99, null, null)]
    [InlineData(9, 1, null, null, "ElectionTimeoutMs is")]
    [InlineData(600_001, 1, null, null, "ElectionTimeoutMs is")]
    [InlineData(100, 0, null, null, "HeartbeatIntervalMs is")]
    [InlineData(600_000, 60_001, null, null, "HeartbeatIntervalMs is")]
    [InlineData(99, 20, null, null, "five times")]
    [InlineData(100, 10, -1, null, "LeaseClockDriftBoundMs is")]
    [InlineData(100, 10, 100, null, "LeaseClockDriftBoundMs is")]
    [InlineData(100, 10, null, 99, "StallBoundMs is")]
    public void Each_duration_has_its_range(int electionMs, int heartbeatMs, int? driftMs, int? stallMs, string? reason)
    {
        RaftOptions options = DefaultOptions with
        {
            ElectionTimeoutMs = electionMs, HeartbeatIntervalMs = heartbeatMs, LeaseClockDriftBoundMs = driftMs, StallBoundMs = stallMs, CheckQuorum = true,
        };
        Assert.Contains(reason ?? "accepted", Record.Exception(() => new CoreHarness(options: options))?.Message ?? "accepted", StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_needs_an_id_and_leases_need_check_quorum()
    {
        Assert.Throws<ArgumentException>((DefaultOptions with { Id = MemberId.None }).Validate);
        Assert.Throws<ArgumentException>((DefaultOptions with { LeaseClockDriftBoundMs = 1 }).Validate);
    }

    [Theory]
    [InlineData(2, 1)]
    [InlineData(1, 2)]
    public void A_log_with_a_gap_or_beyond_the_term_is_refused(long index, long term) => Assert.Throws<ArgumentException>(
        () => new CoreHarness(start: StartWith(3, new HardState(1, MemberId.None)) with { Entries = [new EntrySummary(index, term, 1)] }));

    [Fact]
    public void Only_a_leader_takes_proposals_changes_and_transfers()
    {
        var node = new CoreHarness();
        Assert.Equal(Refusal.NotLeader, node.Propose("a").Refusal);
        Assert.Equal(Refusal.NotLeader, node.Change(ConfigurationOperation.AddLearner, M(4)).Refusal);
        Assert.Equal(Refusal.NotLeader, node.Step(new RaftInput.TransferLeadership(M(2))).Refusal);
    }

    [Fact]
    public void A_new_term_leader_or_configuration_is_reported_once()
    {
        var node = new CoreHarness();
        Assert.True(node.AskForVote(M(2), 1) is { LeadershipChanged: true, ConfigurationChanged: false });
        Assert.True(node.Receive(new Heartbeat(M(2), Self, 1, 0, 0)) is { LeadershipChanged: true, ConfigurationChanged: false });
        Assert.True(node.AppendConfiguration(Voters(4)) is { LeadershipChanged: false, ConfigurationChanged: true });
        Assert.True(node.Persist() is { LeadershipChanged: false, ConfigurationChanged: false });
    }

    [Fact]
    public void A_leader_wants_a_tick_for_the_first_of_heartbeat_quorum_check_and_end_of_a_transfer()
    {
        CoreHarness node = LeaderOf(Voters(3));
        Assert.Equal(10_000_000, node.Wait(2).DeadlineNs);
        node.Step(new RaftInput.TransferLeadership(M(2)));
        Assert.Equal(100_000_000, node.Wait(93).DeadlineNs);
        Assert.Equal(102_000_000, node.Wait(5).DeadlineNs);
        Assert.Equal(105_000_000, node.Wait(2).DeadlineNs);
    }

    [Fact]
    public void A_cleared_output_is_like_a_new_one()
    {
        var output = new RaftOutput
        {
            Write = new LogWrite { WriteId = 1 },
            Messages = { new Outgoing(new TimeoutNow(Self, M(2), 1), 0) },
            SnapshotsNeeded = { M(2) },
            InstallSnapshot = StartWith(3).Base,
            Reads = { new ReadOutcome(1, 1, Refusal.None) },
            Refusal = Refusal.NotLeader,
            FirstProposedIndex = 1,
            ConfigurationChanged = true,
            LeadershipChanged = true,
            Recovered = true,
            DeadlineNs = 1,
        };
        output.Clear();
        Assert.Equivalent(new RaftOutput(), output, strict: true);
    }
}
