using Microsoft.Extensions.Diagnostics.HealthChecks;
using Veche.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers a health check of the cluster, from the client's side.</summary>
public static class VecheHealthChecks
{
    /// <summary>Adds a check that the cluster of a client answers a linearizable read, which takes a leader and a majority.</summary>
    /// <param name="builder">The result of <c>AddHealthChecks</c>.</param>
    /// <param name="name">Name of the check.</param>
    /// <param name="client">The service key passed to <see cref="VecheClientServices.AddKeyedVecheClient"/>; null for the default client.</param>
    /// <param name="failureStatus">What it reports when the cluster does not answer; null for unhealthy.</param>
    /// <param name="tags">Tags for filtering checks.</param>
    /// <param name="timeout">The check's time limit; null for the client's timeout.</param>
    public static IHealthChecksBuilder AddVeche(
        this IHealthChecksBuilder builder,
        string name = "veche",
        string? client = null,
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null,
        TimeSpan? timeout = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Add(new HealthCheckRegistration(name, provider => new VecheHealthCheck(provider.GetVecheClient(client)), failureStatus, tags, timeout));
    }
}
