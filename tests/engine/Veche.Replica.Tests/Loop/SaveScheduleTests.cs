using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Loop;

/// <summary>When the state is saved, and how far the log is compacted then. Entries have 100 bytes unless a test says otherwise.</summary>
public sealed class SaveScheduleTests
{
    private static readonly ReplicaOptions Eager = Defaults with { SnapshotEntries = 3, TrailingEntries = 0 };

    [Theory]
    [InlineData(3, 9000, "3 6 9")]
    [InlineData(99, 400, "4 8")]
    [InlineData(99, 401, "5")]
    [InlineData(99, 0, "1 2 3 4 5 6 7 8 9")]
    public void A_save_is_due_after_so_many_entries_or_bytes(long entries, long bytes, string expected) =>
        Assert.Equal(expected, Saves(Following(Defaults with { SnapshotEntries = entries, SnapshotBytes = bytes }, LogOf(9))));

    [Theory]
    [InlineData((16 << 20) - 1, "2 4 6 8")]
    [InlineData(16 << 20, "2 6")]
    [InlineData((16 << 20) + 1, "2 7")]
    public void A_large_state_is_saved_again_when_the_log_has_grown_by_its_size(long snapshotBytes, string expected) =>
        Assert.Equal(expected, Saves(Following(Defaults with { SnapshotEntries = 2 }, LogOf(9, entryBytes: 4 << 20)), snapshotBytes));

    [Fact]
    public void A_failed_save_compacts_nothing_and_is_retried_when_the_next_is_due()
    {
        ScriptedReplica follower = Following(Eager, LogOf(9), applied: 1);
        Assert.True(follower.CatchUp(4).SaveState);
        ReplicaOutput output = follower.Step(new ReplicaInput.StateSaved(0));
        Assert.Null(output.Compact);
        Assert.False(output.SaveState);
        Assert.Equal("7", Saves(follower));
    }

    [Fact]
    public void A_save_on_request_happens_once_and_after_the_one_under_way()
    {
        ScriptedReplica follower = Following(start: LogOf(9), applied: 1);
        Assert.True(follower.Step(new ReplicaInput.SaveWanted()).SaveState);
        Assert.False(follower.Step(new ReplicaInput.SaveWanted()).SaveState);
        Assert.True(follower.Step(new ReplicaInput.StateSaved(1)).SaveState);
        Assert.False(follower.Step(new ReplicaInput.StateSaved(1)).SaveState);
    }

    [Theory]
    [InlineData(1, "4 7")]
    [InlineData(5, "8")]
    public void Entries_are_counted_from_a_state_that_was_installed(long installed, string expected)
    {
        ScriptedReplica follower = Following(Defaults with { SnapshotEntries = 3 }, LogOf(9));
        follower.CatchUp(3);
        follower.Step(new ReplicaInput.StateSaved(3));
        follower.Distrust();
        follower.Hear(commit: 5);
        follower.Reseed(Point(installed));
        follower.Step(new ReplicaInput.Installed(Point(installed)));
        Assert.Equal(expected, Saves(follower));
    }

    [Fact]
    public void A_state_that_is_being_replaced_is_not_saved_and_keeps_its_log()
    {
        ScriptedReplica follower = Following(Eager with { LogIsRead = true }, LogOf(9));
        Assert.Null(CompactedAfterSave(follower, 3));
        follower.Distrust();
        Assert.False(follower.Step(new ReplicaInput.SaveWanted()).SaveState);
        Assert.Null(follower.Step(new ReplicaInput.LogTaken(3)).Compact);
    }

    [Theory]
    [InlineData(99, 800, null)]
    [InlineData(99, 799, 1L)]
    [InlineData(99, 300, 5L)]
    [InlineData(99, 299, 6L)]
    [InlineData(99, 99, 8L)]
    [InlineData(8, 9000, null)]
    [InlineData(7, 9000, 1L)]
    public void As_many_entries_stay_as_both_bounds_allow(long entries, long bytes, long? through) =>
        Assert.Equal(through, CompactedAfterSave(Following(Eager with { TrailingEntries = entries, TrailingBytes = bytes }, LogOf(9)), 8));

    [Fact]
    public void Entries_after_a_snapshot_on_its_way_stay_until_a_save_after_its_end()
    {
        ScriptedReplica member = Following(Eager, LogOf(12), applied: 3);
        member.Step(new ReplicaInput.SnapshotSending(Second, 3));
        member.Step(new ReplicaInput.SnapshotSending(Third, 2));
        Assert.Equal(2, CompactedAfterSave(member, 6));
        Assert.Null(member.Step(new ReplicaInput.SnapshotSent(Third, Delivered: true, 2)).Compact);
        Assert.Equal(3, CompactedAfterSave(member, 9));
        member.HearNextTerm();
        Assert.Equal(12, CompactedAfterSave(member, 12));
    }

    [Theory]
    [InlineData(1, null, 100, 1L)]
    [InlineData(1, null, 101, null)]
    [InlineData(3, null, 300, 3L)]
    [InlineData(3, 2L, 300, 2L)]
    public void A_long_log_is_compacted_at_the_start_as_far_as_the_state_is_saved(long applied, long? saved, long snapshotBytes, long? through)
    {
        var member = new ScriptedReplica(Eager with { SnapshotBytes = snapshotBytes, SavedIndex = saved }, LogOf(9), applied);
        Assert.Equal(through is { } index ? Point(index) : null, member.TickAt(0).Compact);
        Assert.Equal(through ?? 0, member.Core.FirstIndex - 1);
    }

    private static long? CompactedAfterSave(ScriptedReplica follower, long index)
    {
        Assert.True(follower.CatchUp(index).SaveState);
        return follower.Step(new ReplicaInput.StateSaved(index)).Compact?.Position.Index;
    }

    /// <summary>Applies the rest of the log entry by entry, and returns the indexes at which the state was saved.</summary>
    private static string Saves(ScriptedReplica follower, long snapshotBytes = 0)
    {
        List<long> saves = [];
        for (long index = follower.Replica.Applied.Index + 1; index <= follower.Core.LastPosition.Index; index++)
        {
            if (follower.CatchUp(index).SaveState)
            {
                saves.Add(index);
                follower.Step(new ReplicaInput.StateSaved(index) { SnapshotBytes = snapshotBytes });
            }
        }

        return string.Join(' ', saves);
    }
}
