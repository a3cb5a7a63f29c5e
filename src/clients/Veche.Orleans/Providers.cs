using Microsoft.Extensions.Configuration;
using Orleans.GrainDirectory;
using Orleans.Providers;
using Veche.Orleans;

// Orleans looks for providers in assemblies that say they are part of an application.
[assembly: ApplicationPart("Veche.Orleans")]
[assembly: RegisterProvider("Veche", "Clustering", "Silo", typeof(ClusteringProvider))]
[assembly: RegisterProvider("Veche", "Clustering", "Client", typeof(ClusteringProvider))]
[assembly: RegisterProvider("Veche", "Reminders", "Silo", typeof(ReminderProvider))]
[assembly: RegisterProvider("Veche", "GrainDirectory", "Silo", typeof(GrainDirectoryProvider))]

namespace Veche.Orleans;

/// <summary>
/// What configuration chooses by <c>Orleans:Clustering:ProviderType</c>, as Aspire does. <c>ServiceKey</c> beside it is the name of the client, as given to
/// <c>AddKeyedVecheClient</c>.
/// </summary>
internal sealed class ClusteringProvider : IProviderBuilder<ISiloBuilder>, IProviderBuilder<IClientBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseVecheClustering(options => options.Client = configurationSection.GetClientName());

    public void Configure(IClientBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseVecheClustering(options => options.Client = configurationSection.GetClientName());
}

/// <summary>The same for <c>Orleans:Reminders</c>.</summary>
internal sealed class ReminderProvider : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseVecheReminderService(options => options.Client = configurationSection.GetClientName());
}

/// <summary>The same for <c>Orleans:GrainDirectory:name</c>.</summary>
internal sealed class GrainDirectoryProvider : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        // Configuration may write it as Default, which Orleans would take for another one.
        bool isDefault = name is null || name.Equals(GrainDirectoryAttribute.DEFAULT_GRAIN_DIRECTORY, StringComparison.OrdinalIgnoreCase);
        builder.AddVecheGrainDirectory(isDefault ? GrainDirectoryAttribute.DEFAULT_GRAIN_DIRECTORY : name!, options =>
            options.Client = configurationSection.GetClientName());
    }
}
