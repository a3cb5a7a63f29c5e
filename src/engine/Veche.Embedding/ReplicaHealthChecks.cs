using Microsoft.Extensions.Diagnostics.HealthChecks;
using Veche.Embedding;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers health checks of replicas.</summary>
public static class ReplicaHealthChecks
{
    /// <summary>Adds a check that this application's member is running, knows a leader and has caught up. An unhealthy result includes the reason.</summary>
    /// <param name="builder">The result of <c>AddHealthChecks</c>.</param>
    /// <param name="name">Name of the check.</param>
    /// <param name="replica">The name passed to <see cref="ReplicaServices.AddKeyedReplica"/>; null for the default replica.</param>
    /// <param name="failureStatus">The status to report when the check fails; null for unhealthy.</param>
    /// <param name="tags">Tags for filtering health checks.</param>
    public static IHealthChecksBuilder AddReplica(
        this IHealthChecksBuilder builder,
        string name = "replica",
        string? replica = null,
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Add(new HealthCheckRegistration(
            name,
            provider => new ReplicaHealthCheck(provider.GetRequiredKeyedService<IReplicaHealth>(replica ?? string.Empty)),
            failureStatus,
            tags));
    }
}
