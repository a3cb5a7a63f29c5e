using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.TestUtilities;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Veche.Embedding;
using Veche.Testing;

namespace Veche.EfCore.Specification;

/// <summary>A new database for a fixture: a plain file, or three members in this process.</summary>
internal sealed class Store(string name, string connectionString, IHost[] members)
    : RelationalTestStore(name, shared: false, new SqliteConnection(connectionString))
{
    /// <summary>A store name. Microsoft.Data.Sqlite accepts <c>ReadUncommitted</c> only with a shared cache.</summary>
    public const string WithSharedCache = "shared";

    public static bool IsReplicated { get; set; }

    public static string Home { get; set; } = "";

    public static ITestStoreFactory Factory { get; } = new StoreFactory();

    public static DbContextOptionsBuilder WithWarnings(DbContextOptionsBuilder builder) => builder.ConfigureWarnings(static warnings => warnings
        .Log(RelationalEventId.AmbientTransactionWarning)
        .Ignore(SqliteEventId.SchemaConfiguredWarning, SqliteEventId.CompositeKeyWithValueGeneration, SqliteEventId.SequenceConfiguredWarning));

    public override DbContextOptionsBuilder AddProviderOptions(DbContextOptionsBuilder builder) =>
        WithWarnings(UseConnectionString ? builder.UseSqlite(ConnectionString) : builder.UseSqlite(Connection))
            .UseSqlite(static sqlite => sqlite.UseQuerySplittingBehavior(QuerySplittingBehavior.SingleQuery));

    public override async Task CleanAsync(DbContext context)
    {
        using var empty = new SqliteConnection("Data Source=:memory:");
        empty.Open();
        empty.BackupDatabase((SqliteConnection)Connection);
        await context.Database.EnsureCreatedAsync();
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        Array.ForEach(members, static member => member.Dispose());
    }

    private sealed class StoreFactory : RelationalTestStoreFactory
    {
        public override TestStore GetOrCreate(string storeName) => Create(storeName);

        public override TestStore Create(string storeName)
        {
            string name = $"{Guid.NewGuid():N}";
            string cache = storeName == WithSharedCache ? ";Cache=Shared" : "";
            int[] ports = TestPorts.Free(3);
            return IsReplicated
                ? new Store(storeName, $"Data Source={name}-1;Vfs=veche{cache}", [.. Enumerable.Range(1, 3).Select(id => Start(name, id, ports))])
                : new Store(storeName, $"Data Source={Path.Combine(Home, name)}{cache}", []);
        }

        /// <summary>The fixtures build EF Core's services themselves. So they get here what the registration gives to an application's context.</summary>
        public override IServiceCollection AddProviderServices(IServiceCollection services)
        {
            services.AddEntityFrameworkSqlite();
            if (IsReplicated)
            {
                using ServiceProvider application =
                    new ServiceCollection().AddDbContext<DbContext>().AddReplicatedSqlite<DbContext>("any").BuildServiceProvider();
                CoreOptionsExtension options = application.GetRequiredService<DbContextOptions<DbContext>>().GetExtension<CoreOptionsExtension>();
                options.Interceptors!.ToList().ForEach(interceptor => services.Insert(0, ServiceDescriptor.Singleton(interceptor)));
                options.ReplacedServices!.ToList().ForEach(replaced => services.Replace(ServiceDescriptor.Scoped(replaced.Key.Item1, replaced.Value)));
            }

            return services;
        }

        private static IHost Start(string name, int id, int[] ports)
        {
            HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Services.AddReplicatedSqlite($"{name}-{id}").Configure<ReplicaSettings>(settings =>
            {
                (settings.Id, settings.ClusterId, settings.DataDirectory) = ((ulong)id, 1, Path.Combine(Home, $"{name}-{id}"));
                settings.Members = ports.Index().ToDictionary(static port => $"{port.Index + 1}", static port => $"127.0.0.1:{port.Item}");
                settings.Change(static options => options with { LogSegmentBytes = 4 << 20 });
            });
            IHost member = builder.Build();
            Task.Run(member.Start).Wait();
            return member;
        }
    }
}
