using Veche.Raft;
using static Veche.Log.Tests.LogHarness;
using static Veche.Log.Tests.LogLayout;

namespace Veche.Log.Tests;

/// <summary>The bytes of heads and records, which other releases read too.</summary>
public sealed class SegmentFormatTests
{
    private static readonly SegmentHeader Head = new(
        Identity, 3, 4, new HardState(5, new MemberId(6)), new SnapshotPoint(new LogPosition(8, 9), Members), new LogPosition(10, 11), 12);

    [Fact]
    public void The_running_hash_is_the_same_in_every_release() => Assert.Equal(0x41A182116307FDB7UL, Checksum.Chain(1, 2, 3, 4, 5));

    [Fact]
    public void A_record_has_the_documented_layout_whatever_its_buffer_held()
    {
        byte[] bytes = [.. Enumerable.Repeat((byte)0xFF, 56)];
        ulong chain = Record.Write(bytes, 9, RecordType.Entry, EntryKind.Configuration, endsWrite: true, 4, 5, 6, 7, "abc"u8);

        byte[] fields = [1, (byte)EntryKind.Configuration, 1, 0, .. Four(9), .. Eight(4, 5)];
        byte[] covered = [.. fields, .. Eight(unchecked((long)chain), 7), .. "abc"u8];
        Assert.Equal(Checksum.Chain(6, Checksum.Crc32C([.. fields, .. "abc"u8]), 3, 4, 5), chain);
        Assert.Equal([.. Four(3), .. Crc(covered), .. covered, .. new byte[5]], bytes);
        Assert.True(Record.TryRead(bytes, 9, out Record record));
        Assert.Equal(new Record(RecordType.Entry, EntryKind.Configuration, EndsWrite: true, 3, 4, 5, chain, 7), record);
        Assert.False(Record.TryRead(bytes, 8, out _));
        Assert.All(Enumerable.Range(0, bytes.Length), length => Assert.False(Record.TryRead(bytes.AsSpan(0, length), 9, out _)));
    }

    [Theory]
    [InlineData(0, 8, true)]
    [InlineData(0, 9, false)]
    [InlineData(0, -1, false)]
    [InlineData(0, int.MaxValue, false)]
    [InlineData(8, 0, false)]
    [InlineData(8, 5, true)]
    [InlineData(8, 6, false)]
    [InlineData(8, 1 | ((int)EntryKind.Configuration << 8), true)]
    [InlineData(8, 1 | (((int)EntryKind.Configuration + 1) << 8), false)]
    [InlineData(8, 1 | (1 << 16), true)]
    [InlineData(8, 1 | (2 << 16), false)]
    public void Length_type_kind_and_flags_of_a_record_have_limits(int offset, int value, bool isRecord) =>
        Assert.Equal(isRecord, Record.TryReadLength(With(RecordOf(RecordType.Entry, 1, 1), offset, Four(value)), 60, Options.Salt, out _));

    [Fact]
    public void A_head_has_the_documented_layout()
    {
        byte[] members = ConfigurationEntry.Encode(Members).ToArray();
        int length = (108 + members.Length + 7) / 8 * 8;
        byte[] fields =
            [.. "vechewal"u8, .. Four(2), .. Four(length), .. Eight(7, 1, 3, 4, 5, 6, 8, 9, 10, 11), .. Four(members.Length), .. Four(12), .. members];
        byte[] bytes = Head.Encode();
        Assert.Equal(Sealed(With(new byte[length], 0, fields)), bytes);
        Assert.Equal(Head, SegmentHeader.TryDecode(bytes, First));
        Assert.Equal(Head, SegmentHeader.TryDecode(Sealed(With(bytes, 8, 3)), First));
        Assert.All(Enumerable.Range(0, length), cut => Assert.Null(SegmentHeader.TryDecode(bytes.AsMemory(0, cut), First)));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(96, -1)]
    [InlineData(96, 0)]
    [InlineData(96, 1000)]
    [InlineData(104, -1)]
    public void A_head_needs_its_magic_and_a_configuration_beside_its_checksum(int offset, int value) =>
        Assert.Null(SegmentHeader.TryDecode(Sealed(With(Head.Encode(), offset, Four(value))), First));

    [Theory]
    [InlineData(107, false)]
    [InlineData(108, true)]
    [InlineData(64 << 10, true)]
    [InlineData((64 << 10) + 1, false)]
    public void A_later_version_is_recognized_in_a_head_of_any_possible_length(int length, bool isHead)
    {
        byte[] bytes = Sealed(With(new byte[length], 0, [.. "vechewal"u8, .. Four(4), .. Four(length)]));
        Assert.Equal(isHead ? typeof(NewerFormatException) : null, Xunit.Record.Exception(() => SegmentHeader.TryDecode(bytes, First))?.GetType());
    }

    [Fact]
    public void A_commit_hint_has_the_documented_layout_and_reading_creates_none()
    {
        var disk = new RecordingDisk();
        using WriteAheadLog log = Open(disk.Memory).Log;
        log.Append(48, 48);
        Assert.Equal(0, CommitHint.Read(disk, 7, log));
        Assert.Equal([Copy, First], disk.List());
        Assert.Equal(["write commit-hint"], disk.ChangesOf(() => CommitHint.Write(disk, 7, log.Last)));
        Assert.Equal([.. Eight(7, 2, 1), .. Crc(Eight(7, 2, 1))], disk.Memory.ReadAll("commit-hint"));
        Assert.Empty(disk.OpenFiles);
    }
}
