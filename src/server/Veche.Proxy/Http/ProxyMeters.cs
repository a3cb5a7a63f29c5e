using System.Text;
using Veche.Proxy.Watching;
using Veche.Server.Monitoring;

namespace Veche.Proxy.Http;

/// <summary>What the proxy counts, under etcd's names.</summary>
internal sealed class ProxyMeters
{
    private readonly MetricRegistry _registry = new();

    public ProxyMeters(WatchHub watches)
    {
        MetricRegistry make = _registry;
        Gauge merged = make.CreateGauge("etcd_grpc_proxy_watchers_coalescing_total", "Client watches that share an upstream watch with another.");
        Counter events = make.CreateCounter(
            "etcd_grpc_proxy_events_coalescing_total", "Extra event deliveries from shared watches.");

        // Nothing is cached: these are here for dashboards that ask for them.
        make.CreateGauge("etcd_grpc_proxy_cache_keys_total", "Cached responses: always 0.").Set(0);
        make.CreateGauge("etcd_grpc_proxy_cache_hits_total", "Cache hits: always 0.").Set(0);
        make.CreateGauge("etcd_grpc_proxy_cache_misses_total", "Cache misses: always 0.").Set(0);
        _registry.AddBeforeCollectCallback(() =>
        {
            merged.Set(watches.CountShared());
            events.IncTo(watches.EventsShared);
        });
    }

    public Task WriteAsync(Stream to, CancellationToken cancellationToken) =>
        to.WriteAsync(Encoding.UTF8.GetBytes(_registry.Collect().ToString()), cancellationToken).AsTask();
}
