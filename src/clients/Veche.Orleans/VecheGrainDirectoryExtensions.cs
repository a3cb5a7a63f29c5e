using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.GrainDirectory;
using Orleans.Runtime.Hosting;
using Veche.Orleans;

namespace Orleans.Hosting;

/// <summary>Grain directories in Veche or etcd.</summary>
public static class VecheGrainDirectoryExtensions
{
    /// <summary>
    /// Keeps grain locations in the cluster of a client that was added with <c>AddVecheClient</c>, for all grains that name no other directory.
    /// </summary>
    /// <param name="builder">The silo builder.</param>
    /// <param name="configure">Sets the options; optional.</param>
    public static ISiloBuilder UseVecheGrainDirectoryAsDefault(this ISiloBuilder builder, Action<VecheGrainDirectoryOptions>? configure = null) =>
        builder.AddVecheGrainDirectory(GrainDirectoryAttribute.DEFAULT_GRAIN_DIRECTORY, configure);

    /// <summary>Adds a directory for the grains that name it, by <c>[GrainDirectory(name)]</c>.</summary>
    /// <param name="builder">The silo builder.</param>
    /// <param name="name">Its name.</param>
    /// <param name="configure">Sets the options; optional.</param>
    public static ISiloBuilder AddVecheGrainDirectory(this ISiloBuilder builder, string name, Action<VecheGrainDirectoryOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        builder.Services.AddOptions<VecheGrainDirectoryOptions>(name).Configure(configure ?? (static _ => { }));
        return builder.AddGrainDirectory(name, static (provider, name) =>
        {
            VecheGrainDirectoryOptions options = provider.GetRequiredService<IOptionsMonitor<VecheGrainDirectoryOptions>>().Get(name);
            return new VecheGrainDirectory(
                provider.GetVecheClient(options.Client), provider.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId, name, options);
        });
    }
}
