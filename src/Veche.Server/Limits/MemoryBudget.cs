using Veche.Server.Options;
using Veche.Store;

namespace Veche.Server.Limits;

/// <summary>Divides a member's container into shares, and derives each limit from its share. docs/sizing.md has the table.</summary>
internal sealed class MemoryBudget
{
    public const long MinTransitBytes = 16 * MiB;
    public const long MinCacheBytes = 8 * MiB;

    private const long MiB = 1 << 20;

    /// <summary>Code, stacks and native libraries.</summary>
    private const long ProgramBytes = 24 * MiB;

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
        ContainerBytes = heap / 3 * 4;
        Shares = new()
        {
            ["program"] = ProgramBytes,
            ["tls"] = TlsBytes = Math.Max(0, (heap / 3) - ProgramBytes - blocks),
            ["garbage"] = Math.Max(12 * MiB, (heap / 6) - (16 * MiB)),
            ["caches"] = blocks + Math.Clamp(blocks / 4, 8 * MiB, 64 * MiB) + (values < 16 * MiB ? 0 : values + Math.Min(values / 32, 8 * MiB)),
            ["batch"] = Math.Min(heap / 24, 28 * MiB),
            ["unflushed"] = Math.Clamp(heap / 16, 12 * MiB, 24 * MiB),
            ["flushed"] = Math.Max(heap / 48, (heap / 16) - (28 * MiB)),
            ["replication"] = Math.Max(heap / 12, 3 * request),
            ["events"] = EventBytes = Math.Min(transit / 4, Math.Max(heap / 24, 4 * MiB)),
        };
        Shares["clients"] = ClientBytes = Math.Max(ContainerBytes - Shares.Values.Sum(), 2 * MinTransitBytes);
        TransitBytes = Math.Min(transit, ClientBytes / 2);
        StateBytes = Math.Min(ClientBytes / 4 * 3, heap / 2);
        WriteBytes = Math.Min(Math.Min(TransitBytes / 12, Math.Max(heap / 48, MiB)), 32 * MiB);
        MaxRequestBytes = (int)Math.Min(request, TransitBytes / 4);
        Store = new() { CacheBytes = blocks, ValueCacheBytes = values, MaxAnswerBytes = Math.Min(MaxWholeResponseBytes, int.MaxValue) };
    }

    public long ContainerBytes { get; }

    public Dictionary<string, long> Shares { get; }

    /// <summary>For connections, open calls, watches, leases, users, requests and responses together.</summary>
    public long ClientBytes { get; }

    /// <summary>Outside the heap. What TLS takes beyond this comes out of <see cref="ClientBytes"/>.</summary>
    public long TlsBytes { get; }

    /// <summary>The most of <see cref="ClientBytes"/> that requests and responses take.</summary>
    public long TransitBytes { get; }

    /// <summary>The most of <see cref="ClientBytes"/> that leases and users take.</summary>
    public long StateBytes { get; }

    /// <summary>For the events that wait in watch streams.</summary>
    public long EventBytes { get; }

    /// <summary>For this member's commands between proposal and answer. The share of replication has their copies, and those of the other members.</summary>
    public long WriteBytes { get; }

    public StoreOptions Store { get; }

    public int MaxRequestBytes { get; }

    /// <summary>With etcd's allowance for framing, so that a request just above the limit gets etcd's text.</summary>
    public int MaxMessageBytes => MaxRequestBytes + (512 << 10);

    /// <summary>The same in Base64.</summary>
    public int MaxJsonBytes => MaxRequestBytes + MaxMessageBytes;

    /// <summary>The initial flow-control window of a stream: what a client may send of a request before there is memory for all of it.</summary>
    public int WindowBytes => (int)Math.Clamp(TransitBytes / 3072, 16 << 10, 2 * MiB);

    /// <summary>What is read from a socket ahead of the parser.</summary>
    public long ReadAheadBytes => Math.Clamp(TransitBytes / 4096, 12 << 10, 128 << 10);

    /// <summary>With so many bytes of requests on one connection, or of unread responses, the next ones wait.</summary>
    public long PerConnectionBytes => Math.Clamp(TransitBytes / 8, 15 * MiB / 4, 32 * MiB);

    /// <summary>A range that cannot be sent as it is read is in memory twice, and once of those perhaps as Base64.</summary>
    public long MaxWholeResponseBytes => TransitBytes / 3;

    /// <summary>Every scan thread may make a response of this size at the same time. Larger ones take turns: see <see cref="LargeResponses"/>.</summary>
    public long MaxParallelResponseBytes => Math.Max(256 << 10, MaxWholeResponseBytes / (2 * ScanThreads.MaxThreads));

    /// <summary>The settings that are too high for the container, each with the value that is used.</summary>
    public IEnumerable<(string Flag, long? Asked, long Used)> Lowered => new (string, long? Asked, long Used)[]
    {
        ("--max-request-bytes", _options.MaxRequestBytes, MaxRequestBytes),
        ("--veche-cache-bytes", _options.CacheBytes, Store.CacheBytes),
        ("--veche-client-memory-bytes", _options.ClientMemoryBytes, TransitBytes),
    }.Where(static setting => setting.Asked > setting.Used);
}
