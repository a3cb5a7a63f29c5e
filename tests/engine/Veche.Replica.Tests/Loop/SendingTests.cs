using Veche.Raft;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Loop;

/// <summary>When messages leave, and where their entries come from.</summary>
public sealed class SendingTests
{
    private static readonly ReplicaOptions OneByOne = Defaults with { Raft = Defaults.Raft with { MaxEntriesPerAppend = 1 } };

    [Fact]
    public void An_acceptance_leaves_when_its_own_write_is_durable()
    {
        ScriptedReplica follower = Following();
        Assert.Empty(follower.Append(through: 1).Sends);
        long second = follower.Append(through: 2).Writes[0].WriteId;
        follower.Append(through: 3);
        Assert.Equal([1L, 2L], Sent<AppendAccepted>(follower.Step(new ReplicaInput.Persisted(second))).Select(static accepted => accepted.Match));
        Assert.Equal(3, Assert.Single(Sent<AppendAccepted>(follower.Persist())).Match);
    }

    [Fact]
    public void A_durable_vote_is_repeated_at_once_even_after_late_word_of_an_earlier_write()
    {
        var voter = new ScriptedReplica();
        var request = new VoteRequest(Second, Self, 3, LogPosition.Zero, PreVote: false, LeaderTransfer: false);
        long earlier = voter.Receive(request with { Term = 2 }).Writes[0].WriteId;
        voter.Receive(request);
        voter.Persist();
        voter.Step(new ReplicaInput.Persisted(earlier));
        Assert.True(Assert.Single(Sent<VoteReply>(voter.Receive(request))).Granted);
    }

    [Fact]
    public void An_append_carries_exactly_the_entries_that_it_names() => Assert.Equal("2 3 2 3", Carried(Leading(OneByOne).Submit(Commands(2))));

    [Fact]
    public void Followers_that_lack_the_same_entries_share_one_array()
    {
        ScriptedReplica leader = Leading();
        ReplicaOutput output = leader.Submit(Commands(2));
        Assert.All(Sent<AppendRequest>(output), append => Assert.Same(output.Writes[0].Entries, append.Entries));
        leader.Persist();
        leader.Submit(Command(3));
        Assert.Same(Sent<AppendRequest>(Reconnect(leader, Second))[0].Entries, Sent<AppendRequest>(Reconnect(leader, Third))[0].Entries);
    }

    [Theory]
    [InlineData(150_000, "2,3,4")]
    [InlineData(149_999, "")]
    public void Applied_entries_that_a_follower_lacks_stay_in_memory_while_they_fit_the_cache(long cacheBytes, string fromMemory)
    {
        ScriptedReplica leader = Leading(Defaults with { EntryCacheBytes = cacheBytes });
        leader.Submit(Commands(3, bytes: 50_000 - Entry.OverheadBytes));
        leader.Persist();
        leader.AcceptedBy(Second);
        leader.Applied(4);
        Assert.Equal(fromMemory, Carried(Reconnect(leader, Third)));
    }

    [Theory]
    [InlineData(32 << 10, "1,2,3")]
    [InlineData((32 << 10) + 1, "")]
    public void Of_entries_that_no_member_needs_64_KiB_stay_in_memory(int entryBytes, string fromMemory)
    {
        ScriptedReplica member = Following();
        member.Append(through: 2, commit: 2, entryBytes);
        member.Persist();
        member.Applied(2);
        member.Elect();
        Assert.Equal(fromMemory, Carried(member.Rejected()));
    }

    [Fact]
    public void Appends_behind_a_read_of_the_log_keep_their_order()
    {
        (ScriptedReplica leader, LogRead read) = ReadingSecondEntry();
        Assert.Equal(new LogRead(2, 2, long.MaxValue, Third), read);
        ReplicaOutput output = Done(leader, read);
        Assert.Equal("2", Carried(output));
        Assert.Equal("3 4", Carried(Done(leader, Assert.Single(output.LogReads))));
    }

