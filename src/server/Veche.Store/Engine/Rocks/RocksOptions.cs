namespace Veche.Store.Engine.Rocks;

/// <summary>How the store's database is opened. What is opened keeps what it needs of it.</summary>
internal sealed class RocksOptions : IDisposable
{
    private const int LogWarnings = 2;
    private const int Lz4 = 4;

    /// <summary>RocksDB logs a warning for each file that it ingests, and by default never rotates its LOG while it is open.</summary>
    private const uint MaxLogFileBytes = 1 << 20;

    /// <summary>
    /// Indexes and filters in partitions of 4 KiB. A file of small records has a filter of up to a mebibyte, which does not stay in the cache, and each
    /// look-up would read all of it.
    /// </summary>
    private const int TwoLevelIndex = 2;

    /// <summary>
    /// A flush brings a file of current values and one of the index, and a merge takes new files of one kind. RocksDB's own choice can be the same kind each time.
    /// The other kind then piles up and keeps a merge due, so that each single flush has a whole level written anew.
    /// </summary>
    private const int OldestFileFirst = 2;

    /// <summary>
    /// A file that is ingested while a reader has a view gets a sequence number. Without a delay, RocksDB rewrites it as soon as the reader has gone, only to
    /// drop that number, and so writes all history twice. Within a day most history is reclaimed anyway.
    /// </summary>
    private const uint BottommostDelaySeconds = 24 * 60 * 60;

    /// <summary>
    /// Evicts the blocks of a file that a merge has replaced, however few of them are cached. By default they stay until the cache is full, so that even
    /// a small store would come to take all of it.
    /// </summary>
    private const uint AlwaysUncache = 10_000;

    private readonly nint _table = RocksNative.CreateTable();
    private readonly nint _cache = RocksNative.CreateCache(RocksSizes.BlockCacheBytes);

    /// <summary>By the kind of key. A file that reached from history into the index would overlap all history to come, and have it merged again and again.</summary>
    private readonly nint _partitioner = RocksNative.CreatePartitioner(1);

    public RocksOptions()
    {
        RocksNative.SetBlockCache(_table, _cache);
        RocksNative.SetBlockBytes(_table, RocksSizes.BlockBytes);
        RocksNative.SetFilter(_table, RocksNative.CreateBloomFilter(RocksSizes.BloomBitsPerKey));
        RocksNative.SetIndexType(_table, TwoLevelIndex);
        RocksNative.SetPartitionFilters(_table, 1);
        RocksNative.SetCacheIndexAndFilter(_table, 1);
        RocksNative.SetPinNewestIndexAndFilter(_table, 1);
        RocksNative.SetFormatVersion(_table, 5);
        RocksNative.SetCreateIfMissing(Handle, 1);
        RocksNative.SetInfoLogLevel(Handle, LogWarnings);
        RocksNative.SetKeepLogFiles(Handle, 4);
        RocksNative.SetMaxLogFileBytes(Handle, MaxLogFileBytes);
        RocksNative.SetStatsDumpPeriodSeconds(Handle, 0);
        RocksNative.SetMaxOpenFiles(Handle, RocksSizes.OpenFiles);
        RocksNative.SetMaxFileOpeningThreads(Handle, RocksSizes.FileOpeningThreads);
        RocksNative.SetMaxBackgroundJobs(Handle, RocksSizes.BackgroundJobs);
        RocksNative.SetTable(Handle, _table);
        RocksNative.SetBytesPerSync(Handle, RocksSizes.BytesPerSync);
        RocksNative.SetBufferBytes(Handle, RocksSizes.BytesPerSync);
        RocksNative.SetTargetFileBytes(Handle, RocksSizes.TargetFileBytes);
        RocksNative.SetCompression(Handle, Lz4);
        RocksNative.SetPartitioner(Handle, _partitioner);
        RocksNative.SetFilesBeforeMerging(Handle, RocksSizes.FilesBeforeMerging);
        RocksNative.SetFilesBeforeSlowing(Handle, RocksSizes.FilesBeforeWaiting);
        RocksNative.SetFilesBeforeStopping(Handle, RocksSizes.FilesBeforeWaiting);
        RocksNative.SetMergeOrder(Handle, OldestFileFirst);
        RocksNative.SetBottommostDelay(Handle, BottommostDelaySeconds);
        RocksNative.SetMaxMergeBytes(Handle, RocksSizes.MaxMergeBytes);
        RocksNative.SetBaseLevelBytes(Handle, RocksSizes.BaseLevelBytes);
        RocksNative.SetUncacheAggressiveness(Handle, AlwaysUncache);
    }

    public nint Handle { get; } = RocksNative.CreateOptions();

    /// <summary>Also changes the cache of a database that was opened with these options.</summary>
    public void SetCacheBytes(long bytes) => RocksNative.SetCacheBytes(_cache, (nuint)bytes);

    public void Dispose()
    {
        RocksNative.DestroyOptions(Handle);
        RocksNative.DestroyTable(_table);
        RocksNative.DestroyCache(_cache);
        RocksNative.DestroyPartitioner(_partitioner);
    }
}
