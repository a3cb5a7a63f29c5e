namespace Veche.Log.Tests;

/// <summary>The tests of crashes and the simulator rely on what this disk keeps and loses.</summary>
public sealed class MemoryDiskTests
{
    private const int Sector = MemoryDisk.SectorBytes;

    [Fact]
    public void A_later_sync_does_not_save_what_a_failed_one_was_to_save()
    {
        (MemoryDisk disk, IDiskFile file) = WithSyncedFile();
        file.Write(0, Filled(2));
        disk.SyncFailure = "Input/output error";
        Assert.Throws<IOException>(file.Sync);
        disk.SyncFailure = null;
        file.Write(Sector, Filled(3));
        file.Sync();
        Assert.Equal([.. Filled(1), .. Filled(3)], disk.Crash(static () => false).ReadAll("file"));
    }

    [Fact]
    public void A_truncation_does_not_take_what_is_written_and_synced_after_it()
    {
        (MemoryDisk disk, IDiskFile file) = WithSyncedFile();
        file.Truncate(Sector);
        file.Sync();
        file.Write(Sector, Filled(2));
        file.Sync();
        file.Write(2 * Sector, Filled(3));
        file.Sync();
        Assert.Equal([.. Filled(1), .. Filled(2), .. Filled(3)], disk.Crash(static () => false).ReadAll("file"));
    }

    [Fact]
    public void What_was_truncated_does_not_come_back_when_the_file_grows_before_the_sync()
    {
        (MemoryDisk disk, IDiskFile file) = WithSyncedFile();
        file.Truncate(Sector);
        file.Preallocate(2 * Sector);
        file.Sync();
        Assert.Equal([.. Filled(1), .. Filled(0)], disk.Crash(static () => false).ReadAll("file"));
    }

    /// <summary>A digit stands for a sector that is filled with it. The file held 11.</summary>
    [Theory]
    [InlineData("2134", "---", "11")]
    [InlineData("2134", "+++", "2134")]
    [InlineData("2134", "--+", "1104")]
    [InlineData("123", "+-", "12")]
    [InlineData("2", "+", "21")]
    public void A_crash_asks_for_each_changed_sector_and_what_it_leaves_is_durable(string written, string kept, string expected)
    {
        static byte[] Sectors(string digits) => [.. digits.SelectMany(static digit => Filled((byte)(digit - '0')))];

        (MemoryDisk disk, IDiskFile file) = WithSyncedFile();
        file.Write(0, Sectors(written));
        file.Truncate(written.Length * Sector);
        int asked = 0;
        MemoryDisk after = disk.Crash(() => kept[asked++] == '+');
        Assert.Equal(kept.Length, asked);
        Assert.Equal(Sectors(expected), after.Crash(static () => false).ReadAll("file"));
    }

    [Fact]
    public void A_write_does_not_save_the_sector_behind_it()
    {
        (MemoryDisk disk, IDiskFile file) = WithSyncedFile();
        file.Write(Sector, Filled(2));
        disk.SyncFailure = "Input/output error";
        Assert.Throws<IOException>(file.Sync);
        disk.SyncFailure = null;
        file.Write(0, Filled(3));
        file.Sync();
        Assert.Equal([.. Filled(3), .. Filled(1)], disk.Crash(static () => false).ReadAll("file"));
    }

    [Fact]
    public void What_was_truncated_cannot_be_read()
    {
        (MemoryDisk disk, IDiskFile file) = WithSyncedFile();
        file.Truncate(1);
        Assert.Equal(0, file.Read(2, new byte[1]));
        file.Preallocate(3);
        Assert.Equal([1, 0, 0], disk.ReadAll("file"));
    }

    [Fact]
    public void Only_growth_takes_free_bytes()
    {
        var disk = new MemoryDisk { FreeBytes = 10 };
        using IDiskFile file = disk.Open("file");
        file.Preallocate(4);
        file.Write(0, [1]);
        file.Write(3, [1, 1, 1]);
        Assert.Equal(4, disk.FreeBytes);
        Assert.Throws<IOException>(() => file.Preallocate(11));
        Assert.Throws<IOException>(() => file.Write(10, [1]));
        file.Preallocate(10);
        Assert.Equal((0L, 10L), (disk.FreeBytes, file.Length));
    }

    [Fact]
    public void A_missing_file_cannot_be_renamed() => Assert.Throws<IOException>(static () => new MemoryDisk().Rename("a", "b"));

    [Fact]
    public void A_disk_that_does_not_remember_syncs_cannot_crash() =>
        Assert.Throws<InvalidOperationException>(static () => new MemoryDisk().Crash(static () => true));

    private static (MemoryDisk Disk, IDiskFile File) WithSyncedFile()
    {
        var disk = new MemoryDisk(canCrash: true);
        disk.Replace("file", [.. Filled(1), .. Filled(1)]);
        return (disk, disk.Open("file"));
    }

    private static byte[] Filled(byte value) => [.. Enumerable.Repeat(value, Sector)];
}
