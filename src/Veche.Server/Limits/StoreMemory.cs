using Veche.Server.Options;
using Veche.Store;

namespace Veche.Server.Limits;

/// <summary>The store's share of the member's memory.</summary>
internal static class StoreMemory
{
    /// <summary>The smallest value of <c>--veche-cache-bytes</c>.</summary>
    public const long MinCacheBytes = 8 << 20;

    private const long MaxDefaultCacheBytes = 256 << 20;

    /// <summary>What the member needs for everything else before its cache grows.</summary>
    private const long ReservedBytes = 128 << 20;

    public static StoreOptions OptionsOf(ServerOptions options) => OptionsOf(options, MemoryBudget.Of(options).HeapBytes);

    /// <param name="options">The member's settings.</param>
    /// <param name="availableBytes">The memory that the heap may use: in a cgroup, three quarters of its limit.</param>
    public static StoreOptions OptionsOf(ServerOptions options, long availableBytes)
    {
        long cacheBytes = options.CacheBytes ?? Math.Clamp((availableBytes - ReservedBytes) / 8, MinCacheBytes, MaxDefaultCacheBytes);
        return new()
        {
            CacheBytes = cacheBytes,

            // It is allocated at once, so a setting that is too high must not exhaust the heap.
            ValueCacheBytes = Math.Min(cacheBytes, (availableBytes - ReservedBytes) / 4),
            MaxAnswerBytes = Math.Min(ClientLimits.Of(options, availableBytes).MaxWholeResponseBytes, int.MaxValue),
        };
    }
}
