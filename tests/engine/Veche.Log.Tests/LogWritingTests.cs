using Veche.Raft;
using static Veche.Log.Tests.LogHarness;
using static Veche.Log.Tests.LogLayout;

namespace Veche.Log.Tests;

/// <summary>What writing, compacting and closing do to the disk, and in which order.</summary>
public sealed class LogWritingTests : IDisposable
{
    private readonly RecordingDisk _disk = new();
    private readonly WriteAheadLog _log;

    public LogWritingTests() => _log = Open(_disk).Log;

    public void Dispose() => _log.Dispose();

    [Fact]
    public void The_copy_and_the_old_segment_are_durable_before_the_next_segment_has_a_name()
    {
        _log.PrepareNextSegment();
        _log.Append(40_000);
        _log.Write(Vote(1));
        Assert.Equal(
            [
                $"write {Copy}", $"sync {Copy}", $"write {First}", $"sync {First}",
                $"rename {Spare} to {Second}", "sync directory", $"write {Second}", $"sync {Second}",
            ],
            _disk.ChangesOf(() => _log.Append(40_000)));
        Assert.Empty(_disk.ChangesOf(_log.Sync));
        Assert.Equal(2 * Options.SegmentBytes, _log.SizeBytes);
    }

    [Theory]
    [InlineData("entry")]
    [InlineData("cut")]
    [InlineData("reset")]
    [InlineData("compaction")]
    public void The_end_of_a_segment_is_kept_for_term_and_vote(string change)
    {
        int size = Record.SizeOf(change is "entry" or "cut" ? 0 : ConfigurationEntry.Encode(Members).Length);
        foreach (int excess in (int[])[0, 8])
        {
            var disk = new MemoryDisk();
            using WriteAheadLog log = Open(disk).Log;
            log.Append(EndOfEntries - HeadBytes - 48 - size + excess);
            log.Write(Vote(1));
            Change(log, change);
            Assert.Equal(excess > 0, disk.Exists(Second));
        }
    }

    [Theory]
    [InlineData(85, 1)]
    [InlineData(86, 0)]
    public void Votes_and_the_mark_of_a_clean_end_fill_a_segment_to_its_last_byte(int votes, int marks)
    {
        _log.Append((64 << 10) - HeadBytes - (86 * 48));
        for (int term = 1; term <= votes; term++)
        {
            _log.Write(Vote(term));
        }

        _log.Sync();
        _disk.ChangesOf(_log.Dispose);
        Assert.Equal(marks, _disk.Writes.Count);
        Assert.Equal((First, 64L << 10), Open(_disk).End);
    }

    [Theory]
    [InlineData("reset")]
    [InlineData("compaction")]
    public void The_next_head_repeats_the_new_base(string change)
    {
        _log.Write(Vote(3));
        _log.Append(40_000);
        Change(_log, change, OtherMembers);
        _log.Append(48, 40_000);
        SegmentHeader head = SegmentHeader.TryDecode(_disk.Memory.ReadAll(Second), Second)!;
        Assert.Equal((2L, 3L, 2L), (head.Sequence, head.HardState.Term, head.Last.Index));
        Assert.Equal(new SnapshotPoint(new LogPosition(1, 1), OtherMembers), head.Base);
    }

    [Fact]
    public void A_cut_alone_is_durable()
    {
        _log.Append(48, 48);
        Change(_log, "cut");
        Assert.Equal(LogPosition.Zero, Open(_disk.Memory.Crash(static () => false)).Log.Last);
    }

    [Fact]
    public void A_reset_forgets_the_places_of_entries_with_higher_indexes()
    {
        for (int term = 1; term <= 6; term++)
        {
            _log.Write(Entries(term, term, term, 0));
        }

        _log.Write(new LogWrite { WriteId = 7, Reset = new SnapshotPoint(new LogPosition(1, 7), Members), Entries = Entries(7, 2, 8, 0).Entries });
        Assert.Equal([null, 7, 8, null], Enumerable.Range(0, 4).Select(index => _log.PositionAt(index)?.Term));
    }

