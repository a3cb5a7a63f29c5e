using System.Data.Common;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Veche.Embedding.Sqlite;

namespace Veche.Embedding.EntityFrameworkCore.Tests;

/// <summary>Who waits for the write turn, for how long, and who is told.</summary>
public sealed class WaitTests
{
    private const int Locked = SQLitePCL.raw.SQLITE_BUSY;

    [Fact]
    public async Task A_slow_transaction_goes_on_and_is_named_while_others_time_out()
    {
        await using Databases members = await Databases.StartAsync(1, ShopContext.ItemsTable);
        using SqliteConnection slow = members.Open(1);
        slow.Run("BEGIN IMMEDIATE; INSERT INTO Items VALUES ('slow', 1, NULL)");
        ShopContext impatient = members.Context(1);
        impatient.Database.SetCommandTimeout(2);
        Task soon = impatient.Items.ExecuteDeleteAsync();
        Task later = members.Context(1).Database.BeginTransactionAsync();

        await members.SpendAsync(1, TimeSpan.FromSeconds(2));
        await Sql.FailsAsync(Locked, soon);
        Assert.Equal((false, HealthStatus.Healthy), (later.IsCompleted, (await members.Cluster.HealthAsync(1)).Status));
        await members.SpendAsync(1, TimeSpan.FromHours(1));
        await Sql.FailsAsync(Locked, later);
        HealthReportEntry health = await members.Cluster.HealthAsync(1);
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("at member 1 has kept other writers waiting", health.Description);
        Assert.Single(members.Cluster.Applications.Logged, static line => line.StartsWith("Warning: a transaction at member 1 has kept", StringComparison.Ordinal));

        Assert.Equal("slow", slow.Run("COMMIT; SELECT Id FROM Items"));
        Assert.Equal(HealthStatus.Healthy, (await members.Cluster.HealthAsync(1)).Status);
    }

    /// <summary>sqlite-net and others leave the waiting to SQLite's busy handler.</summary>
    [Fact]
    public async Task A_busy_timeout_is_spent_once()
    {
        await using Databases members = await Databases.StartAsync(1);
        using SqliteConnection holder = members.Open(1);
        using SqliteConnection waiter = members.Open(1);
        holder.Run("BEGIN IMMEDIATE");
        waiter.Run("PRAGMA busy_timeout = 600; SELECT * FROM t");
        Task<int> result = Sql.OnThread(() => SQLitePCL.raw.sqlite3_exec(waiter.Handle, "INSERT INTO t VALUES (1)"));
        int waitedMs = 0;
        await UntilAsync(async () =>
        {
            // Time passes only while a ticket is queued, so a slow machine adds none.
            int step = DatabaseRegistration.Of(members.Cluster[1]).Member.Writes.Waiting > 0 ? 20 : 0;
            await members.SpendAsync(1, TimeSpan.FromMilliseconds(step));
            waitedMs += step;
            return result.IsCompleted;
        });
        Assert.Equal(Locked, await result);
        Assert.InRange(waitedMs, 1600, 2000);
    }

    [Fact]
    public async Task A_refused_write_leaves_its_transaction_open()
    {
        await using Databases members = await Databases.StartAsync(1);
        using SqliteConnection connection = members.Open(1);
        connection.Run("BEGIN; SELECT * FROM t");
        await members.RunAsync(1, "INSERT INTO t VALUES ('other')");
        connection.Fails(TransactionFailedException.Code, "INSERT INTO t VALUES (1)");
        connection.Fails(TransactionFailedException.Code, "INSERT INTO t VALUES (2)");
        Assert.Equal("other", connection.Run("ROLLBACK; SELECT v FROM t"));
    }

    [Fact]
    public async Task A_transaction_that_has_lost_the_turn_neither_reads_nor_writes()
    {
        await using Databases members = await Databases.StartAsync();
        (_, int follower, int other) = await members.RolesAsync();
        using SqliteConnection open = members.Open(follower);
        open.Run("BEGIN IMMEDIATE; SELECT * FROM t");
        members.CutOff(follower);
        await members.RevokeAsync(other, members.RunAsync(other, "INSERT INTO t VALUES ('new')"));
        members.Heal();
        await members.RunAsync(follower, "INSERT INTO t VALUES ('newer')");

        open.Fails(TransactionFailedException.Code, "SELECT * FROM t");
        open.Fails(TransactionFailedException.Code, "INSERT INTO t VALUES ('lost')");
        Assert.Equal("new,newer", open.Run("ROLLBACK; SELECT v FROM t"));
    }

