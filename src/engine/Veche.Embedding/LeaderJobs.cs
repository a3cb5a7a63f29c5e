using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Embedding;
using Veche.Replica;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Jobs that run only at the leader.</summary>
public static class LeaderJobs
{
    /// <summary>Runs a delegate as a <see cref="LeaderService{TStateMachine}"/>: once for each leadership, and again after an exception.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="job">Its token is cancelled when the leadership ends or the application stops.</param>
    /// <param name="replica">The name given to <see cref="ReplicaServices.AddKeyedReplica"/>; null for the replica without a name.</param>
    public static IServiceCollection AddLeaderJob<TStateMachine>(
        this IServiceCollection services, Func<IReplica<TStateMachine>, CancellationToken, Task> job, string? replica = null)
        where TStateMachine : class, IStateMachine
    {
        ArgumentNullException.ThrowIfNull(job);
        return services.AddLeaderJob<TStateMachine>((member, _, cancellationToken) => job(member, cancellationToken), replica);
    }

    /// <summary>
    /// Runs a delegate once for each leadership, and passes it the <see cref="Leadership"/>, to propose commands that are valid only while it lasts.
    /// </summary>
    /// <inheritdoc cref="AddLeaderJob{TStateMachine}(IServiceCollection, Func{IReplica{TStateMachine}, CancellationToken, Task}, string?)"/>
    public static IServiceCollection AddLeaderJob<TStateMachine>(
        this IServiceCollection services, Func<IReplica<TStateMachine>, Leadership, CancellationToken, Task> job, string? replica = null)
        where TStateMachine : class, IStateMachine
    {
        ArgumentNullException.ThrowIfNull(job);
        return services.AddSingleton<IHostedService>(provider => new Job<TStateMachine>(
            provider.GetRequiredKeyedService<IReplica<TStateMachine>>(replica),
            provider.GetService<ILoggerFactory>()?.CreateLogger("Veche.Replica.LeaderJob") ?? NullLogger.Instance,
            job));
    }

    private sealed class Job<TStateMachine>(
        IReplica<TStateMachine> replica, ILogger logger, Func<IReplica<TStateMachine>, Leadership, CancellationToken, Task> job)
        : LeaderService<TStateMachine>(replica, logger)
        where TStateMachine : class, IStateMachine
    {
        protected override Task LeadAsync(long term, CancellationToken cancellationToken) => job(Replica, CurrentLeadership, cancellationToken);
    }
}
