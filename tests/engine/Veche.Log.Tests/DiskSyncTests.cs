using static Veche.Log.Tests.LogHarness;

namespace Veche.Log.Tests;

/// <summary>The real system calls: they are made, they cover what they must, and their failure reaches the caller.</summary>
public sealed class DiskSyncTests
{
    [Fact]
    public void What_a_log_has_synced_survives_a_power_loss()
    {
        using var directory = new SyncedDirectory();
        using var disk = new RealDisk(directory.PathOf("member/log"));
        using WriteAheadLog log = Open(disk).Log;
        for (int i = 1; i <= 50; i++)
        {
            log.Write(Entries(i, i, 1, 4000));
            log.Sync();
            Assert.All(disk.List(), name => Assert.True(directory.IsDurable($"member/log/{name}"), name));
        }

        Assert.True(disk.List().Count(static name => name.EndsWith(".log", StringComparison.Ordinal)) > 1);
    }

    [Fact]
    public void A_file_is_durable_only_after_its_own_sync_and_that_of_its_directory()
    {
        using var directory = new SyncedDirectory();
        using var disk = new RealDisk(directory.PathOf("log"));
        using IDiskFile file = disk.Open("a");
        file.Write(0, "one"u8);
        file.Sync();
        Assert.False(directory.IsDurable("log/a"));
        disk.SyncDirectory();
        Assert.True(directory.IsDurable("log/a"));
        file.Write(0, "two"u8);
        Assert.False(directory.IsDurable("log/a"));
        file.Sync();
        Assert.True(directory.IsDurable("log/a"));
        disk.Rename("a", "b");
        Assert.False(directory.IsDurable("log/b"));
        disk.SyncDirectory();
        Assert.True(directory.IsDurable("log/a") && directory.IsDurable("log/b"));
    }

    [Fact]
    public void Renaming_replaces_truncating_cuts_and_deleting_removes()
    {
        using var directory = new SyncedDirectory();
        using var disk = new RealDisk(directory.PathOf("log"));
        File.WriteAllText(directory.PathOf("log/a"), "new and torn");
        File.WriteAllText(directory.PathOf("log/b"), "old");
        using (IDiskFile file = disk.Open("a"))
        {
            file.Truncate(3);
            file.Preallocate(5);
        }

        disk.Rename("a", "b");
        Assert.Equal("new\0\0", File.ReadAllText(directory.PathOf("log/b")));
        disk.Delete("b");
        Assert.Empty(disk.List());
    }

