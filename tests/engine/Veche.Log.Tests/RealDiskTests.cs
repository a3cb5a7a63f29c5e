using Veche.Raft;
using static Veche.Log.Tests.LogHarness;

namespace Veche.Log.Tests;

public sealed class RealDiskTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-log-").FullName;

    /// <summary>A member that stops does not wait for a snapshot that is being written.</summary>
    [Fact]
    public void A_directory_that_was_given_up_is_not_changed()
    {
        var disk = new RealDisk(_directory);
        disk.Open("kept").Dispose();
        disk.Dispose();

        Assert.Throws<IOException>(() => disk.Open("new"));
        Assert.Throws<IOException>(() => disk.Rename("kept", "renamed"));
        Assert.Throws<IOException>(() => disk.Delete("kept"));
        Assert.Equal(["kept"], disk.List());
    }

    [Fact]
    public void A_log_in_a_real_directory_survives_reopening()
    {
        using (var disk = new RealDisk(_directory))
        using (WriteAheadLog log = Open(disk).Log)
        {
            for (int i = 1; i <= 50; i++)
            {
                log.PrepareNextSegment();
                log.Write(Entries(i, i, 1, 4000));
                log.Sync();
            }
        }

        using (var disk = new RealDisk(_directory))
        using (WriteAheadLog log = Open(disk).Log)
        {
            Assert.Equal(50, ReadAll(log).Count);
            log.Compact(new LogPosition(40, 1), Members);
        }

        using var again = new RealDisk(_directory);
        using WriteAheadLog compacted = Open(again).Log;
        Assert.Equal(new LogPosition(40, 1), compacted.Base);
    }

    /// <summary>The first segment is always filled with zeros.</summary>
    [Theory]
    [InlineData(4096, 16, 1)]
    [InlineData(4096, 2, 2)]
    [InlineData(256, 64, 1)]
    public void Only_large_syncs_are_written_without_zeros_before_them(int entryBytes, int entriesPerSync, int writesPerByte)
    {
        Platform.NeedsLinux("/proc");
        const int SegmentBytes = 512 << 10;
        int syncs = 4 * SegmentBytes / (entryBytes * entriesPerSync);
        using (var disk = new RealDisk(_directory))
        using (WriteAheadLog log = WriteAheadLog.Open(disk, Options with { SegmentBytes = SegmentBytes }).Log)
        {
            long before = WrittenByThisThread();
            for (int i = 0; i < syncs; i++)
            {
                log.Write(Entries(i + 1, 1 + (i * entriesPerSync), 1, [.. Enumerable.Repeat(entryBytes, entriesPerSync)]));
                log.Sync();
            }

            Assert.InRange((WrittenByThisThread() - before) / (4.0 * SegmentBytes), writesPerByte, writesPerByte + 0.5);
        }

        using var again = new RealDisk(_directory);
        using WriteAheadLog reopened = Open(again).Log;
        Assert.Equal(syncs * entriesPerSync, ReadAll(reopened).Count);

        static long WrittenByThisThread() => long.Parse(
            File.ReadLines("/proc/thread-self/io").First(static line => line.StartsWith("wchar:", StringComparison.Ordinal))[6..],
            System.Globalization.CultureInfo.InvariantCulture);
    }

    [Fact]
    public void A_directory_belongs_to_one_at_a_time()
    {
        using var disk = new RealDisk(_directory);
        Assert.Contains(_directory, Assert.Throws<DirectoryInUseException>(() => new RealDisk(_directory)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_is_replaced_though_a_reader_has_it_open_for_a_moment()
    {
        string from = Path.Combine(_directory, "new"), to = Path.Combine(_directory, "old");
        File.WriteAllText(from, "new");
        File.WriteAllText(to, "old");
        using FileStream reader = File.OpenRead(to);
        DurablePath.Rename(from, to, sleepMs: _ => reader.Dispose());
        Assert.Equal("new", File.ReadAllText(to));
    }

    /// <summary>Neither is answered for the drive as a whole.</summary>
    [Fact]
    public void A_missing_directory_cannot_be_synced_or_measured()
    {
        Assert.ThrowsAny<IOException>(() => DiskSync.SyncDirectory(Path.Combine(_directory, "missing")));
        Assert.ThrowsAny<IOException>(() => Volume.FreeBytes(Path.Combine(_directory, "missing")));
    }

    /// <summary>Not that another process has it: nobody would find that one.</summary>
    [Fact]
    public void A_directory_that_cannot_be_written_is_refused_with_the_reason()
    {
        Platform.Link(Path.Combine(_directory, "lock"), Path.Combine(_directory, "missing", "lock"));
        IOException refused = Assert.Throws<IOException>(() => new RealDisk(_directory));
        Assert.Contains("cannot be written", refused.Message, StringComparison.Ordinal);
    }

    /// <summary>The framework has another exception for some of them, which on a timer's thread would end the process.</summary>
    [Fact]
    public void Every_failure_is_an_io_exception()
    {
        using var disk = new RealDisk(_directory);
        Directory.CreateDirectory(Path.Combine(_directory, "x"));
        Assert.Throws<IOException>(() => disk.Open("x"));
        Assert.Throws<IOException>(() => disk.Delete("x"));
    }

    /// <summary>A device that is always full stands for a quota: the file system around it has room.</summary>
    [Fact]
    public void A_log_without_room_for_its_next_file_is_full_though_the_disk_is_not()
    {
        using var disk = new RealDisk(_directory);
        Platform.LinkToFullDevice(Path.Combine(_directory, "full"));
        using IDiskFile file = disk.Open("full");
        Assert.Throws<LogFullException>(() => file.Preallocate(1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_preallocated_file_is_zeros_to_its_end(bool isOnlyReserved)
    {
        using var disk = new RealDisk(_directory);
        using IDiskFile file = disk.Open("x");
        Action<long> grow = isOnlyReserved ? file.Reserve : file.Preallocate;
        grow(3_000_001);
        grow(1000);
        file.Sync();
        byte[] bytes = new byte[3_000_001];
        Assert.Equal(bytes.Length, file.Read(0, bytes));
        Assert.Equal(-1, bytes.AsSpan().IndexOfAnyExcept((byte)0));
    }

    [Fact]
    public void Files_are_listed_in_ordinal_order()
    {
        using var disk = new RealDisk(_directory);
        Array.ForEach(["c", "Z", "e", "a", "9", "d", "10"], name => disk.Open(name).Dispose());
        Assert.Equal(["10", "9", "Z", "a", "c", "d", "e"], disk.List());
    }

    [Fact]
    public void A_read_ends_with_the_file()
    {
        using var disk = new RealDisk(_directory);
        using IDiskFile file = disk.Open("a");
        file.Write(0, "abc"u8);
        Assert.Equal((2, 0), (file.Read(1, new byte[8]), file.Read(4, new byte[8])));
    }

    [Fact]
    public void A_reservation_that_fails_is_reported()
    {
        using var disk = new RealDisk(_directory);
        Platform.LinkToFullDevice(Path.Combine(_directory, "full"));
        using IDiskFile file = disk.Open("full");
        Assert.ThrowsAny<IOException>(() => file.Reserve(1));
    }

    [Fact]
    public void A_directory_that_cannot_be_opened_for_a_sync_is_reported_with_that_error()
    {
        const int NoSuchEntry = 2;
        Platform.NeedsUnix("error numbers");
        Assert.Equal(NoSuchEntry, Assert.Throws<IOException>(() => DiskSync.SyncDirectory(Path.Combine(_directory, "missing"))).HResult);
    }

    [Theory]
    [InlineData(5u, false, false)]
    [InlineData(28u, true, false)]
    [InlineData(122u, true, true)]
    [InlineData(0x80070027, true, false)]
    [InlineData(0x80070070, true, false)]
    [InlineData(0x8007050F, true, true)]
    public void A_full_volume_and_a_used_up_quota_are_told_by_the_number_of_an_io_error(uint number, bool isFull, bool isOverQuota)
    {
        Platform.NeedsLinux("error numbers");
        var error = new IOException("failed", unchecked((int)number));
        Assert.Equal((isFull, isOverQuota), (Volume.IsFull(error), Volume.IsOverQuota(error)));
        Assert.False(Volume.IsFull(new InvalidOperationException { HResult = error.HResult }));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_atomic_file_is_closed_when_it_is_committed_or_given_up(bool commits)
    {
        using var file = new AtomicFile(Path.Combine(_directory, "a"), Path.Combine(_directory, "b"));
        Action end = commits ? file.Commit : file.Dispose;
        end();
        Assert.False(file.Stream.CanWrite);
        Assert.Equal(commits ? ["a"] : [], Directory.GetFiles(_directory).Select(static path => Path.GetFileName(path)));
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);
}
