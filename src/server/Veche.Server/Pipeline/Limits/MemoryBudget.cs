using Veche.Replica.Start;
using Veche.Server.Options;
using Veche.Store;

namespace Veche.Server.Limits;

/// <summary>The parts of a member's container.</summary>
internal enum Share
{
    /// <summary>Code, stacks and native libraries.</summary>
    Program,

    /// <summary>Outside the heap. What TLS takes beyond this comes out of <see cref="Clients"/>.</summary>
    Tls,
    Garbage,
    Caches,
    Batch,
    Unflushed,
    Flushed,

    /// <summary>Commands on their way to the log and the peers.</summary>
    Replication,

    /// <summary>Events that wait in watch streams.</summary>
    Events,

    /// <summary>Connections, open calls, watches, leases, users, backups, requests and responses.</summary>
    Clients,
}

/// <summary>Divides a member's container into shares, and derives each limit from its share. docs/sizing.md has the table.</summary>
internal sealed class MemoryBudget
{
    public const long MinTransitBytes = 16 * MiB;
    public const long MinPerConnectionBytes = 15 * MiB / 4;
    public const long MinCacheBytes = 8 * MiB;

    /// <summary>A request or response up to this size never waits for memory.</summary>
    public const int SmallMessageBytes = 16 << 10;

    private const long MiB = 1 << 20;
    private const long ProgramBytes = 24 * MiB;

    private readonly long[] _table;
    private readonly ServerOptions _options;

    public MemoryBudget(ServerOptions options)
    {
        _options = options;
        long heap = options.HeapBytes ?? GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        long spare = Math.Max(0, heap - (128 * MiB));
        long blocks = Math.Max(MinCacheBytes, Math.Min(options.CacheBytes ?? Math.Min(spare / 8, 256 * MiB), spare / 2));
        long values = Math.Min(blocks, Math.Min(spare / 4, 1024 * MiB));
        long request = Math.Min(options.MaxRequestBytes, Math.Max(heap / 16, 2 * MiB));
        long transit = Math.Max(options.ClientMemoryBytes ?? Math.Max(heap / 4, MinTransitBytes), 10 * request);

        // In a cgroup the runtime gives the heap three quarters.
        Dictionary<Share, long> shares = new()
        {
            [Share.Program] = ProgramBytes,
            [Share.Tls] = Math.Max(0, (heap / 3) - ProgramBytes - blocks),
            [Share.Garbage] = Math.Max(12 * MiB, (heap / 6) - (16 * MiB)),
            [Share.Caches] = blocks + Math.Clamp(blocks / 4, 8 * MiB, 64 * MiB) + (values < 16 * MiB ? 0 : values + Math.Min(values / 32, 8 * MiB)),
            [Share.Batch] = Math.Min(heap / 24, 28 * MiB),
            [Share.Unflushed] = Math.Clamp(heap / 16, 12 * MiB, 24 * MiB),
            [Share.Flushed] = Math.Max(heap / 48, (heap / 16) - (28 * MiB)),
            [Share.Replication] = Math.Max(QueueLimits.ShareOf(heap), 3 * request),
            [Share.Events] = Math.Min(transit / 4, Math.Max(heap / 24, 4 * MiB)),
        };
        long clients = shares[Share.Clients] = Math.Max((heap / 3 * 4) - shares.Values.Sum(), 2 * MinTransitBytes);
        _table = [.. Enum.GetValues<Share>().Select(share => shares[share])];
        TransitBytes = Math.Min(transit, clients / 2);
        StateBytes = Math.Min(clients / 4 * 3, heap / 2);
        MaxRequestBytes = (int)Math.Min(request, TransitBytes / 4);
        Store = new()
        {
            CacheBytes = blocks,
            ValueCacheBytes = values,
            MaxAnswerBytes = Math.Min(MaxWholeResponseBytes, int.MaxValue),
            MaxWriteAnswerBytes = ScaledMessageBytes,
        };
    }

    /// <summary>The most of <see cref="Share.Clients"/> that requests and responses take.</summary>
    public long TransitBytes { get; }

    /// <summary>The most of <see cref="Share.Clients"/> that leases and users take.</summary>
    public long StateBytes { get; }

    /// <summary>The most of <see cref="Share.Clients"/> that backups take.</summary>
    public long BackupBytes => this[Share.Clients] / 4;

    /// <summary>A backup has a few copies of the largest value, in RocksDB and in the page that it writes.</summary>
    public long BytesPerBackup => Math.Min(4L * Math.Max(MaxRequestBytes, MiB), BackupBytes / 2);

    /// <summary>For this member's commands between proposal and answer. The rest of <see cref="Share.Replication"/> has their copies, and other members' commands.</summary>
    public long WriteBytes => Math.Clamp(Math.Min(TransitBytes / 12, this[Share.Replication] / 4), MiB, 32 * MiB);

    public StoreOptions Store { get; }

    public int MaxRequestBytes { get; }

    /// <summary>With etcd's allowance for framing, so that a request just above the limit gets etcd's text.</summary>
    public int MaxMessageBytes => MaxRequestBytes + (512 << 10);

    /// <summary>The same in Base64.</summary>
    public int MaxJsonBytes => MaxRequestBytes + MaxMessageBytes;

    /// <summary>So much is cheap enough for each of thousands of calls.</summary>
    public int ScaledMessageBytes => (int)Math.Clamp(TransitBytes / 3072, SmallMessageBytes, 2 * MiB);

    /// <summary>What is read from a socket ahead of the parser.</summary>
    public long ReadAheadBytes => Math.Clamp(TransitBytes / 4096, 12 << 10, 128 << 10);

    /// <summary>With so many bytes of running requests on one connection, or of responses that are being made, the next ones wait.</summary>
    public long PerConnectionBytes => Math.Clamp(TransitBytes / 8, MinPerConnectionBytes, 32 * MiB);

    /// <summary>A range that cannot be sent as it is read is in memory twice, and once of those perhaps as Base64.</summary>
    public long MaxWholeResponseBytes => TransitBytes / 3;

    /// <summary>Every scan thread may make a response of this size at the same time. Larger ones take turns: see <see cref="ClientMemory.LargeResponses"/>.</summary>
    public long MaxParallelResponseBytes => Math.Max(256 << 10, MaxWholeResponseBytes / (2 * ScanThreads.MaxThreads));

    /// <summary>The settings that are too high for the container, each with the value that is used.</summary>
    public IEnumerable<(string Flag, long? Asked, long Used)> Lowered => new (string, long? Asked, long Used)[]
    {
        ("--max-request-bytes", _options.MaxRequestBytes, MaxRequestBytes),
        ("--veche-cache-bytes", _options.CacheBytes, Store.CacheBytes),
        ("--veche-client-memory-bytes", _options.ClientMemoryBytes, TransitBytes),
    }.Where(static setting => setting.Asked > setting.Used);

    public long this[Share share] => _table[(int)share];
}
