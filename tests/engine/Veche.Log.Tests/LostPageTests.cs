using static Veche.Log.Tests.LogHarness;

namespace Veche.Log.Tests;

/// <summary>After a failed sync, the system may show pages for a while and then drop them. Opening reads a long last write twice.</summary>
public sealed class LostPageTests
{
    [Fact]
    public void A_log_does_not_open_with_entries_that_vanished_before_they_were_written_again()
    {
        var disk = new MemoryDisk();
        LogOptions options = Options with { SegmentBytes = 4 << 20 };
        WriteAheadLog log = WriteAheadLog.Open(disk, options).Log;
        log.Write(Entries(1, 1, 2, 100));
        log.Sync();
        log.Write(Entries(2, 2, 2, 900_000, 900_000, 900_000));
        log.Sync();

        Exception failure = Assert.ThrowsAny<Exception>(() => WriteAheadLog.Open(new LosingDisk(disk), options));
        Assert.Contains("changed while it was read", failure.Message, StringComparison.Ordinal);
        using WriteAheadLog opened = WriteAheadLog.Open(disk, options).Log;
        Assert.Equal(1, opened.Last.Index);
    }

    private sealed class LosingDisk(IDisk disk) : IDisk
    {
        public long FreeBytes => disk.FreeBytes;

        public IReadOnlyList<string> List() => disk.List();

        public IDiskFile Open(string name) => name.EndsWith(".log", StringComparison.Ordinal) ? new LosingFile(disk.Open(name)) : disk.Open(name);

        public bool Exists(string name) => disk.Exists(name);

        public void Rename(string from, string to) => disk.Rename(from, to);

        public void Delete(string name) => disk.Delete(name);

        public void SyncDirectory() => disk.SyncDirectory();
    }

    /// <summary>Loses one page of the last entry before each write.</summary>
    private sealed class LosingFile(IDiskFile file) : IDiskFile
    {
        public long Length => file.Length;

        public int Read(long offset, Span<byte> buffer) => file.Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> data)
        {
            file.Write(600 * 4096, new byte[4096]);
            file.Write(offset, data);
        }

        public void Preallocate(long length) => file.Preallocate(length);

        public void Truncate(long length) => file.Truncate(length);

        public void Sync() => file.Sync();

        public void Dispose() => file.Dispose();
    }
}
