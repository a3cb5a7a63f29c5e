namespace Veche.Extensions;

/// <summary>Options of the distributed cache.</summary>
public sealed class VecheCacheOptions
{
    /// <summary>The key prefix of cache entries. Default <c>cache/</c>.</summary>
    public string Prefix { get; set; } = "cache/";

    /// <summary>The sliding expiration of an entry that has no expiration of its own. Default 20 minutes; at least 1 second.</summary>
    public TimeSpan DefaultSlidingExpiration { get; set; } = TimeSpan.FromMinutes(20);

    /// <summary>The clock. Default: the system's. The cluster also expires entries in real time.</summary>
    public TimeProvider TimeProvider { get; set; } = TimeProvider.System;

    /// <summary>The service key of the client, as passed to <c>AddKeyedVecheClient</c>; null for the default client.</summary>
    public string? Client { get; set; }
}
