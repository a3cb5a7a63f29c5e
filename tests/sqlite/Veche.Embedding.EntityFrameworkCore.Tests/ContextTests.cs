using System.Data.Common;
using Microsoft.AspNetCore.Identity;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Veche.Embedding.Sqlite;

namespace Veche.Embedding.EntityFrameworkCore.Tests;

public sealed class ContextTests
{
    private const string Migrated = "SELECT count(*) FROM __EFMigrationsHistory; SELECT name FROM pragma_table_info('Notes'); SELECT count(*) FROM Notes";

    private static readonly int[] All = [1, 2, 3];

    [Fact]
    public async Task Identity_interceptors_random_ids_and_transactions_work_at_every_member()
    {
        await using Databases members = await Databases.StartAsync(schema: "SELECT 1");
        members.Interceptors.Add(new Stamper());
        Assert.Single(await Task.WhenAll(All.Select(id => members.Context(id).Database.EnsureCreatedAsync())), true);
        Assert.True((await Users(1).CreateAsync(new IdentityUser("ann"), "Correct-horse-1")).Succeeded);
        Assert.False((await Users(2).CreateAsync(new IdentityUser("ann"))).Succeeded);
        Assert.True(await Users(3).CheckPasswordAsync((await Users(3).FindByNameAsync("ann"))!, "Correct-horse-1"));

        await SaveAsync(members.Context(1), stock: 40);
        bool[] bought = await Task.WhenAll(Enumerable.Range(0, 90).Select(async buyer =>
        {
            await using ShopContext shop = members.Context((buyer % 3) + 1);
            await using IDbContextTransaction transaction = await shop.Database.BeginTransactionAsync();
            Item item = await shop.Items.SingleAsync();
            item.Stock--;
            await shop.SaveChangesAsync();
            await (item.Stock >= 0 ? transaction.CommitAsync() : transaction.RollbackAsync());
            return item.Stock >= 0;
        }));

        Assert.Equal(40, bought.Count(static has => has));
        Assert.NotNull(members.Context(2).Items.Single().SavedAt);
        Assert.Equal(await members.ExportAsync(1), await members.ExportAsync(3));
        members.Context(2).Database.EnsureDeleted();
        Assert.Equal("0", await members.RunAsync(1, "SELECT count(*) FROM sqlite_schema"));

        UserManager<IdentityUser> Users(int id) => members.Scope(id).GetRequiredService<UserManager<IdentityUser>>();
    }

    [Fact]
    public async Task All_members_migrate_at_once_before_their_applications_start()
    {
        await using var members = new Databases();
        List<Task> migrations = [];
        members.Cluster.BeforeStart = _ =>
        {
            migrations.Add(members.Context(migrations.Count + 1).Database.MigrateAsync());
            return Task.CompletedTask;
        };
        await members.Cluster.StartAsync(All);
        await Task.WhenAll(migrations);
        members.Context(2).Database.Migrate();
        Assert.Equal("2,Id,1", await members.RunAsync(3, Migrated));
    }

    [Fact]
    public async Task A_member_that_dies_between_the_transactions_of_a_migration_leaves_nothing_and_blocks_no_other()
    {
        await using Databases members = await Databases.StartAsync();
        (int leader, int follower, _) = await members.RolesAsync();
        members.Interceptors.Add(new Before("DROP TABLE", () => members.Cluster.CrashAsync(follower)));
        await Assert.ThrowsAsync<TransactionFailedException>(() => members.Context(follower).Database.MigrateAsync());
        Assert.Equal("t", await members.RunAsync(leader, "SELECT name FROM sqlite_schema"));

        members.Interceptors.Clear();
        await members.RevokeAsync(leader, members.Context(leader).Database.MigrateAsync());
        Assert.Equal("2,Id,1", await members.RunAsync(leader, Migrated));
    }

