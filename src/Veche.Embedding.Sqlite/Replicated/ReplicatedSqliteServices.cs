using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Veche.Embedding;
using Veche.Embedding.Sqlite;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>A SQLite database that an application replicates with the other members of its cluster.</summary>
public static class ReplicatedSqliteServices
{
    private const int MaxNameLength = 100;

    /// <summary>
    /// Adds a member with a replicated database, which connections open with <c>Data Source=NAME;Vfs=veche</c>, or with <c>Vfs=veche-stale</c> for reads
    /// that need no majority. The settings are those of <see cref="ReplicaServices.AddReplica"/> and <see cref="ReplicatedSqliteOptions"/>. The member starts
    /// with the application, or earlier with its first connection.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="name">
    /// 1 to 100 ASCII letters, digits, dots, hyphens and underscores. It is not stored, and members in one process need different ones.
    /// </param>
    /// <exception cref="InvalidOperationException">The application has a database of another name, or another replica without a name.</exception>
    public static IServiceCollection AddReplicatedSqlite(this IServiceCollection services, string name)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (name.Length > MaxNameLength || !name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_'))
        {
            throw new ArgumentException(
                $"Pass a name such as 'shop': up to {MaxNameLength} ASCII letters, digits, dots, hyphens and underscores.", nameof(name));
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

        services.AddKeyedSingleton(name, (provider, _) => new DatabaseRegistration(name, provider));
        services.AddOptions<ReplicatedSqliteOptions>()
            .Configure<IServiceProvider>(static (options, provider) =>
                provider.GetService<IConfiguration>()?.GetSection(ReplicatedSqliteOptions.Section).Bind(options))
            .Validate(static options => options.IsValid, $"Each timeout of {ReplicatedSqliteOptions.Section} goes from 00:00:00.001 to 1.00:00:00.")
            .ValidateOnStart();

        // A host reads its options when it is built. So the name is known to code that opens the database between Build and Run.
        services.AddOptions<HostOptions>().Configure<IServiceProvider>((_, provider) => provider.GetRequiredKeyedService<DatabaseRegistration>(name));
        return services;
    }
}
