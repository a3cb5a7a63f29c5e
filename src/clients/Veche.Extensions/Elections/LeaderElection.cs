using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Veche.Client;

namespace Veche.Extensions;

/// <summary>Stands for election as long as the application runs, and does the task while it leads.</summary>
internal sealed partial class LeaderElection(string name, LeaderElectionOptions options, IVecheClient client, ILeaderTask task, ILogger logger)
    : BackgroundService
{
    [SuppressMessage("Design", "CA1031", Justification = "A task may throw anything; another process leads then, and this one stands again.")]
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await LeadOnceAsync(stoppingToken).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            catch (VecheException exception)
            {
                LogCannotStand(name, exception.Message);
            }
            catch (Exception exception)
            {
                LogTaskFailed(exception, name);
            }

            await Task.Delay(options.Pause, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task LeadOnceAsync(CancellationToken stoppingToken)
    {
        VecheLease lease = await client.GrantLeaseAsync(options.TimeToLive, cancellationToken: stoppingToken).ConfigureAwait(false);
        await using (lease.ConfigureAwait(false))
        {
            VecheLeadership leadership = await client.CampaignAsync(name, options.Value, lease, cancellationToken: stoppingToken).ConfigureAwait(false);
            await using (leadership.ConfigureAwait(false))
            {
                using var end = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, leadership.Lost);
                LogLeads(name, leadership.FencingToken);
                try
                {
                    await task.LeadAsync(leadership, end.Token).ConfigureAwait(false);
                }
                catch (OperationCanceledException) when (end.IsCancellationRequested)
                {
                    // As it was asked to.
                }

                LogLeadsNoMore(name, leadership.FencingToken);
            }
        }
    }

    [LoggerMessage(1, LogLevel.Information, "This process leads '{election}', with the fencing token {token}.")]
    private partial void LogLeads(string election, long token);

    [LoggerMessage(2, LogLevel.Information, "This process no longer leads '{election}'. Its fencing token was {token}.")]
    private partial void LogLeadsNoMore(string election, long token);

    [LoggerMessage(3, LogLevel.Warning, "This process cannot campaign for '{election}' now, and will retry: {reason}")]
    private partial void LogCannotStand(string election, string reason);

    [LoggerMessage(4, LogLevel.Error, "The leader task of '{election}' failed. The process resigns and campaigns again.")]
    private partial void LogTaskFailed(Exception exception, string election);
}
