using System.Runtime.InteropServices;
using Veche.Replica;
using Veche.Store.Engine.Rocks;

namespace Veche.Store.Tests.Engine;

public sealed class RocksDatabaseTests : IDisposable
{
    private readonly ScratchDatabase _scratch = new();

    private RocksDatabase Database => _scratch.Database;

    public void Dispose() => _scratch.Dispose();

    /// <summary>The bounds on memory, files and writes rest on these, and RocksDB's defaults are for far larger stores.</summary>
    [Fact]
    public void RocksDB_runs_with_the_options_that_the_store_is_sized_for()
    {
        string[] expected =
        [
            $"block_size={RocksSizes.BlockBytes}",
            "filter_policy=bloomfilter",
            "index_type=kTwoLevelIndexSearch",
            "partition_filters=true",
            "cache_index_and_filter_blocks=true",
            "pin_l0_filter_and_index_blocks_in_cache=true",
            "format_version=5",
            "info_log_level=WARN_LEVEL",
            "stats_dump_period_sec=0",
            $"max_open_files={RocksSizes.OpenFiles}",
            $"max_file_opening_threads={RocksSizes.FileOpeningThreads}",
            $"max_background_jobs={RocksSizes.BackgroundJobs}",
            $"bytes_per_sync={RocksSizes.BytesPerSync}",
            $"writable_file_max_buffer_size={RocksSizes.BytesPerSync}",
            $"target_file_size_base={RocksSizes.TargetFileBytes}",
            "compression=kLZ4Compression",
            $"level0_file_num_compaction_trigger={RocksSizes.FilesBeforeMerging}",
            $"level0_slowdown_writes_trigger={RocksSizes.FilesBeforeWaiting}",
            $"level0_stop_writes_trigger={RocksSizes.FilesBeforeWaiting}",
            "compaction_pri=kOldestSmallestSeqFirst",
            "bottommost_file_compaction_delay=86400",
            $"max_compaction_bytes={RocksSizes.MaxMergeBytes}",
            $"max_bytes_for_level_base={RocksSizes.BaseLevelBytes}",
        ];
        string[] recorded = [.. File.ReadLines(Directory.GetFiles(_scratch.Location, "OPTIONS-*")[0]).Select(static line => line.Trim().Split(':')[0])];
        Assert.Empty(expected.Except(recorded));
        Assert.Contains(recorded, static line => line.Contains("SstPartitionerFixedPrefixFactory", StringComparison.Ordinal));

        Assert.Equal(RocksSizes.BlockCacheBytes, Database.Property("rocksdb.block-cache-capacity"));
        Database.Options.SetCacheBytes(1 << 20);
        Assert.Equal(1 << 20, Database.Property("rocksdb.block-cache-capacity"));
    }

    [Fact]
    public void A_directory_that_is_in_use_is_refused_with_a_hint() => Assert.EndsWith(
        "Is another member using it?",
        Assert.Throws<IOException>(() => new RocksDatabase(_scratch.Location, isOnlyRead: false)).Message,
        StringComparison.Ordinal);

    [Fact]
    public void A_missing_file_is_damage_only_in_an_io_error()
    {
        Assert.True(RocksHealth.IsDamage("IO error: No such file or directory: 000007.sst"));
        Assert.False(RocksHealth.IsDamage("Invalid argument: No such file or directory"));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(9)]
    public void A_flush_waits_for_a_merge_whether_writes_are_stopped_or_delayed(int filesBeforeStopping)
    {
        Database.Compact(range: null, _scratch.Health);
        Assert.Equal(StallCause.Flush, Database.FlushWaitsFor);
        Stall(filesBeforeStopping);
        Assert.Equal(StallCause.Merge, Database.FlushWaitsFor);
        Assert.False(Database.WaitForCompactions(timeoutMicroseconds: 1, out _));

        Database.CancelWaits();
        Assert.Contains("cancelled", Assert.Throws<IOException>(() => _scratch.Flush("c1")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_flush_fails_with_the_merge_that_it_waits_for()
    {
        Stall(filesBeforeStopping: 2);
        _scratch.Damage();
        nint error = 0;
        ContinueBackgroundWork(Database.Handle, ref error);
        Assert.Throws<StateDamagedException>(() => _scratch.Flush("c1"));

        // The merge is not tried again, and the stall remains.
        Assert.Throws<StateDamagedException>(() => _scratch.Flush("c1"));
    }

    [Fact]
    public void A_cancelled_compaction_rewrites_nothing()
    {
        _scratch.Flush("c1");
        string[] before = _scratch.Tables();
        Database.CancelWaits();
        Assert.Throws<IOException>(() => Database.Compact(range: null, _scratch.Health));
        Assert.Equal(before, _scratch.Tables());
    }

    [Fact]
    public void A_table_is_not_restored_when_its_record_could_not_be_appended_to_the_manifest()
    {
        StoreFiles.FailWritesTo(Path.Combine(_scratch.Location, "MANIFEST-"));
        Assert.Throws<StateFullException>(() => _scratch.Flush("c1"));
        Assert.Empty(_scratch.Tables());
    }

    [DllImport("rocksdb", EntryPoint = "rocksdb_set_options")]
    private static extern void SetOptions(nint database, int count, string[] names, string[] values, ref nint error);

    [DllImport("rocksdb", EntryPoint = "rocksdb_pause_background_work")]
    private static extern void PauseBackgroundWork(nint database, ref nint error);

    [DllImport("rocksdb", EntryPoint = "rocksdb_continue_background_work")]
    private static extern void ContinueBackgroundWork(nint database, ref nint error);

    /// <summary>Pauses merges, and flushes until two new files wait for one.</summary>
    private void Stall(int filesBeforeStopping)
    {
        nint error = 0;
        string[] names = ["level0_file_num_compaction_trigger", "level0_slowdown_writes_trigger", "level0_stop_writes_trigger"];
        SetOptions(Database.Handle, names.Length, names, ["2", "2", $"{filesBeforeStopping}"], ref error);
        PauseBackgroundWork(Database.Handle, ref error);
        Assert.Equal(0, error);
        while (Database.Property("rocksdb.actual-delayed-write-rate") + Database.Property("rocksdb.is-write-stopped") == 0)
        {
            _scratch.Flush("c1 c2", valueBytes: 100);
        }
    }
}