    /// <summary>Only the first call fails, as on Linux, which forgets the error together with the data.</summary>
    [Theory]
    [InlineData(SyncedDirectory.IOError)]
    [InlineData(SyncedDirectory.NoSpace)]
    [InlineData(30)]
    [InlineData(122)]
    public void A_failed_sync_is_reported_and_not_tried_again(int error)
    {
        using var directory = new SyncedDirectory();
        using var disk = new RealDisk(directory.PathOf("log"));
        using IDiskFile file = disk.Open("a");
        using FileStream stream = File.Create(directory.PathOf("log/b"));
        foreach (Action sync in (Action[])[file.Sync, disk.SyncDirectory, () => DiskSync.SyncFile(stream)])
        {
            int calls = 0;
            directory.Fail(_ => ++calls == 1, error);
            IOException failure = Assert.Throws<IOException>(sync);
            Assert.Equal(error, failure.HResult);
            Assert.Contains(directory.PathOf("log"), failure.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void An_interrupted_sync_is_made_again_and_covers_what_the_stream_has_buffered()
    {
        using var directory = new SyncedDirectory();
        using FileStream stream = File.Create(directory.PathOf("a"));
        DiskSync.SyncDirectory(directory.PathOf(""));
        int calls = 0;
        directory.Fail(_ => ++calls == 1, SyncedDirectory.Interrupted);
        stream.WriteByte(1);
        DiskSync.SyncFile(stream);
        stream.Dispose();
        Assert.True(directory.IsDurable("a"));
    }

    [Fact]
    public void A_file_system_may_lack_a_sync_for_directories_but_not_for_files()
    {
        const int InvalidArgument = 22;
        using var directory = new SyncedDirectory();
        directory.Fail(static _ => true, InvalidArgument);
        using var disk = new RealDisk(directory.PathOf("log"));
        disk.SyncDirectory();
        using IDiskFile file = disk.Open("a");
        Assert.Throws<IOException>(file.Sync);
        Assert.Throws<IOException>(() => DiskSync.SyncDirectory(directory.PathOf("missing")));
    }

    [Fact]
    public async Task A_new_file_has_its_name_only_when_every_sync_has_succeeded() => Assert.Equal(2, await SyncedDirectory.FailEachSyncAsync(directory =>
    {
        directory.Arm();
        Exception? failure = Xunit.Record.Exception(() => AtomicFile.Write(directory.PathOf("a"), "new"u8));
        Assert.Equal(directory.HasFailed, failure is IOException);
        Assert.Equal(directory.HasFailed ? [] : [directory.PathOf("a")], Directory.GetFiles(directory.PathOf("")));
        Assert.True(directory.HasFailed || directory.IsDurable("a"));
        return Task.CompletedTask;
    }));

    [Theory]
    [InlineData("a.tmp", "old")]
    [InlineData("", "new")]
    public void A_failed_replacement_leaves_one_complete_file(string failing, string left)
    {
        using var directory = new SyncedDirectory();
        AtomicFile.Write(directory.PathOf("a"), "old"u8);
        File.WriteAllText(directory.PathOf("a.tmp"), "left behind by a crash");
        directory.Fail(path => path == failing);
        Assert.Throws<IOException>(() => AtomicFile.Write(directory.PathOf("a"), "new"u8));
        Assert.Equal(left, File.ReadAllText(Assert.Single(Directory.GetFiles(directory.PathOf("")))));
    }

    [Fact]
    public async Task A_directory_is_durable_with_its_parents_or_its_creation_fails() => Assert.Equal(3, await SyncedDirectory.FailEachSyncAsync(directory =>
    {
        // As a process leaves it that is killed before its sync.
        Directory.CreateDirectory(directory.PathOf("a"));
        directory.Arm();
        Exception? failure = Xunit.Record.Exception(() => DurablePath.CreateDirectory(directory.PathOf("a/b/c/")));
        Assert.Equal(directory.HasFailed, failure is IOException);

        // The caller tries again.
        directory.Fail(static _ => false);
        DurablePath.CreateDirectory(directory.PathOf("a/b/c"));
        Assert.True(directory.IsDurable("a/b/c"));
        return Task.CompletedTask;
    }));

    [Fact]
    public async Task A_move_is_durable_at_both_ends_or_undone() => Assert.Equal(2, await SyncedDirectory.FailEachSyncAsync(directory =>
    {
        DurablePath.CreateDirectory(directory.PathOf("from/a"));
        DurablePath.CreateDirectory(directory.PathOf("to"));
        directory.Arm();
        Exception? failure = Xunit.Record.Exception(() => DurablePath.Move(directory.PathOf("from/a"), directory.PathOf("to/b")));
        Assert.Equal(directory.HasFailed, failure is IOException);
        Assert.Equal((directory.HasFailed, !directory.HasFailed), (Directory.Exists(directory.PathOf("from/a")), Directory.Exists(directory.PathOf("to/b"))));
        Assert.True(directory.HasFailed || (directory.IsDurable("from/a") && directory.IsDurable("to/b")));
        return Task.CompletedTask;
    }));

    [Fact]
    public void What_is_deleted_stays_deleted()
    {
        using var directory = new SyncedDirectory();
        DurablePath.CreateDirectory(directory.PathOf("a/b"));
        AtomicFile.Write(directory.PathOf("c"), "c"u8);
        foreach (string name in (string[])["a", "c"])
        {
            DurablePath.Delete(directory.PathOf(name));
            Assert.True(!Path.Exists(directory.PathOf(name)) && directory.IsDurable(name));
        }
    }

    [Fact]
    public void A_separator_at_the_end_of_a_path_does_not_change_which_directory_is_synced()
    {
        using var directory = new SyncedDirectory();
        Directory.CreateDirectory(directory.PathOf("a"));
        DurablePath.Move(directory.PathOf("a/"), directory.PathOf("b/"));
        Assert.True(directory.IsDurable("b"));
        DurablePath.Delete(directory.PathOf("b/"));
        Assert.True(directory.IsDurable("b"));
    }

    [Theory]
    [InlineData(13)]
    [InlineData(30)]
    public void A_parent_that_is_closed_to_the_user_matters_only_for_a_new_directory(int error)
    {
        using var directory = new SyncedDirectory();
        Directory.CreateDirectory(directory.PathOf("old"));
        directory.Fail(static _ => true, error);
        DurablePath.CreateDirectory(directory.PathOf("old"));
        Assert.Throws<IOException>(() => DurablePath.CreateDirectory(directory.PathOf("new")));
    }

    [Fact]
    public void Each_new_level_is_synced_and_of_the_old_ones_only_the_deepest()
    {
        using var directory = new SyncedDirectory();
        Directory.CreateDirectory(directory.PathOf("a/b"));
        List<string> synced = [];
        directory.Fail(path =>
        {
            synced.Add(path);
            return false;
        });
        DurablePath.CreateDirectory(directory.PathOf("a/b/c/d"));
        Assert.Equal(["a", "a/b", "a/b/c"], synced);
    }
}
