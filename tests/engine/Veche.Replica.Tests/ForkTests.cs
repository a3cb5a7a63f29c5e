using Veche.Log;
using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Forks;

namespace Veche.Replica.Tests;

/// <summary>A log is written as one word for each entry: its term, and a letter for the process that led it, or "?" when that is not known.</summary>
public sealed class ForkTests
{
    private static readonly MemberId Self = new(1);
    private static readonly MemberId Other = new(2);
    private static readonly Configuration Three = Configuration.Of([Self, Other, new MemberId(3)]);

    [Theory]
    [InlineData("2a 2a", 2, "2a 2a 3b", true)]
    [InlineData("2a 2a", 1, "2a 3b", true)]
    [InlineData("2? 2?", 2, "2a 2a 3b", true)]
    [InlineData("2a 2a", 2, "2a 3b", false)]
    [InlineData("2? 2?", 2, "2? 3b", false)]
    [InlineData("2a 3b", 2, "2a 3c 4d", false)]
    [InlineData("2a 3b", 1, "2a 3c 4d", false)]
    public void A_member_follows_and_elects_only_one_that_has_what_it_has_committed(string own, long committed, string other, bool isAccepted)
    {
        LogPosition last = LogOf(other)[^1];
        ReplicaOutput vote = Hear(Start(own, committed, Three), new VoteRequest(Other, Self, 9, last, PreVote: true, LeaderTransfer: false), other);
        Assert.Equal(isAccepted, vote.Sends.Exists(static sent => sent.Body is VoteReply { Granted: true }));

        Replica replica = Start(own, committed, Three);
        Hear(replica, new Heartbeat(Other, Self, last.Term, 0, 1), other);
        Assert.Equal(isAccepted ? Other : MemberId.None, replica.Core.Leader);
        Assert.Equal(isAccepted, TakesSnapshot(replica));
    }

    [Fact]
    public void A_member_that_both_sides_call_in_one_term_follows_the_first_and_keeps_running()
    {
        var second = new MemberId(3);
        Replica replica = Start("2a", committed: 1, Three);
        Hear(replica, new Heartbeat(Other, Self, 8, 0, 1), "2a 8b");
        Assert.Empty(Hear(replica, new Heartbeat(second, Self, 8, 0, 1), "2a 8c").Sends);
        Assert.Equal((Other, second), (replica.Core.Leader, replica.ForkedLeader));
    }

    [Theory]
    [InlineData("2a 3b 3b", 3)]
    [InlineData("2a 3c 3c", 1)]
    public void A_leader_of_another_history_commits_nothing_by_a_notice(string later, long committed)
    {
        Replica replica = Start("2a 3b 3b", committed: 1, Three);
        Hear(replica, new Heartbeat(Other, Self, 3, 0, 1), "2a 3b 3b");
        Hear(replica, new Heartbeat(Other, Self, 3, 0, 2), later);
        Hear(replica, new DurableNotice(Other, Self, 3, 3), later);
        Assert.Equal(committed, replica.Core.CommitIndex);
    }

    [Fact]
    public void A_snapshot_is_declined_before_the_lineage_of_its_sender_is_known() => Assert.False(TakesSnapshot(Start("2a 2a", 2, Three)));

    [Theory]
    [InlineData("2a 3b")]
    [InlineData("- - - 7? 8b")]
    public void The_only_voter_keeps_its_whole_log_from_a_leader_without_proof(string other)
    {
        Replica replica = Start("2a 2a", committed: 0, Configuration.Of([Self]));
        Hear(replica, new Heartbeat(Other, Self, 8, 0, 1), other);
        Assert.Equal(Other, replica.ForkedLeader);
    }

    [Theory]
    [InlineData("2a")]
    [InlineData("2a 2a 2a")]
    public void An_older_copy_commits_nothing_and_never_votes_again(string own)
    {
        Replica replica = Start(own, committed: 1, Three);
        Assert.True(Hear(replica, new Heartbeat(Other, Self, 3, 3, 1), "2a 3b 3b").HasLostEntries);
        replica.Step(new ReplicaInput.Suspend(false), 0, new ReplicaOutput());
        Assert.Empty(Hear(replica, new VoteRequest(Other, Self, 9, new LogPosition(3, 3), PreVote: true, LeaderTransfer: false), "2a 3b 3b").Sends);
        Assert.Equal(1, replica.Core.CommitIndex);
    }

