namespace Veche.Store.Engine.Rocks;

/// <summary>
/// How much memory RocksDB may take, sized for a coordination store: its data is small, and members share their machine with what they coordinate.
/// </summary>
internal static class RocksSizes
{
    /// <summary>Blocks of the files, uncompressed, with their indexes and filters, unless <see cref="StoreOptions.CacheBytes"/> allows more.</summary>
    public const uint BlockCacheBytes = 8 << 20;

    /// <summary>A block of a file. With the default of 4 KiB, a list spends most of its time on going from block to block.</summary>
    public const uint BlockBytes = 16 << 10;

    /// <summary>
    /// With so much in no file yet, whoever owns the store is asked to flush it (<see cref="KeyValueStore.FlushIsDue"/>). Under load many small files cost more,
    /// in files merged and in syncs of them, which those of the log wait for.
    /// </summary>
    public const long DueBytes = 8 << 20;

    /// <summary>With so much, the one who writes has to do it: so much memory is taken at most, and nobody writes faster than the disk takes it.</summary>
    public const long MostUnflushedBytes = 24 << 20;

    /// <summary>A batch keeps so much in memory, and the rest in temporary files (<see cref="SpillFile"/>).</summary>
    public const long MaxBatchBytes = 16 << 20;

    /// <summary>A flush begins another file after so many bytes of keys and values: a file's index and filter are built in memory.</summary>
    public const long MaxFlushedFileBytes = 128 << 20;

    /// <summary>So many bytes of committed writes are put into the order of their keys together, unless a reader comes before: a few thousand puts.</summary>
    public const int GatheredBytes = 1 << 20;

    /// <summary>So much of a file is written before it is sent on its way to the disk. A sync of the log may have to wait behind one such piece.</summary>
    public const ulong BytesPerSync = 128 << 10;

    /// <summary>
    /// What a walk over much of the store reads at once. Block by block, reading takes as long as all the rest of a list of 10,000 objects; four times as
    /// much fits no processor's cache.
    /// </summary>
    public const uint ReadAheadBytes = 64 << 10;

    /// <summary>Files of a level. The default of 64 MiB would follow from large write buffers.</summary>
    public const uint TargetFileBytes = 8 << 20;

    /// <summary>New files that wait to be merged. A flush brings two, and RocksDB's default of four is meant for files twenty times as large.</summary>
    public const int FilesBeforeMerging = 12;

    /// <summary>With so many, a flush waits for a merge. Files count until their merge has ended, so this leaves room for those that come meanwhile.</summary>
    public const int FilesBeforeWaiting = 4 * FilesBeforeMerging;

    /// <summary>The level that new files are merged into. Most of it is written anew each time. New files of this size together are merged, however few.</summary>
    public const uint BaseLevelBytes = 128 << 20;

    /// <summary>
    /// A file is ended where it overlaps so much of the level below. A file of deletions in the history is merged with all that it overlaps, also where
    /// that has little to delete; RocksDB's default would be 200 MiB.
    /// </summary>
    public const uint MaxMergeBytes = 48 << 20;

    /// <summary>One to write tables out and one to merge files.</summary>
    public const int BackgroundJobs = 2;

    /// <summary>Opening a store is not worth more threads, and each has an arena of the allocator.</summary>
    public const int FileOpeningThreads = 1;

    public const int OpenFiles = 1024;

    public const int BloomBitsPerKey = 10;
}
