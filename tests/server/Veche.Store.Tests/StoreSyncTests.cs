using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;
using Veche.Store.Backups;
using Veche.Store.Engine.Rocks;

namespace Veche.Store.Tests;

/// <summary>The store when its real syncs fail or are slow.</summary>
public sealed class StoreSyncTests
{
    /// <summary>Large enough for its history to get a file of its own, so that a flush has three.</summary>
    private static readonly string Large = new('x', 300 << 10);

    /// <summary>The disk fails from one sync on, and works again for the restart. The store then stands before the flush or after it.</summary>
    [Theory]
    [InlineData(SyncedDirectory.IOError)]
    [InlineData(SyncedDirectory.NoSpace)]
    public void A_failed_sync_of_a_flush_is_reported_and_is_no_damage(int error)
    {
        for (int failing = 1; ; failing++)
        {
            using var directory = new SyncedDirectory();
            Exception? failure;
            using (StoreHarness store = Open(directory))
            {
                List<string> damage = [];
                store.Store.Damaged = damage.Add;
                store.Put("a", "1");
                store.Store.Flush();
                store.Put("b", Large);
                int seen = 0;
                directory.Fail(_ => ++seen >= failing, error);
                failure = Record.Exception(store.Store.Flush);
                Assert.Equal(seen < failing ? null : error == SyncedDirectory.NoSpace ? typeof(StateFullException) : typeof(IOException), failure?.GetType());
                Assert.Equal(failure is null ? 2 : 1, store.Store.DurableIndex);
                Assert.Equal(2, store.Range("a", "z").Count);
                Assert.Empty(damage);
            }

            directory.Fail(static _ => false);
            using StoreHarness again = Open(directory);
            Assert.InRange(again.Store.AppliedIndex, failure is null ? 2 : 1, 2);
            Assert.Equal(again.Store.AppliedIndex, again.Range("a", "z", request => request.Revision = again.Store.CurrentRevision).Count);
            Assert.Equal(again.Store.AppliedIndex, again.Range("a", "z").Count);
            if (failure is null)
            {
                Assert.True(failing > 4, "the files, the directory and the MANIFEST are synced");
                return;
            }
        }
    }

    [Fact]
    public void A_flush_succeeds_after_any_one_of_its_syncs_has_found_no_space()
    {
        for (int failing = 1; ; failing++)
        {
            using var directory = new SyncedDirectory();
            using (StoreHarness store = Open(directory))
            {
                store.Put("b", Large);
                int seen = 0;
                directory.Fail(_ => ++seen == failing, SyncedDirectory.NoSpace);
                if (Record.Exception(store.Store.Flush) is not { } failure)
                {
                    Assert.True(failing > 4 && seen < failing, $"sync {failing} of {seen} has failed unnoticed");
                    return;
                }

                Assert.IsType<StateFullException>(failure);
                store.Store.Flush();
                store.Store.Defragment();
            }

            using StoreHarness again = Open(directory);
            Assert.Equal($"b={Large}", again.Keys("a", "z"));
        }
    }

    [Fact]
    public async Task An_install_is_done_only_when_it_is_durable_and_a_restart_finds_one_of_both_states()
    {
        using StoreHarness source = StoreHarness.InMemory();
        source.Put("new", "1");
        using var image = new MemoryStream();
        using (IStateImage captured = source.Store.Capture())
        {
            captured.WriteTo(image);
        }

        int syncs = await SyncedDirectory.FailEachSyncAsync(directory =>
        {
            Exception? failure;
            using (StoreHarness store = Open(directory))
            {
                store.Put("old", "1");
                store.Store.Flush();
                directory.Arm();
                image.Position = 0;
                failure = Record.Exception(() => store.Store.Restore(image, source.Store.Applied));
                Assert.True(failure is null || failure.GetType() == typeof(IOException), failure?.ToString());
                Assert.Equal(failure is null ? "new=1" : "old=1", store.Keys("a", "z"));
                Assert.True(failure is not null || directory.IsDurable("store/CURRENT-STORE"));
                directory.Fail(static _ => false);
            }

            using StoreHarness again = Open(directory);
            Assert.Contains(again.Keys("a", "z"), (string[])(failure is null ? ["new=1"] : ["old=1", "new=1"]));
            Assert.Single(StoreFiles.DirectoriesIn(directory.PathOf("store")));
            return Task.CompletedTask;
        });
        Assert.InRange(syncs, 5, 50);
    }

    [Fact]
    public void An_import_and_a_defragmentation_fail_with_the_sync_of_their_tables()
    {
        using var directory = new SyncedDirectory();
        using StoreHarness store = Open(directory);
        for (int version = 0; version < 2; version++)
        {
            store.Put("a", $"{version}");
            store.Store.Flush();
        }

        directory.Fail(static path => path.EndsWith(".sst", StringComparison.Ordinal));
        Assert.Throws<IOException>(store.Store.Defragment);
        Assert.Equal("a=1", store.Keys("a", "z"));

        var backup = BackupFile.Open(BackupTests.Save(store.Store), checkHash: true);
        Assert.Throws<IOException>(() => KeyValueStore.Import(new StoreOptions { DataDirectory = directory.PathOf("copy") }, backup, new LogPosition(1, 1)));
    }

    [Fact]
    public async Task Reads_go_on_while_applying_waits_for_a_slow_sync()
    {
        using var directory = new SyncedDirectory();
        using StoreHarness store = Open(directory);
        store.Put("a", "1");
        Task held = directory.HoldAsync(static path => path.EndsWith("gathered-0", StringComparison.Ordinal));
        Task applying = Task.Run(() =>
        {
            for (long bytes = 0; bytes <= RocksSizes.MostUnflushedBytes; bytes += 1 << 20)
            {
                store.Do(new Command { Put = new PutRequest { Key = B("large"), Value = ByteString.CopyFrom(new byte[1 << 20]) } });
            }
        });
        try
        {
            await held;
            Assert.Equal("a=1 a=1", await Task.Run(() => $"{store.Keys("a")} {store.Keys("a", "b")}"));
            Assert.False(applying.IsCompleted);
        }
        finally
        {
            directory.Release();
            await applying;
        }
    }

    [Theory]
    [InlineData("IO error: While pread offset 0 len 53: /d/000009.sst: Input/output error", true)]
    [InlineData("IO error: While reading file sequentially: /d/MANIFEST-000005: Input/output error", true)]
    [InlineData("IO error: While open a file for random read: /d/000009.sst: Input/output error", true)]
    [InlineData("IO error: while stat a file for size: /d/000009.sst: Input/output error", true)]
    [InlineData("IO error: No such file or directory: While open a file for random read: /d/000009.sst: No such file or directory", true)]
    [InlineData("IO error: While pread offset 0 len 53: /d/000009.sst: Cannot allocate memory", false)]
    [InlineData("IO error: While appending to file: /read/gathered-0: Input/output error", false)]
    [InlineData("IO error: While renaming a file to /d/CURRENT: /d/000005.dbtmp: Input/output error", false)]
    public void An_io_error_is_damage_only_when_a_file_cannot_be_read(string message, bool isDamage) => Assert.Equal(isDamage, RocksHealth.IsDamage(message));

    private static StoreHarness Open(SyncedDirectory directory) => new(KeyValueStore.Open(new StoreOptions { DataDirectory = directory.PathOf("store") }));
}
