using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.TestUtilities;
using Microsoft.Extensions.DependencyInjection;

namespace Veche.EfCore.Specification;

public sealed class Transactions(Transactions.Data data) : TransactionTestBase<Transactions.Data>(data)
{
    protected override bool SnapshotSupported => false;

    protected override bool DirtyReadsOccur => false;

    protected override DbContext CreateContextWithConnectionString() => new(
        Fixture.AddOptions(Store.WithWarnings(new()).UseSqlite(TestStore.ConnectionString))
            .UseInternalServiceProvider(Fixture.ServiceProvider).Options);

    public sealed class Data : TransactionFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;
    }
}

public sealed class TransactionInterception(TransactionInterception.Data data)
    : TransactionInterceptionTestBase(data), Xunit.IClassFixture<TransactionInterception.Data>
{
    public sealed class Data : InterceptionFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;

        protected override string StoreName => Store.WithSharedCache;

        protected override bool ShouldSubscribeToDiagnosticListener => false;

        protected override IServiceCollection InjectInterceptors(IServiceCollection services, IEnumerable<IInterceptor> injected) =>
            base.InjectInterceptors(Store.Factory.AddProviderServices(services), injected);
    }
}

public sealed class CommandInterception(CommandInterception.Data data) : CommandInterceptionTestBase(data), Xunit.IClassFixture<CommandInterception.Data>
{
    public sealed class Data : InterceptionFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;

        protected override string StoreName => "any";

        protected override bool ShouldSubscribeToDiagnosticListener => false;

        protected override IServiceCollection InjectInterceptors(IServiceCollection services, IEnumerable<IInterceptor> injected) =>
            base.InjectInterceptors(Store.Factory.AddProviderServices(services), injected);
    }
}

public sealed class SaveChangesInterception(SaveChangesInterception.Data data)
    : SaveChangesInterceptionTestBase(data), Xunit.IClassFixture<SaveChangesInterception.Data>
{
    public sealed class Data : InterceptionFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;

        protected override string StoreName => "any";

        protected override bool ShouldSubscribeToDiagnosticListener => false;

        protected override IServiceCollection InjectInterceptors(IServiceCollection services, IEnumerable<IInterceptor> injected) =>
            base.InjectInterceptors(Store.Factory.AddProviderServices(services), injected);
    }
}

public sealed class Concurrency(Concurrency.Data data) : OptimisticConcurrencyRelationalTestBase<Concurrency.Data, byte[]>(data)
{
    protected override void UseTransaction(DatabaseFacade facade, IDbContextTransaction transaction) => facade.UseTransaction(transaction.GetDbTransaction());

    public sealed class Data : F1RelationalFixture<byte[]>
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;

        public override TestHelpers TestHelpers { get; } = new Helpers();
    }
}

public sealed class Migrations(Migrations.Data data) : MigrationsInfrastructureTestBase<Migrations.Data>(data)
{
    public override void Can_diff_against_2_2_model() => throw NeedsProviderSnapshot();

    public override void Can_diff_against_2_1_ASP_NET_Identity_model() => throw NeedsProviderSnapshot();

    public override void Can_diff_against_2_2_ASP_NET_Identity_model() => throw NeedsProviderSnapshot();

    public override void Can_diff_against_3_0_ASP_NET_Identity_model() => throw NeedsProviderSnapshot();

    protected override async Task ExecuteSqlAsync(string value)
    {
        await using DbContext context = Fixture.CreateContext();
        await context.Database.ExecuteSqlRawAsync(value.Replace("{", "{{").Replace("}", "}}"));
    }

    private static NotSupportedException NeedsProviderSnapshot() => new("The package leaves this test to each provider. It uses no database.");

    public sealed class Data : MigrationsInfrastructureFixtureBase
    {
        protected override ITestStoreFactory TestStoreFactory => Store.Factory;
    }
}

internal sealed class Helpers : RelationalTestHelpers
{
    public override IServiceCollection AddProviderServices(IServiceCollection services) => services.AddEntityFrameworkSqlite();

    public override DbContextOptionsBuilder UseProviderOptions(DbContextOptionsBuilder optionsBuilder) => optionsBuilder.UseSqlite("Data Source=:memory:");
}
