using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.Update;
using Microsoft.Extensions.Hosting;
using Veche.Embedding.EntityFrameworkCore;
using Veche.Embedding.Sqlite;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>EF Core on a replicated SQLite database.</summary>
public static class ReplicatedDbContextServices
{
    /// <summary>
    /// Adds a replicated database as <see cref="ReplicatedSqliteServices.AddReplicatedSqlite"/> does, and prepares a context for it. Its asynchronous calls
    /// then block no thread while they wait, and <c>Migrate</c> is atomic. Register the context as usual, with <paramref name="name"/> as its
    /// <c>Data Source</c>. For several contexts, call this for each with the same name.
    /// </summary>
    /// <inheritdoc cref="ReplicatedSqliteServices.AddReplicatedSqlite" path="/*[not(self::summary)]"/>
    public static IServiceCollection AddReplicatedSqlite<TContext>(this IServiceCollection services, string name)
        where TContext : DbContext
    {
        services.AddReplicatedSqlite(name);

        // First, so that the application's interceptors hear of a commit only when it is confirmed. It is generic, because tests expect to find a single
        // configuration of their context.
        if (!services.Any(static service => !service.IsKeyedService && service.ImplementationType == typeof(Configuration<>)))
        {
            services.Insert(0, ServiceDescriptor.Singleton(typeof(IDbContextOptionsConfiguration<>), typeof(Configuration<>)));
        }

        if (FirstKey.IsKeptIn(typeof(TContext)))
        {
            services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(provider => new FirstKey(provider, name)));
        }

        return services.AddSingleton(new ReplicatedContext(typeof(TContext)));
    }

    private sealed record ReplicatedContext(Type Type);

    private sealed class Configuration<TContext>(IEnumerable<ReplicatedContext> replicated, TestApplication test) : IDbContextOptionsConfiguration<TContext>
        where TContext : DbContext
    {
        public void Configure(IServiceProvider serviceProvider, DbContextOptionsBuilder optionsBuilder)
        {
            if (replicated.Contains(new ReplicatedContext(typeof(TContext))))
            {
                optionsBuilder
                    .AddInterceptors(new ConnectionInterceptor(test.IsUnderTest), new TransactionInterceptor(), new CommandInterceptor())
                    .ReplaceService<IMigrator, AtomicMigrator>()
                    .ReplaceService<IRelationalDatabaseCreator, DatabaseCreator>()
                    .ReplaceService<IRelationalTransactionFactory, TransactionFactory>()
                    .ReplaceService<IExecutionStrategyFactory, RetryFactory>()
                    .ReplaceService<IModificationCommandBatchFactory, BatchFactory>();
            }
        }
    }
}
