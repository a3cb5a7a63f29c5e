using Veche.Raft;
using static Veche.Log.Tests.LogHarness;
using static Veche.Log.Tests.LogLayout;

namespace Veche.Log.Tests;

/// <summary>What opening writes again, and which arrangements of whole records it refuses.</summary>
public sealed class LogRecoveryTests
{
    private readonly RecordingDisk _disk = new();

    [Theory]
    [InlineData((8 << 10) - 1, typeof(ArgumentOutOfRangeException))]
    [InlineData(8 << 10, typeof(LogFullException))]
    [InlineData(1 << 30, typeof(LogFullException))]
    [InlineData((1 << 30) + 1, typeof(ArgumentOutOfRangeException))]
    public void The_size_of_a_segment_is_checked_before_the_disk_is_asked(long bytes, Type refusal) =>
        Assert.Throws(refusal, () => WriteAheadLog.Open(new MemoryDisk { FreeBytes = 0 }, Options with { SegmentBytes = bytes }));

    [Theory]
    [InlineData(4000, First)]
    [InlineData(60_000, Second)]
    public void Only_the_last_batch_is_written_again(int firstBytes, string newest)
    {
        WriteAheadLog log = Open(_disk).Log;
        log.Append(firstBytes);
        log.Append(4000);
        long proven = Used(_disk.Memory);
        log.Append(80, 80);
        Assert.Equal([$"write {newest}", $"sync {newest}", "sync directory"], _disk.ChangesOf(() => Open(_disk)));
        Assert.Equal([(newest, proven, proven + 160)], _disk.Writes);
    }

    [Fact]
    public void A_head_is_written_again_with_the_first_batch_behind_it()
    {
        WriteAheadLog log = Open(_disk).Log;
        log.Append(80);
        log.Append(40_000, 40_000, 80);
        _disk.ChangesOf(() => Open(_disk));
        Assert.Equal([(Second, 0L, HeadBytes + 40_080L)], _disk.Writes);
    }

    [Fact]
    public void A_long_batch_is_written_again_in_pieces()
    {
        WriteAheadLog.Open(_disk, Options with { SegmentBytes = 2100 << 10 }).Log.Append((2 << 20) - HeadBytes);
        _disk.ChangesOf(() => Open(_disk));
        Assert.Equal([(First, 0L, 1L << 20), (First, 1L << 20, 2L << 20)], _disk.Writes);
    }

    [Fact]
    public void A_write_after_a_restart_proves_the_records_before_it()
    {
        Open(_disk).Log.Append(80, 80);
        Open(_disk).Log.Append(80);
        _disk.Overwrite(First, HeadBytes + 80, [0]);
        AssertDamaged($"is damaged at byte {HeadBytes + 80},");
    }

    [Fact]
    public void Term_and_vote_outlast_a_run_that_does_not_write_them()
    {
        foreach (LogWrite write in (LogWrite[])[Vote(3), Entries(1, 1, 1, 0)])
        {
            using WriteAheadLog log = Open(_disk).Log;
            log.Write(write);
            log.Sync();
        }

        Assert.Equal(Vote(3).HardState, Open(_disk).Start.HardState);
    }

    [Fact]
    public void A_segment_with_a_torn_head_is_deleted_durably_and_counted()
    {
        Open(_disk).Log.Dispose();
        _disk.Memory.Replace(Second, [.. Enumerable.Repeat((byte)1, 100)]);
        LogRecovery? recovery = null;
        Assert.Equal([$"delete {Second}", "sync directory"], _disk.ChangesOf(() => recovery = Open(_disk)).Take(2));
        Assert.Equal(100, recovery!.TornTailBytesCut);
        Assert.Equal([Copy, First], _disk.OpenFiles);
    }

    [Fact]
    public void A_short_and_torn_first_segment_is_a_new_log()
    {
        _disk.Memory.Replace(First, FirstHead.Encode().AsSpan(0, 104));
        Assert.Equal((First, (long)HeadBytes), Open(_disk).End);
    }

    [Fact]
    public void A_first_segment_with_one_record_needs_its_head()
    {
        _disk.Memory.Replace(First, [.. new byte[HeadBytes], .. RecordOf(RecordType.Entry, 1, 1)]);
        AssertDamaged("has records but its head is damaged");
    }

    [Fact]
    public void A_lost_head_is_damage_unless_its_records_continue_the_file_before()
    {
        byte[] misplaced = RecordOf(RecordType.Entry, 1, 1, before: 9);
        _disk.Memory.Replace(First, [.. FirstHead.Encode(), .. misplaced]);
        _disk.Memory.Replace(Second, [.. new byte[HeadBytes], .. RecordOf(RecordType.Entry, 2, 1, durable: BitConverter.ToUInt64(misplaced, 32))]);
        AssertDamaged("has records but its head is damaged");
    }

    [Theory]
    [InlineData(3, 0ul)]
    [InlineData(2, 1ul)]
    public void A_segment_follows_by_its_number_and_by_its_running_hash(long sequence, ulong chain)
    {
        _disk.Memory.Replace(First, FirstHead.Encode());
        _disk.Memory.Replace(Segment.NameOf(sequence), (FirstHead with { Sequence = sequence, Chain = chain }).Encode());
        AssertDamaged("does not follow the records before it");
    }

    [Fact]
    public void Only_the_newest_segment_may_end_in_the_middle_of_a_write()
    {
        _disk.Memory.Replace(First, [.. FirstHead.Encode(), .. RecordOf(RecordType.Entry, 1, 1, endsWrite: false)]);
        _disk.Memory.Replace(Second, (FirstHead with { Sequence = 2 }).Encode());
        AssertDamaged("ends in the middle of a write");
    }

    [Fact]
    public void A_whole_record_that_skips_an_index_is_damage()
    {
        _disk.Memory.Replace(First, [.. FirstHead.Encode(), .. RecordOf(RecordType.Entry, 2, 1)]);
        AssertDamaged("is whole but makes no sense");
    }

    [Fact]
    public void A_head_without_records_is_written_again()
    {
        WriteAheadLog log = Open(_disk).Log;
        log.Append(80);
        log.Append(40_000, 40_000);
        _disk.Overwrite(Second, HeadBytes, new byte[40_000]);
        _disk.ChangesOf(() => Open(_disk));
        Assert.Equal([(Second, 0L, (long)HeadBytes)], _disk.Writes);
    }

    /// <summary>The refusal leaves every file closed and unchanged.</summary>
    private void AssertDamaged(string finding)
    {
        string[] open = [.. _disk.OpenFiles];
        Assert.Empty(_disk.ChangesOf(() => Assert.Contains(finding, Assert.Throws<LogDamagedException>(() => Open(_disk)).Finding, StringComparison.Ordinal)));
        Assert.Equal(open, _disk.OpenFiles);
    }
}
