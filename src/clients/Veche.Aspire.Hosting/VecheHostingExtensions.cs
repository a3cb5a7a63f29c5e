using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Veche.Aspire.Hosting;

namespace Aspire.Hosting;

/// <summary>Adds Veche clusters to an AppHost.</summary>
public static class VecheHostingExtensions
{
    /// <summary>
    /// Adds a cluster that starts and stops with the application. <c>WithReference</c> gives a project the connection string, <c>WaitFor</c> has it
    /// wait until the cluster answers.
    /// </summary>
    /// <param name="builder">The AppHost's builder.</param>
    /// <param name="name">Its name, and that of the connection string.</param>
    /// <param name="configure">Sets the options; null for one member that keeps its data in memory.</param>
    public static IResourceBuilder<VecheResource> AddVeche(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, Action<VecheClusterOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        var options = new VecheClusterOptions();
        configure?.Invoke(options);
        options.Validate();

        var cluster = new VecheResource(name);
        string check = $"{name}_answers";
        builder.Services.AddHealthChecks().Add(new HealthCheckRegistration(check, new ClusterHealthCheck(cluster), null, null));
        IResourceBuilder<VecheResource> added = builder.AddResource(cluster)
            .WithInitialState(new CustomResourceSnapshot { ResourceType = "Veche", State = KnownResourceStates.Running, Properties = [] })
            .WithHealthCheck(check)
            .ExcludeFromManifest();
        for (int number = 1; number <= options.Members; number++)
        {
            MemberResources.Add(added, options, number);
        }

        return added;
    }
}
