using static Veche.Log.Tests.LogLayout;

namespace Veche.Log.Tests;

/// <summary>Opening reads segments through one buffer.</summary>
public sealed class SegmentWindowTests
{
    private const int Piece = SegmentWindow.PieceBytes;

    private readonly RecordingDisk _disk = new();
    private readonly SegmentWindow _window = new("Restore it.");

    [Fact]
    public void A_segment_of_one_piece_is_read_once()
    {
        using Segment segment = SegmentOf(Piece);
        Assert.Equal((8, 16, 4), (_window.Read(segment, 100, 8).Length, _window.Read(segment, 0, 16).Length, _window.Read(segment, Piece - 4, 8).Length));
        Assert.Equal([(0L, Piece)], _disk.Reads);
    }

    [Fact]
    public void The_next_piece_is_read_into_the_same_buffer()
    {
        using Segment segment = SegmentOf(2 * Piece);
        Assert.True(_window.Read(segment, 0, 8).Span.Overlaps(_window.Read(segment, Piece, 8).Span));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(7)]
    [InlineData(8)]
    [InlineData(Piece + 7)]
    public void The_last_used_byte_is_found_at_either_end_of_a_piece(int offset)
    {
        using Segment segment = SegmentOf(Piece + 8);
        _disk.Overwrite(First, offset, [1]);
        Assert.Equal(offset + 1, _window.UsedBytes(segment));
    }

    [Theory]
    [InlineData(Piece, false, Piece)]
    [InlineData(Piece + 64, false, Piece + 64)]
    [InlineData(Piece + 64, true, Piece)]
    public void The_buffer_grows_only_for_an_intact_record(int size, bool isDamaged, int largestRead)
    {
        using Segment segment = SegmentOf(size + 64);
        byte[] bytes = new byte[size];
        Record.Write(bytes, 0, RecordType.Entry, default, endsWrite: true, 1, 1, 0, 0, new byte[size - Record.HeaderLength]);
        bytes[^1] = isDamaged ? (byte)1 : (byte)0;
        _disk.Overwrite(First, 64, bytes);
        _window.Read(segment, 0, 8);
        Assert.Equal(!isDamaged, _window.TryReadRecord(segment, 64, 0, out _, out _));
        Assert.Equal(largestRead, _disk.Reads.Max(static read => read.Length));
        Assert.True(size > Piece || _disk.Reads.Count == 2, "a record that fits the buffer is read once");
    }

    [Fact]
    public void A_file_that_has_become_shorter_is_damaged()
    {
        using Segment segment = SegmentOf(100);
        segment.File.Truncate(99);
        Assert.Throws<LogDamagedException>(() => _window.Read(segment, 0, 8));
    }

    private Segment SegmentOf(int length)
    {
        IDiskFile file = _disk.Open(First);
        file.Preallocate(length);
        return new Segment(1, file, length);
    }
}
