using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Veche.Client;
using Veche.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers clients for dependency injection.</summary>
public static class VecheClientServices
{
    /// <summary>
    /// Adds a client, as <see cref="IVecheClient"/> and <see cref="VecheClient"/>. Its settings are those of the section <c>Veche</c> of the application's
    /// configuration, such as <c>Veche:Endpoints:0</c>, overridden by <paramref name="configure"/>. Invalid settings stop the application
    /// at startup.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">Overrides the settings; optional.</param>
    public static IServiceCollection AddVecheClient(this IServiceCollection services, Action<VecheClientSettings>? configure = null)
    {
        AddSettings(services, Options.Options.DefaultName, configure);
        services.TryAddSingleton(static provider => Create(provider, Options.Options.DefaultName));
        services.TryAddSingleton<IVecheClient>(static provider => provider.GetRequiredService<VecheClient>());
        return services;
    }

    /// <summary>
    /// Adds a keyed client, for <c>[FromKeyedServices(name)]</c>. Its settings are those of the section <c>Veche:name</c>; otherwise it is
    /// like <see cref="AddVecheClient"/>.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="name">The service key; not empty.</param>
    /// <param name="configure">Overrides the settings; optional.</param>
    public static IServiceCollection AddKeyedVecheClient(this IServiceCollection services, string name, Action<VecheClientSettings>? configure = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        AddSettings(services, name, configure);
        services.TryAddKeyedSingleton(name, static (provider, key) => Create(provider, (string)key!));
        services.TryAddKeyedSingleton<IVecheClient>(name, static (provider, key) => provider.GetRequiredKeyedService<VecheClient>(key));
        return services;
    }

    /// <summary>A client that was added; without a name, the one that has none.</summary>
    internal static IVecheClient GetVecheClient(this IServiceProvider provider, string? name) =>
        name is null ? provider.GetRequiredService<IVecheClient>() : provider.GetRequiredKeyedService<IVecheClient>(name);

    private static void AddSettings(IServiceCollection services, string name, Action<VecheClientSettings>? configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        OptionsBuilder<VecheClientSettings> settings = services.AddOptions<VecheClientSettings>(name)
            .Configure<IServiceProvider>((settings, provider) => provider.GetService<IConfiguration>()?.GetSection(ClientSection.Of(name)).Bind(settings))
            .ValidateOnStart();
        if (configure is not null)
        {
            settings.Configure(configure);
        }

        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<VecheClientSettings>, ClientSettingsCheck>());
    }

    private static VecheClient Create(IServiceProvider provider, string name) =>
        new(provider.GetRequiredService<IOptionsMonitor<VecheClientSettings>>().Get(name).ToOptions(provider.GetService<ILoggerFactory>()));
}