    [Theory]
    [InlineData("DROP TABLE")]
    [InlineData("foreign_keys = 0")]
    [InlineData("foreign_keys = 1")]
    [InlineData("00000000000002_Rebuild")]
    public async Task A_migration_that_throws_leaves_nothing(string before)
    {
        await using Databases members = await Databases.StartAsync(1);
        members.Interceptors.Add(new Before(before, static () => throw new DivideByZeroException()));
        await Assert.ThrowsAsync<DivideByZeroException>(() => members.Context(1).Database.MigrateAsync());
        Assert.Equal("t", await members.RunAsync(1, "SELECT name FROM sqlite_schema"));

        members.Interceptors.Clear();
        members.Context(1).Database.Migrate();
        Assert.Equal("2,Id,1", await members.RunAsync(1, Migrated));
    }

    [Fact]
    public async Task A_seeder_writes_through_other_connections_and_no_other_member_writes_meanwhile()
    {
        await using var members = new Databases();
        Task? rival = null;
        members.Services = (id, services) => services.ConfigureDbContext<ShopContext>(options => options.UseAsyncSeeding(async (_, _, _) =>
        {
            rival = members.RunAsync(2, "INSERT INTO Notes VALUES ('rival')");
            await UntilAsync(() => members.StateOf(id).Writers.Length > 1);
            await members.RunAsync(id, "INSERT INTO Notes VALUES ('first'); INSERT INTO Notes VALUES ('second')");
        }));
        await members.Cluster.StartAsync(All);
        await members.Context(1).Database.MigrateAsync();
        await rival!;
        Assert.Equal("first,second,rival", await members.RunAsync(3, "SELECT Id FROM Notes WHERE rowid > 1 ORDER BY rowid"));
    }

    /// <summary>EF Core's own tests do this.</summary>
    [Fact]
    public async Task A_migration_joins_a_transaction_whose_beginning_was_not_awaited()
    {
        await using Databases members = await Databases.StartAsync(1);
        using SqliteConnection holder = members.Open(1);
        holder.Run("BEGIN IMMEDIATE");
        ShopContext shop = members.Context(1);
        Task<IDbContextTransaction> begun = shop.Database.BeginTransactionAsync();
        Task migrated = shop.GetService<IMigrator>().MigrateAsync("Initial");
        holder.Run("COMMIT");
        await migrated;
        await (await begun).RollbackAsync();
        Assert.Equal("t", holder.Run("SELECT name FROM sqlite_schema"));
    }

    /// <summary>The calls return to this thread although none can end, so none of them blocks a thread.</summary>
    [Fact]
    public async Task Without_a_majority_a_commit_that_was_sent_is_unknown()
    {
        await using Databases members = await Databases.StartAsync(2, ShopContext.ItemsTable);
        int cut = await members.Cluster.LeaderAsync();
        await members.TakeTurnAsync(cut);
        await using IDbContextTransaction transaction = await members.Context(cut).Database.BeginTransactionAsync();
        members.CutOff(cut);

        Task sent = transaction.CommitAsync();
        await members.SentAsync(cut);
        await Assert.ThrowsAsync<CommitUnknownException>(() => members.TimeOutAsync(cut, sent));
    }

