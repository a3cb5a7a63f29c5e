using System.Net.Sockets;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Veche.Aspire.Hosting;

/// <summary>A cluster is healthy while one member says so: that takes a leader and a majority, whoever else is down.</summary>
internal sealed class ClusterHealthCheck(VecheResource cluster) : IHealthCheck
{
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(5) };

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        List<string> answers = [];
        foreach (IResourceWithEndpoints member in cluster.Members)
        {
            EndpointReference endpoint = member.GetEndpoint(VecheResource.ClientEndpoint);
            string? answer = endpoint.IsAllocated ? await AskAsync(endpoint.Url, cancellationToken).ConfigureAwait(false) : "has no port yet";
            if (answer is null)
            {
                return HealthCheckResult.Healthy();
            }

            answers.Add($"{member.Name} {answer}");
        }

        return new HealthCheckResult(context.Registration.FailureStatus, $"No member says that the cluster works: {string.Join("; ", answers)}.");
    }

    /// <summary>Null when the member says that the cluster works.</summary>
    private static async Task<string?> AskAsync(string url, CancellationToken cancellationToken)
    {
        try
        {
            using HttpResponseMessage answer = await Http.GetAsync(new Uri($"{url}/health"), cancellationToken).ConfigureAwait(false);
            return answer.IsSuccessStatusCode ? null : $"answers {(int)answer.StatusCode}";
        }
        catch (Exception exception) when (exception is HttpRequestException or SocketException or TaskCanceledException
            && !cancellationToken.IsCancellationRequested)
        {
            return "does not answer";
        }
    }
}
