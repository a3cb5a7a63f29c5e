using System.Reflection;
using System.Runtime.InteropServices;

namespace Veche.Store.Engine.Rocks;

/// <summary>
/// The functions of RocksDB's C interface (<c>rocksdb/c.h</c>) that the store uses, over the library that the NuGet package brings. They are bound
/// when the program is compiled, so a native build has them too; the package's own binding looks them up with reflection.
/// </summary>
internal static unsafe partial class RocksNative
{
    private const string Library = "rocksdb";

    static RocksNative() => NativeLibrary.SetDllImportResolver(typeof(RocksNative).Assembly, Resolve);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_create")]
    public static partial nint CreateOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_options_destroy")]
    public static partial void DestroyOptions(nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_create_if_missing")]
    public static partial void SetCreateIfMissing(nint options, byte value);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_info_log_level")]
    public static partial void SetInfoLogLevel(nint options, int level);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_keep_log_file_num")]
    public static partial void SetKeepLogFiles(nint options, nuint count);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_max_log_file_size")]
    public static partial void SetMaxLogFileBytes(nint options, nuint bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_max_open_files")]
    public static partial void SetMaxOpenFiles(nint options, int count);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_max_file_opening_threads")]
    public static partial void SetMaxFileOpeningThreads(nint options, int count);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_max_background_jobs")]
    public static partial void SetMaxBackgroundJobs(nint options, int count);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_stats_dump_period_sec")]
    public static partial void SetStatsDumpPeriodSeconds(nint options, uint seconds);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_bytes_per_sync")]
    public static partial void SetBytesPerSync(nint options, ulong bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_target_file_size_base")]
    public static partial void SetTargetFileBytes(nint options, ulong bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_level0_slowdown_writes_trigger")]
    public static partial void SetFilesBeforeSlowing(nint options, int count);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_level0_stop_writes_trigger")]
    public static partial void SetFilesBeforeStopping(nint options, int count);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_level0_file_num_compaction_trigger")]
    public static partial void SetFilesBeforeMerging(nint options, int count);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_compaction_pri")]
    public static partial void SetMergeOrder(nint options, int order);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_max_bytes_for_level_base")]
    public static partial void SetBaseLevelBytes(nint options, ulong bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_max_compaction_bytes")]
    public static partial void SetMaxMergeBytes(nint options, ulong bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_bottommost_file_compaction_delay")]
    public static partial void SetBottommostDelay(nint options, uint seconds);

    /// <summary>Has a merge begin a new file where the first bytes of the keys change.</summary>
    [LibraryImport(Library, EntryPoint = "rocksdb_sst_partitioner_fixed_prefix_factory_create")]
    public static partial nint CreatePartitioner(nuint prefixBytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_sst_partitioner_factory_destroy")]
    public static partial void DestroyPartitioner(nint partitioner);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_sst_partitioner_factory")]
    public static partial void SetPartitioner(nint options, nint partitioner);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_compression")]
    public static partial void SetCompression(nint options, int kind);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_block_based_table_factory")]
    public static partial void SetTable(nint options, nint table);

    [LibraryImport(Library, EntryPoint = "rocksdb_block_based_options_create")]
    public static partial nint CreateTable();

    [LibraryImport(Library, EntryPoint = "rocksdb_block_based_options_destroy")]
    public static partial void DestroyTable(nint table);

    [LibraryImport(Library, EntryPoint = "rocksdb_block_based_options_set_block_cache")]
    public static partial void SetBlockCache(nint table, nint cache);

    [LibraryImport(Library, EntryPoint = "rocksdb_block_based_options_set_block_size")]
    public static partial void SetBlockBytes(nint table, nuint bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_block_based_options_set_filter_policy")]
    public static partial void SetFilter(nint table, nint filter);

    [LibraryImport(Library, EntryPoint = "rocksdb_block_based_options_set_cache_index_and_filter_blocks")]
    public static partial void SetCacheIndexAndFilter(nint table, byte value);

    [LibraryImport(Library, EntryPoint = "rocksdb_block_based_options_set_pin_l0_filter_and_index_blocks_in_cache")]
    public static partial void SetPinNewestIndexAndFilter(nint table, byte value);

    [LibraryImport(Library, EntryPoint = "rocksdb_block_based_options_set_index_type")]
    public static partial void SetIndexType(nint table, int type);

    [LibraryImport(Library, EntryPoint = "rocksdb_block_based_options_set_partition_filters")]
    public static partial void SetPartitionFilters(nint table, byte value);

    [LibraryImport(Library, EntryPoint = "rocksdb_block_based_options_set_format_version")]
    public static partial void SetFormatVersion(nint table, int version);

    [LibraryImport(Library, EntryPoint = "rocksdb_cache_create_lru")]
    public static partial nint CreateCache(nuint bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_cache_destroy")]
    public static partial void DestroyCache(nint cache);

    /// <summary>The table that takes it owns it.</summary>
    [LibraryImport(Library, EntryPoint = "rocksdb_filterpolicy_create_bloom")]
    public static partial nint CreateBloomFilter(double bitsPerKey);

    [LibraryImport(Library, EntryPoint = "rocksdb_open", StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint Open(nint options, string path, byte** error);

    [LibraryImport(Library, EntryPoint = "rocksdb_open_for_read_only", StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint OpenToRead(nint options, string path, byte errorIfLog, byte** error);

    [LibraryImport(Library, EntryPoint = "rocksdb_close")]
    public static partial void Close(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_property_int", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int GetProperty(nint database, string name, ulong* value);

    [LibraryImport(Library, EntryPoint = "rocksdb_envoptions_create")]
    public static partial nint CreateFileOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_envoptions_destroy")]
    public static partial void DestroyFileOptions(nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_envoptions_set_bytes_per_sync")]
    public static partial void SetFileBytesPerSync(nint options, ulong bytes);

    /// <summary>Writes a file of the kind that the database itself writes; it needs both kinds of options for as long as it is there.</summary>
    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_writable_file_max_buffer_size")]
    public static partial void SetBufferBytes(nint options, ulong bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_envoptions_set_writable_file_max_buffer_size")]
    public static partial void SetFileBufferBytes(nint options, nuint bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_sstfilewriter_create")]
    public static partial nint CreateTableWriter(nint fileOptions, nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_sstfilewriter_destroy")]
    public static partial void DestroyTableWriter(nint writer);

    [LibraryImport(Library, EntryPoint = "rocksdb_sstfilewriter_open", StringMarshalling = StringMarshalling.Utf8)]
    public static partial void OpenTable(nint writer, string path, byte** error);

    [LibraryImport(Library, EntryPoint = "rocksdb_sstfilewriter_put")]
    public static partial void PutInTable(nint writer, byte* key, nuint keyBytes, byte* value, nuint valueBytes, byte** error);

    [LibraryImport(Library, EntryPoint = "rocksdb_sstfilewriter_delete")]
    public static partial void DeleteInTable(nint writer, byte* key, nuint keyBytes, byte** error);

    /// <summary>The file is whole, and on the disk.</summary>
    [LibraryImport(Library, EntryPoint = "rocksdb_sstfilewriter_finish")]
    public static partial void FinishTable(nint writer, byte** error);

    [LibraryImport(Library, EntryPoint = "rocksdb_wait_for_compact_options_create")]
    public static partial nint CreateWaitOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_wait_for_compact_options_destroy")]
    public static partial void DestroyWaitOptions(nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_wait_for_compact_options_set_timeout")]
    public static partial void SetWaitTimeout(nint options, ulong microseconds);

    /// <summary>Returns when nothing is left that should be merged.</summary>
    [LibraryImport(Library, EntryPoint = "rocksdb_wait_for_compact")]
    public static partial void WaitForCompactions(nint database, nint options, byte** error);

    [LibraryImport(Library, EntryPoint = "rocksdb_ingestexternalfileoptions_create")]
    public static partial nint CreateAdoptOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_ingestexternalfileoptions_destroy")]
    public static partial void DestroyAdoptOptions(nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_ingestexternalfileoptions_set_move_files")]
    public static partial void SetMoveFiles(nint options, byte value);

    /// <summary>Makes files part of the database, all of them or none.</summary>
    [LibraryImport(Library, EntryPoint = "rocksdb_ingest_external_file")]
    public static partial void AdoptTables(nint database, byte** paths, nuint count, nint options, byte** error);

    [LibraryImport(Library, EntryPoint = "rocksdb_compactoptions_create")]
    public static partial nint CreateCompactOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_compactoptions_destroy")]
    public static partial void DestroyCompactOptions(nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_compactoptions_set_bottommost_level_compaction")]
    public static partial void SetLastLevelCompaction(nint options, byte mode);

    [LibraryImport(Library, EntryPoint = "rocksdb_compactoptions_set_exclusive_manual_compaction")]
    public static partial void SetExclusive(nint options, byte value);

    [LibraryImport(Library, EntryPoint = "rocksdb_compact_range_opt")]
    public static partial void CompactRange(nint database, nint options, byte* start, nuint startBytes, byte* end, nuint endBytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles")]
    public static partial nint ListFiles(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_count")]
    public static partial int CountFiles(nint files);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_smallestkey")]
    public static partial byte* FirstKeyOfFile(nint files, int index, nuint* bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_destroy")]
    public static partial void DestroyFileList(nint files);

    [LibraryImport(Library, EntryPoint = "rocksdb_approximate_sizes")]
    public static partial void ApproximateSizes(
        nint database, int ranges, byte** starts, nuint* startBytes, byte** ends, nuint* endBytes, ulong* bytes, byte** error);

    [LibraryImport(Library, EntryPoint = "rocksdb_disable_manual_compaction")]
    public static partial void DisableManualCompaction(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_cancel_all_background_work")]
    public static partial void CancelBackgroundWork(nint database, byte wait);

    [LibraryImport(Library, EntryPoint = "rocksdb_eventlistener_create")]
    public static partial nint CreateListener(
        nint state,
        delegate* unmanaged<nint, void> destroyed,
        delegate* unmanaged<nint, nint, nint, void> flushBegins,
        delegate* unmanaged<nint, nint, nint, void> flushCompleted,
        delegate* unmanaged<nint, nint, nint, void> compactionBegins,
        delegate* unmanaged<nint, nint, nint, void> compactionCompleted,
        delegate* unmanaged<nint, nint, void> subcompactionBegins,
        delegate* unmanaged<nint, nint, void> subcompactionCompleted,
        delegate* unmanaged<nint, nint, nint, void> fileIngested,
        delegate* unmanaged<nint, uint, nint, void> backgroundError,
        delegate* unmanaged<nint, nint, void> stallChanged,
        delegate* unmanaged<nint, nint, void> memtableSealed);

    /// <summary>The options own the listener from then on.</summary>
    [LibraryImport(Library, EntryPoint = "rocksdb_options_add_eventlistener")]
    public static partial void AddListener(nint options, nint listener);

    [LibraryImport(Library, EntryPoint = "rocksdb_status_ptr_get_error")]
    public static partial void GetStatusError(nint status, byte** error);

    [LibraryImport(Library, EntryPoint = "rocksdb_reset_status")]
    public static partial void ResetStatus(nint status);

    [LibraryImport(Library, EntryPoint = "rocksdb_create_snapshot")]
    public static partial nint CreateSnapshot(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_release_snapshot")]
    public static partial void ReleaseSnapshot(nint database, nint snapshot);

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_create")]
    public static partial nint CreateReadOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_destroy")]
    public static partial void DestroyReadOptions(nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_set_snapshot")]
    public static partial void SetSnapshot(nint options, nint snapshot);

    /// <summary>How much an iterator reads of a file at once, beyond the block it needs.</summary>
    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_set_readahead_size")]
    public static partial void SetReadAhead(nint options, nuint bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_set_iterate_lower_bound")]
    public static partial void SetLowerBound(nint options, byte* key, nuint keyBytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_set_iterate_upper_bound")]
    public static partial void SetUpperBound(nint options, byte* key, nuint keyBytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_set_perf_level")]
    public static partial void SetPerfLevel(int level);

    [LibraryImport(Library, EntryPoint = "rocksdb_perfcontext_create")]
    public static partial nint CreatePerfContext();

    [LibraryImport(Library, EntryPoint = "rocksdb_perfcontext_destroy")]
    public static partial void DestroyPerfContext(nint context);

    [LibraryImport(Library, EntryPoint = "rocksdb_perfcontext_metric")]
    [SuppressGCTransition]
    public static partial ulong PerfMetric(nint context, int metric);

    [LibraryImport(Library, EntryPoint = "rocksdb_cache_set_capacity")]
    public static partial void SetCacheBytes(nint cache, nuint bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_uncache_aggressiveness")]
    public static partial void SetUncacheAggressiveness(nint options, uint value);

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_set_fill_cache")]
    public static partial void SetFillCache(nint options, byte value);

    [LibraryImport(Library, EntryPoint = "rocksdb_get_default_column_family_handle")]
    public static partial nint GetDefaultFamily(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_column_family_handle_destroy")]
    public static partial void DestroyFamily(nint family);

    /// <summary>Sets a value or an error for each key, as <see cref="GetPinned"/> does for one.</summary>
    [LibraryImport(Library, EntryPoint = "rocksdb_batched_multi_get_cf")]
    public static partial void GetManyPinned(
        nint database, nint options, nint family, nuint count, byte** keys, nuint* keyBytes, nint* values, byte** errors, byte areSorted);

    /// <summary>The value, or zero when there is none; to be given back with <see cref="DestroyPinned"/>.</summary>
    [LibraryImport(Library, EntryPoint = "rocksdb_get_pinned")]
    public static partial nint GetPinned(nint database, nint options, byte* key, nuint keyBytes, byte** error);

    [LibraryImport(Library, EntryPoint = "rocksdb_pinnableslice_value")]
    [SuppressGCTransition]
    public static partial byte* PinnedValue(nint pinned, nuint* bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_pinnableslice_destroy")]
    public static partial void DestroyPinned(nint pinned);

    [LibraryImport(Library, EntryPoint = "rocksdb_create_iterator")]
    public static partial nint CreateIterator(nint database, nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_destroy")]
    public static partial void DestroyIterator(nint iterator);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_valid")]
    [SuppressGCTransition]
    public static partial byte IsValid(nint iterator);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_seek")]
    public static partial void Seek(nint iterator, byte* key, nuint keyBytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_seek_for_prev")]
    public static partial void SeekForPrevious(nint iterator, byte* key, nuint keyBytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_prev")]
    public static partial void Previous(nint iterator);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_next")]
    public static partial void Next(nint iterator);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_key")]
    [SuppressGCTransition]
    public static partial byte* Key(nint iterator, nuint* bytes);

    /// <summary>May read a block of the file: it is not always short.</summary>
    [LibraryImport(Library, EntryPoint = "rocksdb_iter_value")]
    public static partial byte* Value(nint iterator, nuint* bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_get_error")]
    public static partial void GetIteratorError(nint iterator, byte** error);

    [LibraryImport(Library, EntryPoint = "rocksdb_free")]
    public static partial void Free(byte* memory);

    /// <summary>The package has a file of its own for systems whose C library is musl.</summary>
    private static nint Resolve(string name, Assembly assembly, DllImportSearchPath? search) =>
        name == Library && RuntimeInformation.RuntimeIdentifier.Contains("musl", StringComparison.Ordinal)
            ? NativeLibrary.Load(Library + "-musl", assembly, search)
            : IntPtr.Zero;
}
