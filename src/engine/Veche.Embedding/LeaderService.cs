using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Veche.Hosting;
using Veche.Replica;

namespace Veche.Embedding;

/// <summary>
/// A hosted service that runs only while this member leads. Register it with <c>AddHostedService</c>. A deposed leader learns of that late, so two members can
/// overlap briefly: propose the job's commands with <see cref="CurrentLeadership"/>, and fence other effects with its term. Its writes to a
/// replicated SQLite database are fenced without that.
/// </summary>
/// <param name="replica">The replica whose leadership starts and stops the job.</param>
/// <param name="logger">Logs the job's exceptions.</param>
public abstract class LeaderService<TStateMachine>(IReplica<TStateMachine> replica, ILogger logger) : BackgroundService
    where TStateMachine : class, IStateMachine
{
    /// <summary>The replica whose leadership starts and stops the job.</summary>
    protected IReplica<TStateMachine> Replica => replica;

    /// <summary>The leadership for which <see cref="LeadAsync"/> runs. Before the first run, its token is already cancelled.</summary>
    protected Leadership CurrentLeadership { get; private set; } = new(Term: 0, new CancellationToken(canceled: true));

    /// <summary>The pause before a job that threw is started again. Default 1 second.</summary>
    protected virtual TimeSpan RestartDelay => TimeSpan.FromSeconds(1);

    /// <summary>
    /// Runs once for each leadership, when this member has applied everything that earlier leaders committed. Runs never overlap in one process. When it
    /// throws, the exception is logged and it is started again.
    /// </summary>
    /// <param name="term">The term of this leadership.</param>
    /// <param name="cancellationToken">Cancelled when the leadership ends or the application stops.</param>
    protected abstract Task LeadAsync(long term, CancellationToken cancellationToken);

    /// <inheritdoc/>
    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            Leadership leadership;
            try
            {
                CurrentLeadership = leadership = await replica.WaitForLeadershipAsync(stoppingToken).ConfigureAwait(false);
            }
            catch (RefusedException)
            {
                // The member has stopped and will not lead again. Its log and health check say why.
                return;
            }

            using var leading = CancellationTokenSource.CreateLinkedTokenSource(leadership.Token, stoppingToken);
            TimeSpan pause = Timeout.InfiniteTimeSpan;
            try
            {
                await RunAsync(leadership, leading.Token).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is OperationCanceledException or RefusedException { Reason: RefusalReason.NotLeader }
                && (leadership.Token.IsCancellationRequested || stoppingToken.IsCancellationRequested))
            {
                continue;
            }
#pragma warning disable CA1031 // A failed job must not stop the application, and with it a voter.
            catch (Exception exception)
#pragma warning restore CA1031
            {
                pause = RestartDelay;
                logger.LeaderJobFailed(leadership.Term, pause, exception);
            }

            await Task.Delay(pause, leading.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task RunAsync(Leadership leadership, CancellationToken cancellationToken)
    {
        using var returned = new CancellationTokenSource();
        Task warning = WarnAtNextLeadershipAsync(leadership, returned.Token);
        try
        {
            JobScope.Enter(replica, leadership);
            await LeadAsync(leadership.Term, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            await returned.CancelAsync().ConfigureAwait(false);
            await warning.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>While a run outlasts its leadership and this member leads again, the job runs nowhere.</summary>
    private async Task WarnAtNextLeadershipAsync(Leadership leadership, CancellationToken returned)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(leadership.Token, returned);
        await Task.Delay(Timeout.Infinite, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        returned.ThrowIfCancellationRequested();
        Leadership next = await replica.WaitForLeadershipAsync(returned).ConfigureAwait(false);
        logger.LeaderJobWaits(next.Term, leadership.Term);
    }
}
