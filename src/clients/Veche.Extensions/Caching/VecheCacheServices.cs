using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the distributed cache.</summary>
public static class VecheCacheServices
{
    /// <summary>
    /// Adds an <see cref="IDistributedCache"/> that stores its entries in the cluster. It suits small values that are expensive to recompute, such as
    /// sessions: each is replicated to all members, and may have 1.5 MiB. Every write adds to the cluster's history, so enable auto-compaction. Needs a
    /// client (<see cref="VecheClientServices.AddVecheClient"/>).
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">Sets the options; optional.</param>
    public static IServiceCollection AddVecheDistributedCache(this IServiceCollection services, Action<VecheCacheOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        var options = new VecheCacheOptions();
        configure?.Invoke(options);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.DefaultSlidingExpiration, TimeSpan.FromSeconds(1), nameof(options.DefaultSlidingExpiration));
        return services.AddSingleton<IDistributedCache>(provider => new VecheCache(
            provider.GetVecheClient(options.Client), options, provider.GetService<ILoggerFactory>()?.CreateLogger("Veche.Cache") ?? NullLogger.Instance));
    }
}
