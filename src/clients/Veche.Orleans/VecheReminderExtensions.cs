using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Veche.Orleans;

namespace Orleans.Hosting;

/// <summary>Reminders in Veche or etcd.</summary>
public static class VecheReminderExtensions
{
    /// <summary>Enables reminders, and keeps them in the cluster of a client that was added with <c>AddVecheClient</c>.</summary>
    /// <param name="builder">The silo builder.</param>
    /// <param name="configure">Sets the options; optional.</param>
    public static ISiloBuilder UseVecheReminderService(this ISiloBuilder builder, Action<VecheReminderOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.AddReminders();
        builder.Services.AddOptions<VecheReminderOptions>().Configure(configure ?? (static _ => { }));
        builder.Services.AddSingleton<IReminderTable>(static provider =>
        {
            VecheReminderOptions options = provider.GetRequiredService<IOptions<VecheReminderOptions>>().Value;
            return new VecheReminderTable(
                provider.GetVecheClient(options.Client), provider.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId, options);
        });
        return builder;
    }
}
