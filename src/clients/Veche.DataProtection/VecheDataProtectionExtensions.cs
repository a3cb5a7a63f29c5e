using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Veche.Client;
using Veche.DataProtection;

namespace Microsoft.AspNetCore.DataProtection;

/// <summary>Stores the Data Protection key ring in a cluster.</summary>
public static class VecheDataProtectionExtensions
{
    /// <summary>
    /// Keeps the key ring in the cluster, so that all instances of the application can unprotect the same data. The keys are stored as they are
    /// unless <c>ProtectKeysWith…</c> encrypts them: any user who may read the prefix can decrypt the protected data.
    /// </summary>
    /// <param name="builder">The result of <c>AddDataProtection</c>.</param>
    /// <param name="prefix">The key prefix. Applications with separate key rings need different ones.</param>
    /// <param name="client">The service key of the client, as passed to <c>AddKeyedVecheClient</c>; null for the default <see cref="IVecheClient"/>.</param>
    public static IDataProtectionBuilder PersistKeysToVeche(this IDataProtectionBuilder builder, string prefix = "data-protection/", string? client = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(prefix);
        builder.Services.AddSingleton<IConfigureOptions<KeyManagementOptions>>(provider => new ConfigureOptions<KeyManagementOptions>(options =>
            options.XmlRepository = new VecheXmlRepository(
                client is null ? provider.GetRequiredService<IVecheClient>() : provider.GetRequiredKeyedService<IVecheClient>(client), prefix)));
        return builder;
    }
}
