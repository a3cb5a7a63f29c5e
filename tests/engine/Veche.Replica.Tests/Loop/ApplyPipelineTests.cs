using Veche.Raft;
using Veche.Replica.Integrity;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Loop;

/// <summary>Which entries the state machine gets at once, from where, and when it counts as stalled.</summary>
public sealed class ApplyPipelineTests
{
    private static readonly ReplicaOptions Watchful = Defaults with { Raft = Defaults.Raft with { StallBoundMs = 1000 } };

    [Theory]
    [InlineData(9, 900, 4)]
    [InlineData(2, 900, 2)]
    [InlineData(9, 300, 3)]
    [InlineData(9, 299, 2)]
    [InlineData(9, 1, 1)]
    public void A_batch_is_committed_durable_and_bounded_but_holds_at_least_one_entry(int maxEntries, int maxBytes, int expected)
    {
        ScriptedReplica follower = Following(Defaults with { MaxEntriesPerApply = maxEntries, MaxBytesPerApply = maxBytes });
        Assert.Null(follower.Append(through: 5, commit: 4).Apply);
        Assert.Equal(Enumerable.Range(1, expected), follower.Persist().Apply!.Select(static entry => (int)entry.Index));
    }

    [Fact]
    public void A_batch_ends_with_a_check_of_the_state()
    {
        ScriptedReplica follower = Following();
        Entry[] entries = EntriesOf(1, 3);
        entries[1] = entries[1] with { Data = StateHasher.Check };
        follower.Receive(new AppendRequest(Second, Self, 1, LogPosition.Zero, 3, 3) { Entries = entries });
        Assert.Equal(2, follower.Persist().Apply!.Count);
        Assert.Equal(3, Assert.Single(follower.Applied(2).Apply!).Index);
    }

    [Theory]
    [InlineData(9, 7, 5)]
    [InlineData(9, 4, 4)]
    [InlineData(2, 7, 3)]
    public void Entries_that_are_not_in_memory_are_read_back_within_the_same_bounds(int maxEntries, long commit, long last)
    {
        ScriptedReplica follower = Following(Defaults with { MaxEntriesPerApply = maxEntries, MaxBytesPerApply = 777 }, LogOf(5), applied: 1);
        follower.Append(through: 7);
        follower.Persist();
        LogRead read = Assert.Single(follower.Hear(commit).LogReads);
        Assert.Equal(new LogRead(2, last, 777, MemberId.None), read);
        Entry[] entries = EntriesOf(2, last);
        Assert.Equal(entries, follower.Step(new ReplicaInput.LogReadDone(read, entries)).Apply!);
    }

    [Fact]
    public void A_log_that_lacks_the_next_entry_stops_the_member()
    {
        ScriptedReplica follower = Following(start: LogOf(5));
        LogRead read = Assert.Single(follower.Hear(commit: 5).LogReads);
        Assert.Throws<InvalidOperationException>(() => follower.Step(new ReplicaInput.LogReadDone(read, [])));
    }

    [Theory]
    [InlineData(4, false)]
    [InlineData(5, true)]
    public void Up_to_four_caches_of_entries_wait_in_memory_for_the_state_machine(long entries, bool isReadBack)
    {
        ScriptedReplica follower = Following(Defaults with { EntryCacheBytes = 100 });
        for (long index = 1; index <= entries; index++)
        {
            follower.Append(index, commit: index);
            follower.Persist();
        }

        Assert.Equal(isReadBack ? new LogRead(2, 4, Defaults.MaxBytesPerApply, MemberId.None) : null, follower.Applied(1).LogReads.SingleOrDefault());
    }

    [Fact]
    public void A_batch_that_was_given_up_for_another_state_does_not_come_again()
    {
        ScriptedReplica follower = Following();
        follower.Append(through: 3, commit: 3);
        follower.Persist();
        follower.Distrust();
        follower.Reseed(Point(2));
        Assert.Equal(3, Assert.Single(follower.Step(new ReplicaInput.Installed(Point(2))).Apply!).Index);
    }

    [Fact]
    public void A_batch_that_takes_longer_than_the_bound_is_an_illness_until_it_is_applied()
    {
        ScriptedReplica follower = Following(Watchful, LogOf(1));
        Assert.Equal(Ailments.None, AilmentsAt(follower, 5000 * Ms));
        follower.Hear(commit: 1);
        Assert.Equal(Ailments.None, AilmentsAt(follower, 6000 * Ms));
        Assert.Equal(Ailments.Apply, AilmentsAt(follower, (6000 * Ms) + 1));
        follower.Applied(1);
        Assert.Equal(Ailments.None, AilmentsAt(follower, 8000 * Ms));
    }

    [Fact]
    public void The_time_of_a_capture_is_no_stall()
    {
        ScriptedReplica follower = Following(Watchful, LogOf(1));
        follower.Hear(commit: 1);
        follower.Step(new ReplicaInput.Capturing(IsUnderWay: true));
        Assert.Equal(Ailments.None, AilmentsAt(follower, 5000 * Ms));
        follower.Step(new ReplicaInput.Capturing(IsUnderWay: false));
        Assert.Equal(Ailments.None, AilmentsAt(follower, 6000 * Ms));
        Assert.Equal(Ailments.Apply, AilmentsAt(follower, 6001 * Ms));
    }

    private static Ailments AilmentsAt(ScriptedReplica follower, long nowNs)
    {
        follower.NowNs = nowNs;
        follower.Hear();
        return follower.Core.Ailments;
    }
}
