using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;
using Veche.Orleans;

namespace Orleans.Hosting;

/// <summary>Orleans clusters whose silos find each other through Veche or etcd.</summary>
public static class VecheClusteringExtensions
{
    /// <summary>Keeps the membership of silos in the cluster of a client that was added with <c>AddVecheClient</c>.</summary>
    public static ISiloBuilder UseVecheClustering(this ISiloBuilder builder, Action<VecheClusteringOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        AddTable(builder.Services, configure);
        return builder;
    }

    /// <summary>Finds silos by the membership that <see cref="UseVecheClustering(ISiloBuilder, Action{VecheClusteringOptions}?)"/> keeps.</summary>
    public static IClientBuilder UseVecheClustering(this IClientBuilder builder, Action<VecheClusteringOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        AddTable(builder.Services, configure);
        builder.Services.AddSingleton<IGatewayListProvider, VecheGatewayList>();
        return builder;
    }

    private static void AddTable(IServiceCollection services, Action<VecheClusteringOptions>? configure)
    {
        services.AddOptions<VecheClusteringOptions>().Configure(configure ?? (static _ => { }));
        services.AddSingleton<IMembershipTable>(static provider =>
        {
            IOptions<VecheClusteringOptions> options = provider.GetRequiredService<IOptions<VecheClusteringOptions>>();
            return new VecheMembershipTable(provider.GetVecheClient(options.Value.Client), provider.GetRequiredService<IOptions<ClusterOptions>>(), options);
        });
    }
}
