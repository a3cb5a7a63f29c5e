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

    private static (MemoryDisk Disk, IDiskFile File) WithSyncedFile()
    {
        var disk = new MemoryDisk(canCrash: true);
        disk.Replace("file", [.. Filled(1), .. Filled(1)]);
        return (disk, disk.Open("file"));
    }

    private static byte[] Filled(byte value) => [.. Enumerable.Repeat(value, Sector)];
}
