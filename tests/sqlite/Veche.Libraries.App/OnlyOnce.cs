using Dapper;
using DbUp;
using DbUp.Engine;
using Microsoft.Data.Sqlite;
using Quartz;
using Quartz.Extensibility;
using Veche.Embedding;
using Veche.Embedding.Sqlite;

namespace Veche.Libraries.App;

/// <summary>DbUp and Quartz, which both assume that one process has the database.</summary>
internal static class OnlyOnce
{
    /// <summary>The scripts of each release. Each one after the first is wrong if it runs twice.</summary>
    private static readonly SqlScript[] Scripts =
    [
        new("1", "CREATE TABLE Prices (Value); INSERT INTO Prices VALUES (5); CREATE TABLE Runs (Job, Term, Due, Member)"),
        new("2", "UPDATE Prices SET Value = 100 * Value"),
        new("3", "UPDATE Prices SET Value = Value + 1"),
    ];

    private static volatile string _lateWrite = "none";

    public static async Task MigrateAsync(IReplica<ReplicatedSqlite> replica, string connectionString, int release)
    {
        UpgradeEngine upgrader = DeployChanges.To.SqliteDatabase(connectionString).WithScripts(Scripts[..release]).WithTransactionPerScript().Build();
        await replica.RunExclusiveAsync(_ =>
        {
            DatabaseUpgradeResult result = upgrader.PerformUpgrade();
            return result.Successful ? Task.CompletedTask : Task.FromException(result.Error);
        });
    }

    public static void AddScheduler(IServiceCollection services, string connectionString, int member)
    {
        services.AddLeaderJob<ReplicatedSqlite>(async (replica, leadership, cancellationToken) =>
        {
            await using ServiceProvider quartz = new ServiceCollection()
                .AddQuartz(builder => builder.UsePersistentStore(store => store.UseSqlite(connectionString).ProvisionSchema()))
                .BuildServiceProvider();
            IScheduler scheduler = await quartz.GetRequiredService<ISchedulerFactory>().GetScheduler(cancellationToken);
            try
            {
                await ScheduleJobsAsync(scheduler, leadership);
                await scheduler.Start(cancellationToken);
                await Task.Delay(Timeout.Infinite, cancellationToken);
            }
            finally
            {
                // Quartz retries its last writes until its store is shut down, and those of a former leader never succeed. So do not wait for them.
                _ = scheduler.Shutdown(waitForJobsToComplete: false, CancellationToken.None).AsTask();
                await quartz.GetRequiredService<IJobStore>().Shutdown(CancellationToken.None);
            }
        });

        async Task ScheduleJobsAsync(IScheduler scheduler, Leadership leadership)
        {
            scheduler.Context["run"] = new Run(connectionString, leadership, member);
            await ScheduleAsync(scheduler, "tick", trigger => trigger.WithSimpleSchedule(TimeSpan.FromMilliseconds(300)));
            await ScheduleAsync(scheduler, "long", trigger => trigger);
        }
    }

    public static void Map(WebApplication app, IReplica<ReplicatedSqlite> replica, string connectionString)
    {
        app.MapGet("/rows", (string sql) =>
        {
            using var connection = new SqliteConnection(connectionString);
            return string.Join(',', connection.Query<string>(sql));
        });
        app.MapGet("/leader", () => replica.Leader.Value);
        app.MapPost("/resign", (ulong to = 0) => replica.Host.TransferLeadershipAsync(new Raft.MemberId(to)));
        app.MapGet("/late-write", () => _lateWrite);
    }

    private static async Task ScheduleAsync(IScheduler scheduler, string name, Func<TriggerBuilder<IJob>, TriggerBuilder<IJob>> when)
    {
        if (await scheduler.GetJobDetail(new JobKey(name)) is null)
        {
            IJobDetail job = JobBuilder.Create<Recorder>().WithIdentity(name).StoreDurably().RequestRecovery(name == "long").Build();
            await scheduler.ScheduleJob(job, when(TriggerBuilder.Create().WithIdentity(name).StartNow()).Build());
        }
    }

    private sealed record Run(string ConnectionString, Leadership Leadership, int Member);

    /// <summary>Records each run. The long job lasts as long as the leadership, and then tries to write.</summary>
    private sealed class Recorder : IJob
    {
        public async ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken = default)
        {
            (string connectionString, Leadership leadership, int member) = (Run)context.Scheduler.Context["run"]!;
            using var connection = new SqliteConnection(connectionString);
            void Record(string job) => connection.Execute(
                "INSERT INTO Runs VALUES (@job, @Term, @due, @member)", new { job, leadership.Term, due = context.ScheduledFireTimeUtc?.UtcTicks, member });
            Record(context.JobDetail.Key.Name);
            if (context.JobDetail.Key.Name == "long")
            {
                await Task.Delay(Timeout.Infinite, leadership.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                try
                {
                    Record("late");
                    _lateWrite = "committed";
                }
                catch (TransactionFailedException)
                {
                    _lateWrite = "failed";
                }
            }
        }
    }
}