    [Fact]
    public async Task Without_a_majority_the_calls_behind_a_commit_fail_without_an_effect()
    {
        await using Databases members = await Databases.StartAsync(schema: ShopContext.ItemsTable);
        (int cut, int other, _) = await members.RolesAsync();
        var commits = new CommitCounter();
        members.Interceptors.Add(commits);
        await members.TakeTurnAsync(cut);
        await using IDbContextTransaction transaction = await members.Context(cut).Database.BeginTransactionAsync();
        members.CutOff(cut);

        Task sent = transaction.CommitAsync();
        Task[] others =
        [
            members.Context(cut).Items.ToListAsync(), .. Enumerable.Range(0, 3).Select(_ => members.Context(cut).Database.BeginTransactionAsync())
                .Select(static async begun => await (await begun).CommitAsync()),
        ];

        // A member that notices the cut first does not send the commit.
        await Assert.ThrowsAnyAsync<SqliteException>(() => members.TimeOutAsync(cut, sent));
        await transaction.RollbackAsync();
        others = [.. others, SaveAsync(members.Context(cut), 1), members.Context(cut).Items.ExecuteDeleteAsync()];
        foreach (Task call in others.Append(Sql.OnThread(() => members.Context(cut).Items.Count())))
        {
            await Assert.ThrowsAsync<TransactionFailedException>(() => members.TimeOutAsync(cut, call));
        }

        Assert.Equal(0, commits.Count);
        await members.RevokeAsync(other, SaveAsync(members.Context(other), 2));
        Assert.Equal((1, "2"), (commits.Count, await members.RunAsync(other, "SELECT Stock FROM Items")));
    }

    [Fact]
    public async Task A_slow_transaction_fails_at_a_timeout_that_was_set_and_is_named()
    {
        await using var members = new Databases(1);
        members.Services = static (_, services) => services.Configure<ReplicatedSqliteOptions>(static it => it.TransactionTimeout = TimeSpan.FromSeconds(10));
        await members.Cluster.StartAsync(1);
        await members.RunAsync(1, ShopContext.ItemsTable);
        ShopContext slow = members.Context(1);
        using IDbContextTransaction transaction = slow.Database.BeginTransaction();
        await SaveAsync(slow, 1);
        using var cancelled = new CancellationTokenSource();
        Task givenUp = members.Context(1).Database.BeginTransactionAsync(cancelled.Token);
        Task waiting = SaveAsync(members.Context(1), 2);
        cancelled.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => givenUp);

        await ManualHosts.AdvanceAsync(members.HostOf(1), TimeSpan.FromSeconds(10));
        await waiting;
        Assert.Contains("at member 1 kept other writers waiting", Assert.Throws<TransactionFailedException>(transaction.Commit).Message);
        transaction.Rollback();
        Assert.Equal(2, slow.Items.AsNoTracking().Single().Stock);
    }

    [Theory]
    [InlineData("Data Source=", "opens the local file")]
    [InlineData("Data Source=typo;Vfs=veche", "called 'typo'")]
    public async Task A_wrong_connection_string_is_refused_with_advice(string connectionString, string advice)
    {
        await using Databases members = await Databases.StartAsync(1);
        ShopContext shop = members.Context(1);
        shop.Database.SetDbConnection(new SqliteConnection(connectionString), contextOwnsConnection: true);
        Assert.Contains(advice, Assert.ThrowsAny<Exception>(shop.Database.OpenConnection).Message);
    }

    private static Task<int> SaveAsync(ShopContext shop, int stock)
    {
        shop.Add(new Item { Stock = stock });
        return shop.SaveChangesAsync();
    }

    private sealed class Stamper : SaveChangesInterceptor
    {
        public override ValueTask<InterceptionResult<int>> SavingChangesAsync(DbContextEventData data, InterceptionResult<int> result, CancellationToken token)
        {
            data.Context!.ChangeTracker.Entries<Item>().ToList().ForEach(static entry => entry.Entity.SavedAt = DateTime.UtcNow);
            return new(result);
        }
    }

    private sealed class CommitCounter : DbTransactionInterceptor
    {
        public int Count { get; private set; }

        public override Task TransactionCommittedAsync(DbTransaction transaction, TransactionEndEventData data, CancellationToken token) =>
            Task.FromResult(Count++);
    }

    private sealed class Before(string sql, Func<Task> act) : DbCommandInterceptor
    {
        public override async ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
            DbCommand command, CommandEventData data, InterceptionResult<int> result, CancellationToken token)
        {
            await (command.CommandText.Contains(sql, StringComparison.Ordinal) ? act() : Task.CompletedTask);
            return result;
        }
    }
}
