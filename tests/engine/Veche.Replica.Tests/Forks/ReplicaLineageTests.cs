using Veche.Raft;
using static Veche.Replica.Tests.Forks.WrittenLogs;

namespace Veche.Replica.Tests.Forks;

/// <summary>How a replica keeps its lineage, and whom it hears by it. A message without a log is of an earlier release.</summary>
public sealed class ReplicaLineageTests
{
    private static readonly MemberId Self = new(1);
    private static readonly MemberId Second = new(2);
    private static readonly MemberId Third = new(3);
    private static readonly Configuration Three = Configuration.Of([Self, Second, Third]);

    private Replica _replica = null!;

    [Theory]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public void A_leader_of_an_earlier_term_is_only_outdated(long term, bool isFork)
    {
        foreach (Message message in new Message[] { new Heartbeat(Second, Self, term, 0, 1), new AppendRequest(Second, Self, term, new(1, 2), 1, 0) })
        {
            Start("2a 3b", committed: 2);
            Hear(message, "2a 2a");
            Assert.Equal(isFork ? Second : MemberId.None, _replica.ForkedLeader);
        }
    }

    [Theory]
    [InlineData("2a 2a", 1)]
    [InlineData("2a 3c", 0)]
    public void A_candidate_that_is_behind_gets_its_refusal_and_one_of_a_fork_no_answer(string log, int answers)
    {
        Start("2a 3b", committed: 2);
        Assert.Equal(answers, Hear(new VoteRequest(Second, Self, 9, EntriesOf(log)[^1].Position, PreVote: true, LeaderTransfer: false), log).Sends.Count);
    }

    [Fact]
    public void A_forked_leader_is_remembered_until_a_new_leader_is_followed()
    {
        Start("2a", committed: 1);
        PeerMessage heartbeat = PeerMessage.Of(new Heartbeat(Second, Self, 3, 0, 1)) with { Lineage = LineageOf("2a 3b") };
        Step(new ReplicaInput.Received(heartbeat));
        Hear(new Heartbeat(Third, Self, 4, 0, 1), "4c");
        Step(new ReplicaInput.Received(heartbeat));
        Assert.Equal((Second, Third), (_replica.Core.Leader, _replica.ForkedLeader));
        Hear(new Heartbeat(Third, Self, 5, 0, 1), "2a 5d");
        Assert.Equal((Third, MemberId.None), (_replica.Core.Leader, _replica.ForkedLeader));
    }

    [Fact]
    public void Without_a_saved_lineage_a_second_leader_of_a_term_breaks_an_invariant()
    {
        Start("2a", committed: 1, guards: false);
        Hear(new Heartbeat(Second, Self, 3, 0, 1), null);
        Assert.Throws<InvariantBrokenException>(() => Hear(new Heartbeat(Third, Self, 3, 0, 1), null));
    }

    [Fact]
    public void Only_the_leader_commits_by_a_notice()
    {
        Start("2a 3b 3b", committed: 1);
        Hear(new Heartbeat(Second, Self, 3, 0, 1), "2a 3b 3b");
        Hear(new DurableNotice(Third, Self, 3, 3), null);
        Hear(new DurableNotice(Third, Self, 4, 3), null);
        Assert.Equal((1L, Second), (_replica.Core.CommitIndex, _replica.Core.Leader));
    }

    [Theory]
    [InlineData("2a", false)]
    [InlineData("2?", true)]
    public void A_leader_needs_no_proof_for_a_learner_or_for_a_log_of_unknown_writers(string log, bool isVoter)
    {
        Start(log, committed: 1, isVoter ? Configuration.Of([Self]) : Configuration.Of([Second], [Self]));
        Hear(new Heartbeat(Second, Self, 8, 0, 1), "- - 8b");
        Assert.Equal(Second, _replica.Core.Leader);
    }

    [Fact]
    public void No_snapshot_is_taken_while_suspended_or_from_a_second_leader()
    {
        Start("2?", committed: 1);
        Step(new ReplicaInput.Suspend(true));
        Assert.Empty(Snapshot(Second, 3).Writes);
        Step(new ReplicaInput.Suspend(false));
        Hear(new Heartbeat(Second, Self, 3, 0, 1), null);
        Assert.Empty(Snapshot(Third, 3).Writes);
        AssertLineage("- - - 3?", Snapshot(Third, 4).Lineage);
    }

