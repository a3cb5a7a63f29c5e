using Veche.Raft;
using static Veche.Log.Tests.LogHarness;
using static Veche.Log.Tests.LogLayout;

namespace Veche.Log.Tests;

/// <summary>Which entries a reader gets, and in how many reads of the disk.</summary>
public sealed class LogReadingTests : IDisposable
{
    private readonly RecordingDisk _disk = new();
    private readonly WriteAheadLog _log;

    public LogReadingTests() => _log = WriteAheadLog.Open(_disk, Options with { SegmentBytes = 128 << 10 }).Log;

    public void Dispose() => _log.Dispose();

    [Theory]
    [InlineData(1, 4, 0, 1)]
    [InlineData(1, 4, 159, 1)]
    [InlineData(1, 4, 160, 2)]
    [InlineData(1, 2, 1000, 2)]
    [InlineData(1, 4, 1000, 3)]
    [InlineData(4, 4, 1000, 0)]
    public void Reading_stops_at_the_last_index_at_the_limit_and_before_what_is_not_durable(long first, long last, long maxBytes, int count)
    {
        _log.Append(80, 80, 80);
        _log.Write(Entries(1, 4, 1, 0));
        Assert.Equal(count, _log.Read(first, last, maxBytes, []));
    }

    [Fact]
    public void Adjacent_entries_are_verified_together_up_to_64_KiB()
    {
        _log.Append(16 << 10, 16 << 10, 32 << 10, 80);
        _log.Write(Vote(1));
        _log.Append(96);
        _disk.Reads.Clear();
        Assert.Equal(5, _log.Verify(1, long.MaxValue, out _));
        Assert.Equal([64 << 10, 80, 96], _disk.Reads.Select(static read => read.Length));
    }

    [Fact]
    public void Entries_of_two_segments_are_not_adjacent_whatever_their_offsets()
    {
        _log.Append(4096 + 48, (120 << 10) - 1024);
        _log.Append(4096);
        _log.Write(new LogWrite { WriteId = 1, KeepThrough = 1, Entries = Entries(1, 2, 2, 0).Entries });
        _log.Sync();
        _disk.Reads.Clear();
        Assert.Equal(2, _log.Verify(1, long.MaxValue, out _));
        Assert.Equal(_disk.Reads[0].Offset + _disk.Reads[0].Length, _disk.Reads[1].Offset);
    }

    [Fact]
    public void Verifying_reuses_its_buffer()
    {
        _log.Append(64 << 10);
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < 200; i++)
        {
            _log.Verify(1, long.MaxValue, out _);
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 2 << 20);
    }

    [Theory]
    [InlineData(nameof(RecordType.HardState), 1, 1)]
    [InlineData(nameof(RecordType.Entry), 2, 1)]
    [InlineData(nameof(RecordType.Entry), 1, 2)]
    public void Another_whole_record_in_the_place_of_an_entry_is_damage(string type, long index, long term)
    {
        _log.Append(48);
        _disk.Overwrite(First, HeadBytes, RecordOf(Enum.Parse<RecordType>(type), index, term));
        Assert.Throws<LogDamagedException>(() => ReadAll(_log));
        Assert.Throws<LogDamagedException>(() => _log.Verify(1, 0, out _));
    }

    [Fact]
    public void A_file_that_ends_inside_an_entry_is_damage_though_a_shorter_record_is_whole()
    {
        _log.Append(80);
        _disk.Overwrite(First, HeadBytes, RecordOf(RecordType.Entry, 1, 1));
        using IDiskFile file = _disk.Open(First);
        file.Truncate(HeadBytes + 48);
        Assert.Throws<LogDamagedException>(() => ReadAll(_log));
        Assert.Throws<LogDamagedException>(() => _log.Verify(1, 0, out _));
    }
}
