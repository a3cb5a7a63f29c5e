using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// An application on ASP.NET Core's test server, as <c>WebApplicationFactory</c> runs it. Its tests expect files and databases in memory, several applications
/// at once, and no other members. So its path stays a local file, and a lone member in memory takes the place of the one in its settings.
/// </summary>
internal sealed class TestApplication(IServiceCollection services, IOptions<ReplicatedSqliteOptions> options) : IPostConfigureOptions<ReplicaSettings>
{
    /// <summary>The test server is added after the application's own services, so this is known only when the application is built.</summary>
    public bool IsUnderTest { get; } = !options.Value.ReplicatesUnderTest && services.Any(static service => service.ServiceType.Name == "IServer"
        && !service.IsKeyedService && (service.ImplementationType ?? service.ImplementationFactory?.Method.DeclaringType)?.Namespace
            is "Microsoft.AspNetCore.TestHost" or "Microsoft.AspNetCore.Mvc.Testing");

    public void PostConfigure(string? name, ReplicaSettings settings)
    {
        if (IsUnderTest && string.IsNullOrEmpty(name))
        {
            (settings.Id, settings.ClusterId, settings.Members) = (1, 1, new Dictionary<string, string> { ["1"] = "127.0.0.1:1" });
            (settings.InMemory, settings.DataDirectory, settings.Join, settings.Autopilot, settings.Tls) = (true, null, false, new(), new());
            (settings.Archive, settings.ArchiveKeyFile, settings.ArchiveRetention) = (null, null, TimeSpan.Zero);
            settings.Change(static host => host with { Listen = [new IPEndPoint(IPAddress.Loopback, 0)] });
        }
    }
}