    [Theory]
    [InlineData("2a 3b", "2a 3b 3b", true)]
    [InlineData("2a 3b 3b", "2a 3b", false)]
    [InlineData("2a 3b 3b", "2a 3b 4c 4c", false)]
    [InlineData("2a 3b", "2a 3c 3c", false)]
    [InlineData("2? 2?", "2? 2? 3b", false)]
    public void Only_a_history_that_continues_a_log_can_remove_its_member_or_delete_its_copy(string own, string other, bool isProved)
    {
        long last = LogOf(own).Length;
        Assert.Equal(isProved, new StoppedLog(LineageOf(own), last).IsContainedIn(LineageOf(other), LogOf(other).Length));

        var state = new AutopilotState(Self) { Phase = AutopilotPhase.Member, ClusterId = 7, MemberAt = 1 };
        var view = new MemberView(Three, [], MemberId.None, 3, last) { HasEntries = true, Lineage = LineageOf(own), LastIndex = last, SettledIndex = last };
        var report = new AutopilotReport(state with { Id = Other }, "token", "b", 3, new(AutopilotActivity.Idle, string.Empty))
        {
            CommitIndex = LogOf(other).Length, Lineage = LineageOf(other), Members = [new(Other, "b")],
        };
        Assert.Equal(isProved ? DepartureReason.Removed : null, Departure.Of(state, view, new Survey([report])));
    }

    [Fact]
    public void A_lineage_file_survives_any_changed_byte_and_proves_nothing_when_both_copies_are_damaged()
    {
        Lineage lineage = LineageOf("2a 2a 3b");
        var disk = new MemoryDisk();
        LineageFile.Write(disk, LineageOf("2a 4c 5d"));
        for (int offset = 0; offset < 8 + lineage.Write().Length; offset++)
        {
            LineageFile.Write(disk, lineage);
            Assert.True(LineageFile.Read(disk).IsSameAs(lineage));
            using IDiskFile file = disk.Open(LineageFile.Name);
            byte[] one = new byte[1];
            file.Read(offset, one);
            file.Write(offset, [(byte)~one[0]]);
            Assert.True(LineageFile.Read(disk).IsSameAs(lineage));
            file.Write(offset + 8 + lineage.Write().Length, [(byte)~one[0]]);
            Assert.Same(Lineage.Empty, LineageFile.Read(disk));
        }
    }

    [Fact]
    public void A_lineage_forgets_its_oldest_terms()
    {
        Lineage lineage = LineageOf(string.Join(' ', Enumerable.Range(1, Lineage.MaxTerms + 1).Select(static term => $"{term}a")));
        Lineage sent = Lineage.TryRead(lineage.Write())!;
        Assert.Equal(HistoryMatch.Unknown, sent.Compare(LineageOf("1a 2a"), 1));
        Assert.Equal(HistoryMatch.Same, sent.Compare(LineageOf("1a 2a"), 2));
    }

    private static LogPosition[] LogOf(string log) => [.. log.Split(' ').Select(static (word, i) =>
        new LogPosition(i + 1, word == "-" ? 0 : long.Parse(word[..^1], System.Globalization.CultureInfo.InvariantCulture)))];

    private static Lineage LineageOf(string log) => LogOf(log).Zip(log.Split(' '))
        .Aggregate(Lineage.Empty, static (lineage, entry) => lineage.Append(entry.First, entry.Second[^1] == '?' ? 0ul : entry.Second[^1]));

    private static Replica Start(string log, long committed, Configuration members) => new(
        new ReplicaOptions { Raft = new RaftOptions { Id = Self, Seed = 1 }, SavedLineage = LineageOf(log) },
        new RaftStart
        {
            Base = new SnapshotPoint(LogPosition.Zero, members),
            HardState = new HardState(LogOf(log)[^1].Term, MemberId.None),
            Entries = [.. LogOf(log).Select(static entry => new EntrySummary(entry.Index, entry.Term, 32, null))],
            CommittedIndex = committed,
        },
        LogPosition.Zero,
        forwardEpoch: 1,
        nowNs: -1_000_000_000);

    private static ReplicaOutput Hear(Replica replica, Message message, string log)
    {
        var output = new ReplicaOutput();
        replica.Step(new ReplicaInput.Received(PeerMessage.Of(message) with { Lineage = LineageOf(log) }), 0, output);
        return output;
    }

    private static bool TakesSnapshot(Replica replica)
    {
        var output = new ReplicaOutput();
        replica.Step(new ReplicaInput.SnapshotReceived(Other, 9, new SnapshotPoint(new LogPosition(50, 9), Three)), 0, output);
        return output.Writes.Exists(static write => write.Reset is not null);
    }
}
