using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.Update;
using Veche.Embedding.EntityFrameworkCore;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>EF Core on a replicated SQLite database.</summary>
public static class ReplicatedDbContextServices
{
    /// <summary>
    /// Adds a replicated database as <see cref="ReplicatedSqliteServices.AddReplicatedSqlite"/> does, and prepares a context for it. Its asynchronous calls
    /// then block no thread while they wait, its errors say their cause, and <c>Migrate</c> is atomic. Register the context as usual, with
    /// <c>UseSqlite("Data Source=NAME;Vfs=veche")</c>. For several contexts, call this for each with the same name.
    /// </summary>
    /// <inheritdoc cref="ReplicatedSqliteServices.AddReplicatedSqlite" path="/*[not(self::summary)]"/>
    public static IServiceCollection AddReplicatedSqlite<TContext>(this IServiceCollection services, string name)
        where TContext : DbContext
    {
        services.AddReplicatedSqlite(name);

        // First, so that the application's interceptors hear of a commit only when it is confirmed.
        services.Insert(0, ServiceDescriptor.Singleton<IDbContextOptionsConfiguration<TContext>>(new Configuration<TContext>()));
        return services;
    }

    private sealed class Configuration<TContext> : IDbContextOptionsConfiguration<TContext>
        where TContext : DbContext
    {
        public void Configure(IServiceProvider serviceProvider, DbContextOptionsBuilder optionsBuilder) => optionsBuilder
            .AddInterceptors(new ConnectionInterceptor(), new TransactionInterceptor(), new CommandInterceptor())
            .ReplaceService<IHistoryRepository, MigrationHistory>()
            .ReplaceService<IRelationalDatabaseCreator, DatabaseCreator>()
            .ReplaceService<IModificationCommandBatchFactory, BatchFactory>();
    }
}
