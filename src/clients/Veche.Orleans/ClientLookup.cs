using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Veche.Client;

namespace Veche.Orleans;

/// <summary>Finds the client that an option or configuration names.</summary>
internal static class ClientLookup
{
    public static IVecheClient GetVecheClient(this IServiceProvider provider, string? name) =>
        name is null ? provider.GetRequiredService<IVecheClient>() : provider.GetRequiredKeyedService<IVecheClient>(name);

    public static string? GetClientName(this IConfiguration section) => section["ServiceKey"] is { Length: > 0 } name ? name : null;
}
