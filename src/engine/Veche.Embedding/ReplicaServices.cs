using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Veche.Embedding;
using Veche.Replica;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers replicated state machines for dependency injection.</summary>
public static class ReplicaServices
{
    /// <summary>
    /// Adds a member that replicates a state machine, as <see cref="IReplica{TStateMachine}"/>. It starts and stops with the application. Its settings are
    /// those of the section <c>Replica</c> of the application's configuration, then changed by <paramref name="configure"/>. Invalid
    /// settings stop the application at its start.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Runs after the configuration is bound; may be null.</param>
    /// <typeparam name="TStateMachine">The replicated state machine. Its constructor may ask for services.</typeparam>
    /// <exception cref="InvalidOperationException">A replica without a name is registered already.</exception>
    public static IServiceCollection AddReplica<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TStateMachine>(
        this IServiceCollection services, Action<ReplicaSettings>? configure = null)
        where TStateMachine : class, IStateMachine
    {
        Add<TStateMachine>(services, string.Empty, configure);
        services.AddSingleton<IReplica<TStateMachine>>(static provider => provider.GetRequiredKeyedService<ReplicaService<TStateMachine>>(string.Empty));
        return services;
    }

    /// <summary>
    /// Adds a replica with a name, for <c>[FromKeyedServices(name)]</c>, so that an application has several. Its settings are those of the section
    /// <c>Replica:name</c>; otherwise it is like <see cref="AddReplica"/>.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The service key; not empty.</param>
    /// <param name="configure">Runs after the configuration is bound; may be null.</param>
    /// <typeparam name="TStateMachine">The replicated state machine. Its constructor may ask for services.</typeparam>
    /// <exception cref="InvalidOperationException">A replica of that name is registered already.</exception>
    public static IServiceCollection AddKeyedReplica<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TStateMachine>(
        this IServiceCollection services, string name, Action<ReplicaSettings>? configure = null)
        where TStateMachine : class, IStateMachine
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        Add<TStateMachine>(services, name, configure);
        services.AddKeyedSingleton<IReplica<TStateMachine>>(name, static (provider, key) =>
            provider.GetRequiredKeyedService<ReplicaService<TStateMachine>>(key));
        return services;
    }

    private static void Bind(IConfiguration? section, ReplicaSettings settings)
    {
        if (section is not null)
        {
            ReplicaSettings.Check(
                !section.GetSection(nameof(settings.Archive)).GetChildren().Any(),
                "The replica's Archive is a location, not a section. The other settings are ArchiveInterval, ArchiveRetention and ArchiveKeyFile.");
            section.Bind(settings);
        }
    }

    private static void Add<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TStateMachine>(
        IServiceCollection services, string name, Action<ReplicaSettings>? configure)
        where TStateMachine : class, IStateMachine
    {
        ArgumentNullException.ThrowIfNull(services);
        if (services.Any(service => service.ServiceType == typeof(IReplicaHealth) && name.Equals(service.ServiceKey)))
        {
            throw new InvalidOperationException(name.Length == 0
                ? $"There is a replica without a name already. Give the one of {typeof(TStateMachine).Name} a name: AddKeyedReplica<{typeof(TStateMachine).Name}>(\"…\")."
                : $"There is a replica '{name}' already. Choose another name for the one of {typeof(TStateMachine).Name}.");
        }

        OptionsBuilder<ReplicaSettings> settings = services.AddOptions<ReplicaSettings>(name)
            .Configure<IServiceProvider>(
                (settings, provider) => Bind(provider.GetService<IConfiguration>()?.GetSection(ReplicaSettingsCheck.SectionOf(name)), settings))
            .ValidateOnStart();
        if (configure is not null)
        {
            settings.Configure(configure);
        }

        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<ReplicaSettings>, ReplicaSettingsCheck>());

        // The state machine itself is no service: a consumer could read it while it changes.
        services.AddKeyedSingleton(name, (provider, _) =>
        {
            ReplicaSettings bound = provider.GetRequiredService<IOptionsMonitor<ReplicaSettings>>().Get(name);
            bool keepsFiles = typeof(TStateMachine).GetConstructors()
                .Any(static constructor => constructor.GetParameters().Any(static parameter => parameter.ParameterType == typeof(StateDirectory)));
            TStateMachine stateMachine = ActivatorUtilities.CreateInstance<TStateMachine>(provider, keepsFiles ? [StateDirectory.Of(bound, provider)] : []);
            return new ReplicaService<TStateMachine>(name, stateMachine, bound.ToOptions(), provider.GetService<ILoggerFactory>())
            {
                Services = provider,
                OpenArchive = bound.Archive is null ? null : (options, log) => new EmbeddedArchive(name, bound, options, log),
                Pilot = bound.Autopilot.IsOn ? new EmbeddedAutopilot(name, bound, provider) : null,
            };
        });
        services.AddKeyedSingleton<IReplicaHealth>(name, static (provider, key) => provider.GetRequiredKeyedService<ReplicaService<TStateMachine>>(key));
        services.AddSingleton<IHostedService>(provider => provider.GetRequiredKeyedService<ReplicaService<TStateMachine>>(name));
    }
}
