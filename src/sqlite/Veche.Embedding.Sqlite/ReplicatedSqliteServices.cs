using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Veche.Embedding;
using Veche.Embedding.Sqlite;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>A SQLite database that an application replicates with the other members of its cluster.</summary>
public static class ReplicatedSqliteServices
{
    /// <summary>
    /// Adds a member with a replicated database. In this process, every connection to its path then opens that database instead of a file. With
    /// <c>Vfs=veche-stale</c>, reads need no majority. The settings are those of <see cref="ReplicaServices.AddReplica"/> and
    /// <see cref="ReplicatedSqliteOptions"/>. The member starts with the application, or earlier with its first connection.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="name">
    /// The <c>Data Source</c> of the connection string, such as <c>shop.db</c>. Nothing is stored there, and members in one process need different ones.
    /// </param>
    /// <exception cref="InvalidOperationException">The application has a database at another path, or another replica without a name.</exception>
    public static IServiceCollection AddReplicatedSqlite(this IServiceCollection services, string name)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (name.Contains('=', StringComparison.Ordinal) || name.StartsWith("file:", StringComparison.OrdinalIgnoreCase) || name == ":memory:")
        {
            throw new ArgumentException("Pass the path that the connection string has as its Data Source, such as 'shop.db'.", nameof(name));
        }

        if (services.FirstOrDefault(static service => service.ServiceType == typeof(DatabaseRegistration)) is { ServiceKey: var other })
        {
            return name.Equals(other)
                ? services
                : throw new InvalidOperationException($"An application has one replicated database. Use '{other}' throughout.");
        }

        if (!services.Any(static service => service.ServiceType == typeof(IReplica<ReplicatedSqlite>)))
        {
            services.AddReplica<ReplicatedSqlite>();
        }

        // First, so that the application's own change wins. Erasing data ends a segment of the log, and a small volume has less to spare.
        services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<ReplicaSettings>>(new ConfigureNamedOptions<ReplicaSettings>(
            Options.Options.DefaultName, static settings => settings.Change(static options => options with { LogSegmentBytes = 16 << 20 }))));
        services.AddHostedService(provider => new DatabaseStart(provider.GetRequiredKeyedService<DatabaseRegistration>(name)));
        services.AddSingleton<TemporaryState>().TryAddSingleton(static provider => provider.GetRequiredService<TemporaryState>().Directory);
        services.AddSingleton(provider => new TestApplication(services, provider.GetRequiredService<IOptions<ReplicatedSqliteOptions>>()));
        services.AddSingleton<IPostConfigureOptions<ReplicaSettings>>(static provider => provider.GetRequiredService<TestApplication>());
        string path = DatabaseRegistration.Claim(name);
        services.AddKeyedSingleton(name, (provider, _) => new DatabaseRegistration(path, provider));
        services.AddOptions<ReplicatedSqliteOptions>()
            .Configure<IServiceProvider>(static (options, provider) =>
                provider.GetService<IConfiguration>()?.GetSection(ReplicatedSqliteOptions.Section).Bind(options))
            .Validate(static options => options.IsValid, $"Each timeout of {ReplicatedSqliteOptions.Section} goes from 00:00:00.001 to 1.00:00:00.")
            .ValidateOnStart();

        // A host reads its options when it is built. So the path is known to code that opens the database between Build and Run.
        services.AddOptions<HostOptions>().Configure<IServiceProvider>((_, provider) => provider.GetRequiredKeyedService<DatabaseRegistration>(name));
        return services;
    }

    /// <summary>A member that no connection uses must still erase what the others have erased.</summary>
    private sealed class DatabaseStart(DatabaseRegistration database) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.FromResult(database.Member);

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
