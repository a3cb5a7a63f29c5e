using Veche.Raft;
using static Veche.Log.Tests.LogHarness;

namespace Veche.Log.Tests;

/// <summary>Records and files that have a right checksum or a plausible name, and do not belong to this log.</summary>
public sealed class ForeignDataTests
{
    [Theory]
    [InlineData(nameof(RecordType.Entry), 2, 2, true)]
    [InlineData(nameof(RecordType.Entry), 1, 2, false)]
    [InlineData(nameof(RecordType.Entry), 3, 2, false)]
    [InlineData(nameof(RecordType.Entry), 2, 1, false)]
    [InlineData(nameof(RecordType.KeepThrough), 1, 2, true)]
    [InlineData(nameof(RecordType.KeepThrough), 1, 1, false)]
    [InlineData(nameof(RecordType.KeepThrough), 2, 2, false)]
    [InlineData(nameof(RecordType.Compacted), 1, 2, true)]
    [InlineData(nameof(RecordType.Compacted), 1, 1, false)]
    [InlineData(nameof(RecordType.Compacted), 2, 2, false)]
    public void A_record_must_fit_the_entries_before_it(string type, long index, long term, bool fits)
    {
        var replay = new LogReplay(new SegmentHeader(Identity, 1, 0, default, new SnapshotPoint(LogPosition.Zero, Members), LogPosition.Zero, 0));
        Assert.True(Take(replay, RecordType.Entry, 1, 2));
        Assert.Equal(fits, Take(replay, Enum.Parse<RecordType>(type), index, term));
    }

    [Fact]
    public void Bytes_behind_the_last_record_are_cut_and_counted()
    {
        var disk = new MemoryDisk();
        using (WriteAheadLog log = Open(disk).Log)
        {
            log.Write(Entries(1, 1, 1, 100));
            log.Sync();
        }

        byte[] bytes = disk.ReadAll(NewestSegment(disk));
        bytes.AsSpan(Used(disk), 16).Fill(0xff);
        disk.Replace(NewestSegment(disk), bytes);
        LogRecovery recovery = Open(disk);
        using WriteAheadLog reopened = recovery.Log;
        Assert.Equal((16L, 1L), (recovery.TornTailBytesCut, reopened.Last.Index));
    }

    [Fact]
    public void The_copy_of_term_and_vote_counts_only_for_its_cluster_and_member()
    {
        var disk = new MemoryDisk();
        var state = new HardState(5, new MemberId(2));
        HardStateCopy.Open(disk, Identity, state).Dispose();
        Assert.Equal(state, HardStateCopy.ReadWhole(disk, Identity));
        Assert.Null(HardStateCopy.ReadWhole(disk, new LogIdentity(Identity.ClusterId + 1, Identity.MemberId)));
        Assert.Null(HardStateCopy.ReadWhole(disk, new LogIdentity(Identity.ClusterId, new MemberId(2))));
    }

    [Fact]
    public void A_blank_only_segment_is_a_new_log_only_if_it_is_the_first()
    {
        static MemoryDisk WithBlank(long sequence)
        {
            var disk = new MemoryDisk();
            disk.Replace(Segment.NameOf(sequence), new byte[64 << 10]);
            return disk;
        }

        using WriteAheadLog log = Open(WithBlank(1)).Log;
        Assert.Equal(LogPosition.Zero, log.Last);
        Assert.Throws<LogDamagedException>(() => Open(WithBlank(2)));
    }

    [Theory]
    [InlineData("wal-0000000000000001.log", true)]
    [InlineData("old-0000000000000001.log", false)]
    [InlineData("wal-0000000000000001.bak", false)]
    [InlineData("wal-000000000000000x.log", false)]
    [InlineData("wal-0000000000000000.log", false)]
    [InlineData("wal-00000000000000011.log", false)]
    public void Only_an_exact_name_is_a_segment(string name, bool isSegment) => Assert.Equal(isSegment, Segment.TryParse(name, out _));

    [Theory]
    [InlineData("snap-0000000000000001-0000000000000002.snap", true)]
    [InlineData("copy-0000000000000001-0000000000000002.snap", false)]
    [InlineData("snap-0000000000000001-0000000000000002.copy", false)]
    [InlineData("snap-000000000000000x-0000000000000002.snap", false)]
    [InlineData("snap-0000000000000001-000000000000000x.snap", false)]
    [InlineData("snap-0000000000000001-00000000000000022.snap", false)]
    public void Only_an_exact_name_is_a_snapshot(string name, bool isSnapshot) => Assert.Equal(isSnapshot, SnapshotFormat.TryParse(name, out _));

    private static bool Take(LogReplay replay, RecordType type, long index, long term)
    {
        ReadOnlyMemory<byte> payload = type == RecordType.Compacted ? ConfigurationEntry.Encode(Members) : default;
        return replay.Take(new Record(type, EntryKind.Command, EndsWrite: true, payload.Length, index, term, 0, 0), new(null!, 0, 0, term), payload);
    }
}
