using Grpc.Core;
using Veche.Api;

namespace Veche.Proxy.Members;

/// <summary>Asks the cluster for its members now and then, and goes by its answer (<c>--endpoints-auto-sync-interval</c>).</summary>
internal sealed class EndpointSync(MemberPool members, GrpcProxyOptions options, ProxyLog log, TimeProvider time)
{
    /// <summary>Why it did not work last time: said once, not every second.</summary>
    private string? _told;

    public async Task RunAsync(CancellationToken stopping)
    {
        if (options.EndpointsAutoSyncInterval <= TimeSpan.Zero)
        {
            return;
        }

        using var timer = new PeriodicTimer(options.EndpointsAutoSyncInterval, time);
        try
        {
            while (await timer.WaitForNextTickAsync(stopping).ConfigureAwait(false))
            {
                await SyncAsync(stopping).ConfigureAwait(false);
            }
        }
        catch (Exception exception) when (stopping.IsCancellationRequested && exception is OperationCanceledException or RpcException)
        {
            // The proxy stops.
        }
    }

    private async Task SyncAsync(CancellationToken stopping)
    {
        try
        {
            MemberListResponse list = await members.CallAsync(
                invoker => new Cluster.ClusterClient(invoker).MemberListAsync(
                    new MemberListRequest(), deadline: DateTime.UtcNow.AddSeconds(5), cancellationToken: stopping)).ConfigureAwait(false);
            IEnumerable<Member> serving = list.Members.Where(static member => member.Name.Length > 0 && !member.IsLearner);
            List<string> urls = [.. serving.SelectMany(static member => member.ClientURLs)];
            _told = null;
            if (members.Replace([.. urls.Select(url => MemberAddress.Parse(url, options.MemberTls.IsSet))]))
            {
                log.EndpointsChanged(string.Join(", ", urls));
            }
        }
        catch (Exception exception) when (!stopping.IsCancellationRequested && exception is RpcException or Server.Options.OptionException)
        {
            string reason = (exception as RpcException)?.Status.Detail ?? exception.Message;
            if (reason != _told)
            {
                _told = reason;
                log.NotSynchronized(reason);
            }
        }
    }
}