    [Fact]
    public void A_refused_or_empty_change_writes_nothing()
    {
        _log.Append(48, 48);
        _log.Compact(new LogPosition(1, 1), Members);
        Entry[] withHole = [new Entry(3, 1, EntryKind.NoOp, default), new Entry(5, 1, EntryKind.NoOp, default)];
        Assert.Empty(_disk.ChangesOf(() =>
        {
            Assert.Throws<ArgumentException>(() => _log.Write(new LogWrite { WriteId = 1, Entries = withHole }));
            Assert.Throws<ArgumentException>(() => _log.Write(new LogWrite { WriteId = 1, KeepThrough = 0 }));
            Assert.Throws<ArgumentException>(() => _log.Write(new LogWrite { WriteId = 1, KeepThrough = 3 }));
            Assert.Throws<ArgumentException>(() => _log.Write(new LogWrite { WriteId = 1, KeepThrough = 2, Reset = Options.InitialBase }));
            Assert.Throws<ArgumentException>(() => _log.Compact(new LogPosition(2, 2), Members));
            Assert.Throws<ArgumentException>(() => _log.Compact(new LogPosition(3, 1), Members));
            _log.Compact(new LogPosition(1, 1), Members);
            _log.Write(new LogWrite { WriteId = 1 });
            _log.Sync();
        }));
    }

    [Fact]
    public void A_compaction_is_durable_before_files_are_closed_and_deleted()
    {
        _log.Append(40_000, 40_000, 40_000);
        Assert.Equal(
            [$"write {Third}", $"sync {Third}", $"delete {First}", $"delete {Second}", "sync directory"],
            _disk.ChangesOf(() => _log.Compact(_log.Last, Members)));
        Assert.Equal([Copy, Third], _disk.OpenFiles);
        Assert.Equal(Options.SegmentBytes, _log.SizeBytes);
    }

    [Fact]
    public void A_closed_log_holds_no_file_and_changes_none()
    {
        _log.Append(40_000, 40_000);
        _log.PrepareNextSegment();
        _log.Forget(_log.Last, Members);
        _log.Dispose();
        Assert.Empty(_disk.OpenFiles);
        Assert.False(_log.HasNextSegment);
        Assert.All<Action>([_log.DeleteUnusedSegments, _log.PrepareNextSegment, _log.Dispose], late => Assert.Empty(_disk.ChangesOf(late)));
        Assert.Empty(_disk.ChangesOf(Open(_disk).Log.Dispose));
    }

    [Fact]
    public void After_a_failed_deletion_nothing_is_written()
    {
        _log.Append(40_000, 40_000);
        _disk.Fail($"delete {First}");
        Assert.Throws<LogFailedException>(() => _log.Compact(new LogPosition(1, 1), Members));
        _disk.Changing = null;
        Assert.Throws<LogFailedException>(() => _log.Compact(_log.Last, Members));
        Assert.Empty(_disk.ChangesOf(_log.Dispose));
    }

    [Fact]
    public void A_log_closes_though_its_last_sync_fails_and_does_not_retry_it()
    {
        _log.Append(48);
        _disk.Fail($"sync {First}");
        _log.Dispose();
        _disk.Changing = null;
        Assert.Empty(_disk.OpenFiles);
        Assert.Throws<LogFailedException>(_log.Sync);
    }

    [Theory]
    [InlineData(12 << 10, "preallocate")]
    [InlineData((12 << 10) + 8, "reserve")]
    public void A_segment_gets_no_zeros_after_one_with_large_syncs(int syncBytes, string allocation)
    {
        _log.Append(syncBytes);
        _log.Append(syncBytes);
        Assert.Equal($"{allocation} {Spare}", _disk.ChangesOf(() => _log.Append(40_000))[0]);
    }

    [Fact]
    public void Only_the_syncs_of_the_last_segment_decide_about_zeros()
    {
        _log.Append(60_000);
        _log.Append(8000);
        Assert.Equal($"preallocate {Spare}", _disk.ChangesOf(() => _log.Append(60_000))[0]);
    }

    [Theory]
    [InlineData(8 << 20, true)]
    [InlineData((8 << 20) + 8, false)]
    public void The_buffer_of_an_unusually_large_batch_is_not_kept(int batchBytes, bool isKept)
    {
        using WriteAheadLog log = WriteAheadLog.Open(new MemoryDisk(), Options with { SegmentBytes = 9 << 20 }).Log;
        log.Append(batchBytes);
        LogWrite next = Entries(2, 2, 3, 200_000);
        long before = GC.GetAllocatedBytesForCurrentThread();
        log.Write(next);
        Assert.Equal(isKept, GC.GetAllocatedBytesForCurrentThread() - before < 200_000);
    }

    private static void Change(WriteAheadLog log, string change, Configuration? members = null)
    {
        if (change == "compaction")
        {
            log.Compact(log.Last, members ?? Members);
            return;
        }

        log.Write(change switch
        {
            "entry" => Entries(1, log.Last.Index + 1, 1, 0),
            "cut" => new LogWrite { WriteId = 1, KeepThrough = 0 },
            _ => new LogWrite { WriteId = 1, Reset = new SnapshotPoint(log.Last, members ?? Members) },
        });
        log.Sync();
    }
}
