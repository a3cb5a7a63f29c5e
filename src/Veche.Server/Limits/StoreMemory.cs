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

    public static StoreOptions OptionsOf(ServerOptions options) => OptionsOf(options, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <param name="options">The member's settings.</param>
    /// <param name="availableBytes">The memory that the heap may use: in a cgroup, three quarters of its limit.</param>
    public static StoreOptions OptionsOf(ServerOptions options, long availableBytes) => new()
    {
        CacheBytes = options.CacheBytes ?? Math.Clamp((availableBytes - ReservedBytes) / 8, MinCacheBytes, MaxDefaultCacheBytes),
        MaxAnswerBytes = Math.Min(ClientLimits.Of(options, availableBytes).MaxWholeResponseBytes, int.MaxValue),
    };
}
