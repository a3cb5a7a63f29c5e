using Grpc.Core;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Veche.Client;

namespace Veche.Extensions;

/// <summary>Healthy while the cluster answers a linearizable read, which takes a leader and a majority.</summary>
internal sealed class VecheHealthCheck(IVecheClient client) : IHealthCheck
{
    /// <summary>The key that etcd's own health checks read.</summary>
    private const string Key = "health";

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            await client.GetAsync(Key, new CallSettings { ReadConcern = ReadConcern.Linearizable }, cancellationToken).ConfigureAwait(false);
            return HealthCheckResult.Healthy();
        }
        catch (VecheRefusedException exception) when (exception.Code == StatusCode.PermissionDenied)
        {
            // Who is refused by the rules has been answered by a cluster that works.
            return HealthCheckResult.Healthy();
        }
        catch (VecheException exception)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, exception.Message, exception);
        }
    }
}
