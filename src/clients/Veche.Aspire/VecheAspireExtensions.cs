using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Veche.Aspire;
using Veche.Client;
using Veche.Extensions;

namespace Microsoft.Extensions.Hosting;

/// <summary>The client of Veche in an application that Aspire starts.</summary>
public static class VecheAspireExtensions
{
    private const string Section = "Aspire:Veche";

    /// <summary>Adds a client, as <see cref="IVecheClient"/>, that finds the cluster by a connection string, with a health check, traces and metrics.</summary>
    /// <param name="builder">The application's builder.</param>
    /// <param name="connectionName">Name of the connection string: that of the resource which the AppHost refers to.</param>
    /// <param name="configure">Overrides the settings; optional.</param>
    public static void AddVecheClient(this IHostApplicationBuilder builder, string connectionName, Action<VecheAspireSettings>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(connectionName);
        VecheAspireSettings settings = Settings(builder, Section, connectionName, configure);
        builder.Services.AddVecheClient(client => Find(client, settings, connectionName));
        Observe(builder, settings, "Veche", null);
    }

    /// <summary>Adds a keyed client, for <c>[FromKeyedServices(name)]</c>. Otherwise it is like <see cref="AddVecheClient"/>.</summary>
    /// <param name="builder">The application's builder.</param>
    /// <param name="name">Name of the client, and of the connection string.</param>
    /// <param name="configure">Overrides the settings; optional.</param>
    public static void AddKeyedVecheClient(this IHostApplicationBuilder builder, string name, Action<VecheAspireSettings>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        VecheAspireSettings settings = Settings(builder, $"{Section}:{name}", name, configure);
        builder.Services.AddKeyedVecheClient(name, client => Find(client, settings, name));
        Observe(builder, settings, $"Veche_{name}", name);
    }

    private static VecheAspireSettings Settings(IHostApplicationBuilder builder, string section, string connectionName, Action<VecheAspireSettings>? configure)
    {
        var settings = new VecheAspireSettings();
        builder.Configuration.GetSection(section).Bind(settings);
        settings.ConnectionString = builder.Configuration.GetConnectionString(connectionName) ?? settings.ConnectionString;
        configure?.Invoke(settings);
        return settings;
    }

    private static void Find(VecheClientSettings client, VecheAspireSettings settings, string connectionName)
    {
        string place = $"The connection string '{connectionName}'";
        if (!string.IsNullOrWhiteSpace(settings.ConnectionString))
        {
            ClusterAddress.Read(client, settings.ConnectionString, place);
        }

        settings.ConfigureClient?.Invoke(client);
        if (client.Endpoints.Count == 0)
        {
            throw new InvalidOperationException($"{place} is missing. In the AppHost, give the project a reference to the cluster: WithReference(veche). Without an AppHost, set ConnectionStrings:{connectionName}.");
        }
    }

    private static void Observe(IHostApplicationBuilder builder, VecheAspireSettings settings, string check, string? client)
    {
        if (!settings.DisableHealthChecks)
        {
            builder.Services.AddHealthChecks().AddVeche(check, client);
        }

        if (!settings.DisableTracing)
        {
            builder.Services.AddOpenTelemetry().WithTracing(static traces => traces.AddSource(VecheTelemetry.ActivitySourceName));
        }

        if (!settings.DisableMetrics)
        {
            builder.Services.AddOpenTelemetry().WithMetrics(static metrics => metrics.AddMeter(VecheTelemetry.MeterName));
        }
    }
}
