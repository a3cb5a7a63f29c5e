using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Veche.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Leader election as a hosted service.</summary>
public static class VecheElectionServices
{
    /// <summary>
    /// Campaigns as long as the application runs, and runs a task while it leads. Needs a client
    /// (<see cref="VecheClientServices.AddVecheClient"/>).
    /// </summary>
    /// <typeparam name="TTask">Created once, from the application's services.</typeparam>
    /// <param name="services">The service collection.</param>
    /// <param name="election">The election's name, the same in all instances. It is the same election as <c>etcdctl elect</c> with this name.</param>
    /// <param name="configure">Sets the options; optional.</param>
    public static IServiceCollection AddVecheLeader<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TTask>(
        this IServiceCollection services, string election, Action<LeaderElectionOptions>? configure = null)
        where TTask : class, ILeaderTask
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrEmpty(election);
        var options = new LeaderElectionOptions();
        configure?.Invoke(options);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.TimeToLive, TimeSpan.FromSeconds(1), nameof(options.TimeToLive));
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Pause, TimeSpan.Zero, nameof(options.Pause));

        // Not AddHostedService, which adds a type once: a process may stand for several elections.
        return services.AddSingleton<IHostedService>(provider => new LeaderElection(
            election,
            options,
            provider.GetVecheClient(options.Client),
            ActivatorUtilities.CreateInstance<TTask>(provider),
            provider.GetRequiredService<ILoggerFactory>().CreateLogger("Veche.Elections")));
    }
}
