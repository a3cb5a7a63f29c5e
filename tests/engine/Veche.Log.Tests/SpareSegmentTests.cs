using static Veche.Log.Tests.LogLayout;

namespace Veche.Log.Tests;

/// <summary>The next segment is made ahead of time, and leaves 16 MiB of the disk to others.</summary>
public sealed class SpareSegmentTests : IDisposable
{
    private const int SegmentBytes = 8 << 10;
    private const int ReserveBytes = 16 << 20;

    private readonly RecordingDisk _disk = new();
    private readonly SpareSegment _spare;

    public SpareSegmentTests() => _spare = new SpareSegment(_disk, SegmentBytes);

    public void Dispose() => _spare.Dispose();

    [Fact]
    public void It_is_made_once_and_never_of_what_a_crash_has_left()
    {
        _disk.Memory.Replace(Spare, [1]);
        Assert.Equal([$"delete {Spare}", $"preallocate {Spare}", $"sync {Spare}"], _disk.ChangesOf(_spare.Prepare));
        Assert.Empty(_disk.ChangesOf(_spare.Prepare));
        Assert.Equal([$"rename {Spare} to {First}", "sync directory"], _disk.ChangesOf(() => _spare.Take(1, SegmentBytes)));
        Assert.False(_spare.IsReady);
    }

    [Fact]
    public void A_larger_write_gets_a_larger_file_in_its_place()
    {
        _spare.Prepare();
        using Segment segment = _spare.Take(1, SegmentBytes + 1);
        Assert.Equal((SegmentBytes + 1L, SegmentBytes + 1L), (segment.Length, segment.File.Length));
        Assert.Equal([First], _disk.OpenFiles);
    }

    [Fact]
    public void It_needs_room_for_itself_and_the_reserve()
    {
        _disk.Memory.FreeBytes = SegmentBytes + ReserveBytes - 1;
        _spare.Prepare();
        Assert.Equal((false, false), (_spare.HasRoom, _spare.IsReady));
        Assert.Throws<LogFullException>(() => _spare.Take(1, 0));

        _disk.Memory.FreeBytes++;
        _spare.Take(1, 0).Dispose();
        _disk.Memory.FreeBytes = SegmentBytes + ReserveBytes;
        _spare.Prepare();
        Assert.Equal((true, true), (_spare.HasRoom, _spare.IsReady));
    }

    [Theory]
    [InlineData(ReserveBytes, true)]
    [InlineData(ReserveBytes - 1, false)]
    public void It_is_released_only_where_it_would_not_be_made_again(long freeBytes, bool stays)
    {
        _spare.Prepare();
        _disk.Memory.FreeBytes = freeBytes;
        _spare.Release();
        Assert.Equal((stays, stays, stays, stays), (_spare.HasRoom, _spare.IsReady, _disk.Exists(Spare), _disk.OpenFiles.Any()));
        Assert.Empty(_disk.ChangesOf(_spare.Release));
    }

    [Theory]
    [InlineData(true, ReserveBytes)]
    [InlineData(false, ReserveBytes - 1)]
    public void An_allocation_that_finds_the_room_taken_leaves_nothing(bool saysFull, long freeBytes)
    {
        FailAllocation(saysFull ? new LogFullException("Disk quota exceeded") : new IOException("Input/output error"), freeBytes);
        _spare.Prepare();
        Assert.False(_spare.HasRoom);
        Assert.Empty(_disk.List());
        Assert.Empty(_disk.OpenFiles);
    }

    [Fact]
    public void Any_other_failure_of_an_allocation_reaches_the_caller()
    {
        FailAllocation(new IOException("Input/output error"), ReserveBytes);
        Assert.Throws<IOException>(_spare.Prepare);
        Assert.Empty(_disk.OpenFiles);
    }

    [Fact]
    public void A_failed_sync_reaches_the_caller_even_on_a_full_disk()
    {
        _disk.Fail($"sync {Spare}", static () => new LogFullException("Disk quota exceeded"));
        Assert.Throws<LogFullException>(_spare.Prepare);
        Assert.Empty(_disk.OpenFiles);
        Assert.Empty(_disk.List());
    }

    [Theory]
    [InlineData(0, 0, true)]
    [InlineData(0, 1, false)]
    [InlineData(-1, 0, false)]
    [InlineData(1, 0, false)]
    [InlineData(1, 1, false)]
    public void An_earlier_one_is_kept_only_if_it_is_a_whole_segment_of_zeros(int extraBytes, byte lastByte, bool isKept)
    {
        _disk.Memory.Replace(Spare, [.. new byte[SegmentBytes + extraBytes - 1], lastByte]);
        string[] changes = _disk.ChangesOf(_spare.Prepare);
        Assert.Equal(isKept, !changes.Contains($"delete {Spare}"));
        Assert.Contains($"sync {Spare}", changes);
    }

    private void FailAllocation(IOException error, long freeBytes) => _disk.Fail($"preallocate {Spare}", () =>
    {
        _disk.Memory.FreeBytes = freeBytes;
        return error;
    });
}