    [Fact]
    public void A_state_that_was_asked_for_may_come_from_any_member()
    {
        Start("2a 3b 3b 3b", committed: 4);
        Step(new ReplicaInput.StateDistrusted(IsReplaced: false));
        Assert.Empty(Snapshot(Third, Replica.ReseedTerm).Declined);
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public void A_commit_beyond_the_log_shows_lost_entries_also_within_one_term(long commit, bool hasLost)
    {
        Start("2a 2a", committed: 1);
        Assert.Equal(hasLost, Hear(new Heartbeat(Second, Self, 2, commit, 1), "2a 2a 2a").HasLostEntries);
    }

    [Fact]
    public void The_lineage_follows_each_append_and_learns_the_writers_from_a_leader_that_knows_them()
    {
        Start("2a", committed: 1);
        AssertLineage("2a 3? 4?", Append("2a 3? 4?", after: 1, term: 5, null).Lineage);
        AssertLineage("2a 3? 4? 5?", Append("2a 3? 4? 5?", after: 3, term: 5, null).Lineage);
        AssertLineage("2a 3? 5?", Append("2a 3? 5?", after: 2, term: 6, null).Lineage);
        Assert.Null(Append("2a 3? 5? 5?", after: 3, term: 7, "- - - - - 7d").Lineage);

        // Only an append shows that the leader's log is this one.
        Assert.Null(Hear(new Heartbeat(Second, Self, 8, 0, 1), "2a 3b 5c 5c 5c 8e").Lineage);
        AssertLineage("2a 3b 5c", Append("2a 3b 5c 5c 5c", after: 4, term: 8, "2a 3b 5c 5c 5c 8e").Lineage);
        AssertLineage("2a 3b 5c", _replica.Lineage);
    }

    [Fact]
    public void A_leader_writes_under_its_own_run_id_and_steps_down_when_it_is_suspended()
    {
        Start("2a", committed: 1, Configuration.Of([Self]));
        Step(new ReplicaInput.Campaign());
        AssertLineage("2a 3s", _replica.Lineage);
        Step(new ReplicaInput.Suspend(true));
        Assert.NotEqual(Role.Leader, _replica.Core.Role);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_requests_carry_a_lineage_and_only_one_that_is_saved(bool isSaved)
    {
        Start("2a", committed: 1, guards: isSaved);
        Assert.Null(Assert.Single(Hear(new Heartbeat(Second, Self, 2, 0, 1), "2a").Sends).Lineage);
        Hear(new FailoverNotice(Second, Self, 2, ReadsByLease: false), log: null);
        Assert.Equal(isSaved, Step(new ReplicaInput.Campaign()).Sends[0].Lineage is not null);
    }

    private void Start(string log, long committed, Configuration? members = null, bool guards = true) => _replica = new(
        new ReplicaOptions { Raft = new RaftOptions { Id = Self, Seed = 's' - 1 }, SavedLineage = guards ? LineageOf(log) : null },
        new RaftStart
        {
            Base = new SnapshotPoint(LogPosition.Zero, members ?? Three),
            HardState = new HardState(EntriesOf(log)[^1].Term, MemberId.None),
            Entries = [.. EntriesOf(log).Select(static entry => new EntrySummary(entry.Index, entry.Term, entry.SizeBytes))],
            CommittedIndex = committed,
        },
        LogPosition.Zero,
        forwardEpoch: 1,
        nowNs: -1_000_000_000);

    private ReplicaOutput Append(string log, int after, long term, string? told)
    {
        Entry[] entries = EntriesOf(log);
        return Hear(new AppendRequest(Second, Self, term, entries[after - 1].Position, entries.Length, 0) { Entries = entries[after..] }, told);
    }

    private ReplicaOutput Snapshot(MemberId from, long term) => Step(new ReplicaInput.SnapshotReceived(from, term, new SnapshotPoint(new(4, 3), Three)));

    private ReplicaOutput Hear(Message message, string? log) =>
        Step(new ReplicaInput.Received(PeerMessage.Of(message) with { Lineage = log is null ? null : LineageOf(log) }));

    /// <summary>Each write is durable at once.</summary>
    private ReplicaOutput Step(ReplicaInput input)
    {
        var output = new ReplicaOutput();
        _replica.Step(input, 0, output);
        for (int i = 0; i < output.Writes.Count; i++)
        {
            _replica.Step(new ReplicaInput.Persisted(output.Writes[i].WriteId), 0, output);
        }

        output.Sends.RemoveAll(static sent => sent.Body is Health.HealthReport);
        return output;
    }
}