    /// <summary>SQLite rolls the first attempt back when it finds the new schema, and runs the statement again.</summary>
    [Fact]
    public async Task A_statement_that_succeeds_at_its_second_attempt_reports_no_failure_of_the_first()
    {
        await using Databases members = await Databases.StartAsync(2);
        int cut = await members.Cluster.LeaderAsync();
        using SqliteConnection connection = members.Open(cut);
        connection.Run("SELECT * FROM t");
        await members.RunAsync(cut, "CREATE TABLE later (v)");
        await members.TakeTurnAsync(cut);
        members.CutOff(cut);
        Task inserted = Sql.OnThread(() => connection.Run("INSERT INTO t VALUES (1)"));
        await members.SentAsync(cut);
        DatabaseRegistration.Of(members.Cluster[cut]).Member.Writes.FailAll("the turn is given up");
        members.Heal();
        await inserted;
        Assert.Equal("1", connection.Run("SELECT v FROM t"));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(300, false)]
    public async Task Only_a_turn_that_was_confirmed_lately_admits_a_transaction_at_once(int pauseMs, bool admits)
    {
        await using Databases members = await Databases.StartAsync(2);
        int cut = await members.Cluster.LeaderAsync();
        await members.TakeTurnAsync(cut);
        await members.RunAsync(cut, "INSERT INTO t VALUES (1)");
        members.CutOff(cut);
        await ManualHosts.AdvanceAsync(members.HostOf(cut), TimeSpan.FromMilliseconds(pauseMs));
        WriteRunner writes = DatabaseRegistration.Of(members.Cluster[cut]).Member.Writes;
        Ticket ticket = writes.Enter(new Ticket { IsInteractive = true });
        await (admits ? ticket.Answered : Task.CompletedTask);
        Assert.Equal(admits, ticket.View is not null);
        writes.Leave(ticket);
    }

    [Fact]
    public async Task After_a_pause_a_transaction_reads_nothing_until_its_turn_is_confirmed()
    {
        await using Databases members = await Databases.StartAsync();
        (_, int paused, int other) = await members.RolesAsync();
        await members.TakeTurnAsync(paused);
        members.CutOff(paused);
        await members.RevokeAsync(other, members.RunAsync(other, "INSERT INTO t VALUES ('new')"));
        await members.SpendAsync(paused, TimeSpan.FromMilliseconds(members.HostOf(paused).Options.ElectionTimeoutMs / 2));

        ShopContext buyer = members.Context(paused);
        Task<IDbContextTransaction> begun = buyer.Database.BeginTransactionAsync();
        Assert.False(begun.IsCompleted);
        members.Heal();
        await using IDbContextTransaction transaction = await begun;
        Assert.Equal(["new"], await buyer.Database.SqlQuery<string>($"SELECT v FROM t").ToListAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_turn_that_never_gets_its_BEGIN_is_given_up(bool isCancelled)
    {
        await using Databases members = await Databases.StartAsync(1);
        using var cancellation = new CancellationTokenSource();
        members.Interceptors.Add(new BeforeBegin(isCancelled ? cancellation.Cancel : static () => throw new DivideByZeroException()));
        ShopContext shop = members.Context(1);
        await Assert.ThrowsAnyAsync<SystemException>(() => shop.Database.BeginTransactionAsync(cancellation.Token));
        await (isCancelled ? default : shop.DisposeAsync());
        Assert.Equal("1", await members.RunAsync(1, "INSERT INTO t VALUES (1); SELECT v FROM t"));
    }

    [Fact]
    public async Task A_copy_is_made_while_another_transaction_has_the_turn()
    {
        await using Databases members = await Databases.StartAsync(1, "CREATE TABLE t AS SELECT 'old' v");
        using SqliteConnection holder = members.Open(1);
        holder.Run("BEGIN IMMEDIATE; DELETE FROM t");
        await members.RunAsync(1, $"VACUUM INTO '{members.FileOf(1, "copy.db")}'");
        using SqliteConnection copy = Sql.Open($"Data Source={members.FileOf(1, "copy.db")}");
        Assert.Equal("old", copy.Run("SELECT v FROM t"));
    }

    [Theory]
    [InlineData("save", true)]
    [InlineData("transaction", false)]
    [InlineData("own code", false)]
    public async Task Only_a_save_of_its_own_is_repeated_after_a_lost_turn(string way, bool isRepeated)
    {
        await using Databases members = await Databases.StartAsync(schema: $"{ShopContext.ItemsTable}; CREATE TABLE t (v)");
        (_, int paused, int other) = await members.RolesAsync();
        members.Interceptors.Add(new BeforeFirstQuery(async () =>
        {
            members.CutOff(paused);
            await members.RevokeAsync(other, members.RunAsync(other, "INSERT INTO t VALUES (1)"));
            members.Heal();
        }));
        ShopContext shop = members.Context(paused);
        shop.Add(new Item());
        async Task InTransactionAsync()
        {
            await using IDbContextTransaction transaction = await shop.Database.BeginTransactionAsync();
            await shop.SaveChangesAsync();
            await transaction.CommitAsync();
        }

        Task saved = way == "save" ? shop.SaveChangesAsync()
            : way == "transaction" ? InTransactionAsync()
            : shop.Database.CreateExecutionStrategy().ExecuteAsync(InTransactionAsync);
        Assert.Equal(isRepeated ? null : typeof(TransactionFailedException), (await Record.ExceptionAsync(() => saved))?.GetBaseException().GetType());
        Assert.Equal(isRepeated ? "1" : "0", await members.RunAsync(paused, "SELECT count(*) FROM Items"));
    }

    private sealed class BeforeFirstQuery(Func<Task> act) : DbCommandInterceptor
    {
        private readonly Lazy<Task> _once = new(act);

        public override async ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
            DbCommand command, CommandEventData data, InterceptionResult<DbDataReader> result, CancellationToken token)
        {
            await _once.Value;
            return result;
        }
    }

    private sealed class BeforeBegin(Action act) : DbTransactionInterceptor
    {
        public override ValueTask<InterceptionResult<DbTransaction>> TransactionStartingAsync(
            DbConnection connection,
            TransactionStartingEventData data,
            InterceptionResult<DbTransaction> result,
            CancellationToken token)
        {
            act();
            return new(result);
        }
    }
}