    [Fact]
    public void A_follower_whose_entries_were_compacted_during_the_read_is_probed_again()
    {
        (ScriptedReplica leader, LogRead read) = ReadingSecondEntry();
        Assert.Empty(leader.Step(new ReplicaInput.LogReadDone(read, [])).Sends);
        Assert.Equal(ReplicationState.Probe, leader.Core.FollowerOf(Third)?.State);
    }

    [Fact]
    public void A_read_of_an_earlier_leadership_sends_nothing_and_holds_nothing_up()
    {
        (ScriptedReplica member, LogRead old) = ReadingSecondEntry();
        member.HearNextTerm();
        member.Elect();
        LogRead read = Assert.Single(member.Rejected().LogReads);
        Assert.Empty(Done(member, old).Sends);
        Assert.Equal("1", Carried(Done(member, read)));
        Assert.Empty(Done(member, old).Sends);
    }

    [Theory]
    [InlineData(true, 5)]
    [InlineData(false, 1)]
    public void Replication_goes_on_behind_a_snapshot_that_was_delivered(bool isDelivered, long next)
    {
        var leader = new ScriptedReplica(start: LogOf(2, after: 3), applied: 4);
        leader.Elect();
        Assert.Equal(new SnapshotSend(Third, 2, ForWitness: false), Assert.Single(RejectAll(leader).SnapshotSends));
        leader.Step(new ReplicaInput.SnapshotSent(Third, isDelivered, 4));
        Assert.Equal(new FollowerProgress(Third, 0, next, ReplicationState.Probe, RecentlyActive: true), leader.Core.FollowerOf(Third));
    }

    [Fact]
    public void A_snapshot_that_was_withheld_is_sent_once_the_state_is_verified()
    {
        var leader = new ScriptedReplica(start: LogOf(2, after: 3, Three.WithWitnesses([Third])), applied: 4);
        leader.Elect();
        leader.Step(new ReplicaInput.StateDistrusted(IsReplaced: true));
        Assert.Empty(RejectAll(leader).SnapshotSends);
        leader.Step(new ReplicaInput.StateVerified());
        Assert.Equal(new SnapshotSend(Third, 2, ForWitness: true), Assert.Single(Reconnect(leader, Third).SnapshotSends));
    }

    private static ReplicaOutput RejectAll(ScriptedReplica leader)
    {
        leader.Rejected();
        return leader.Receive(new AppendRejected(Third, Self, 2, leader.Core.FirstIndex - 1, LogPosition.Zero));
    }

    /// <summary>A leader with three entries on disk and a fourth in memory, whose third member has only the first.</summary>
    private static (ScriptedReplica Leader, LogRead Read) ReadingSecondEntry()
    {
        var leader = new ScriptedReplica(OneByOne, LogOf(3), applied: 3);
        leader.Elect();
        Assert.Equal("1", Carried(Done(leader, Assert.Single(leader.Rejected().LogReads))));
        ReplicaOutput output = leader.Receive(new AppendAccepted(Third, Self, 2, 1));
        Assert.Empty(Sent<AppendRequest>(output));
        return (leader, Assert.Single(output.LogReads));
    }

    private static ReplicaOutput Done(ScriptedReplica leader, LogRead read) =>
        leader.Step(new ReplicaInput.LogReadDone(read, EntriesOf(read.FirstIndex, read.LastIndex)));

    private static ReplicaOutput Reconnect(ScriptedReplica leader, MemberId follower)
    {
        leader.Step(new ReplicaInput.Unreachable(follower));
        return leader.Receive(new HeartbeatReply(follower, Self, leader.Core.Term, 0));
    }

    private static string Carried(ReplicaOutput output) =>
        string.Join(' ', Sent<AppendRequest>(output).Select(static append => string.Join(',', append.Entries.Select(static entry => entry.Index))));
}
