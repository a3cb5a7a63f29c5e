using Veche.Raft;
using static Veche.Log.Tests.LogHarness;
using static Veche.Log.Tests.LogLayout;

namespace Veche.Log.Tests;

/// <summary>The copy of term and vote counts only while both of its slots are whole.</summary>
public sealed class HardStateCopyTests
{
    private static readonly HardState State = new(5, new MemberId(2));
    private static readonly string[] OneSlot = [$"write {Copy}", $"sync {Copy}"];

    private readonly RecordingDisk _disk = new();

    [Theory]
    [InlineData(null)]
    [InlineData(0)]
    [InlineData(8191)]
    public void A_missing_or_short_copy_is_allocated_durably_before_both_slots_are_written(int? length)
    {
        if (length is not null)
        {
            _disk.Memory.Replace(Copy, new byte[length.Value]);
        }

        Assert.Null(HardStateCopy.ReadWhole(_disk, Identity));
        Assert.Equal(length is not null, _disk.Exists(Copy));
        Assert.Equal([$"preallocate {Copy}", $"sync {Copy}", "sync directory", .. OneSlot, .. OneSlot], OpenWith(State));
        Assert.Equal([.. Slot(2), .. Slot(1)], _disk.Memory.ReadAll(Copy));
        Assert.Empty(_disk.OpenFiles);
    }

    [Fact]
    public void Opening_writes_what_the_log_says_unless_the_log_is_empty()
    {
        OpenWith(new HardState(6, MemberId.None));
        Assert.Equal(OneSlot, OpenWith(State));
        Assert.Empty(OpenWith(default));
        Assert.Equal(State, HardStateCopy.ReadWhole(_disk, Identity));
    }

    [Fact]
    public void A_slot_that_is_changed_cut_or_misplaced_voids_the_copy()
    {
        byte[] whole = [.. Slot(2), .. Slot(1)];
        IEnumerable<byte[]> damaged = Enumerable.Range(0, 56).SelectMany(at => new[] { Flipped(whole, at), Flipped(whole, 4096 + at), whole[..(4096 + at)] });
        foreach (byte[] bytes in damaged.Append([.. Slot(2), .. Slot(2)]))
        {
            _disk.Memory.Replace(Copy, bytes);
            Assert.Null(HardStateCopy.ReadWhole(_disk, Identity));
        }
    }

    [Fact]
    public void A_copy_that_cannot_be_written_is_closed()
    {
        _disk.Fail($"write {Copy}");
        Assert.Throws<IOException>(() => OpenWith(State));
        Assert.Empty(_disk.OpenFiles);
    }

    private static byte[] Slot(long number)
    {
        byte[] fields = Eight(7, 1, number, 5, 2);
        return With(new byte[4096], 0, [.. "vechehsc"u8, .. Four(1), .. Crc(fields), .. fields]);
    }

    private string[] OpenWith(HardState state) => _disk.ChangesOf(() => HardStateCopy.Open(_disk, Identity, state).Dispose());
}
