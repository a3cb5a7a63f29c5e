namespace Veche.Store;

/// <summary>How to open a store.</summary>
internal sealed record StoreOptions
{
    /// <summary>Directory of the data; created when missing. Null keeps it in memory.</summary>
    public string? DataDirectory { get; init; }

    /// <summary>Bytes of memory for blocks that were read from files. They are taken only as blocks are read. Default 8 MiB.</summary>
    public long CacheBytes { get; init; } = Engine.Rocks.RocksSizes.BlockCacheBytes;

    /// <summary>Bytes of the heap for the large values that were written last: rounded down to a power of two, at most 1 GiB, and none below 16 MiB.</summary>
    internal long ValueCacheBytes { get; init; }

    /// <summary>
    /// Bytes of memory for an answer that is made whole; each key-value counts 160 bytes more than its encoding. A larger read is refused, and a watch is
    /// cancelled at a larger revision that it cannot get in pieces. The state never depends on it. Default: no limit.
    /// </summary>
    public long MaxAnswerBytes { get; init; } = long.MaxValue;

    /// <summary>A write with a larger answer has a <see cref="LateAnswer"/> as its result. Default: no limit.</summary>
    internal long MaxWriteAnswerBytes { get; init; } = long.MaxValue;
}

/// <summary>Bounds on requests.</summary>
internal sealed record RequestLimits
{
    /// <summary>
    /// Most entries in each list of a transaction, with the longest list of each transaction around it. Default 128, as etcd's <c>--max-txn-ops</c>.
    /// </summary>
    public int MaxTransactionOperations { get; init; } = 128;

    /// <summary>Largest request in bytes. Default 1.5 MiB, as etcd's <c>--max-request-bytes</c>.</summary>
    public int MaxRequestBytes { get; init; } = 1536 << 10;

    /// <summary>
    /// Most transactions inside each other, with the outermost. What the log keeps is read with at most 100 messages inside each other, and each
    /// transaction takes two.
    /// </summary>
    public const int MaxNestedTransactions = 49;

    /// <summary>Longest time to live of a lease, in seconds, as etcd has it.</summary>
    public const long MaxLeaseTtlSeconds = 9_000_000_000;
}
