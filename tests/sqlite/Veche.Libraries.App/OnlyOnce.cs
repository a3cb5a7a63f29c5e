using Dapper;
using DbUp;
using DbUp.Engine;
using Microsoft.Data.Sqlite;
using Quartz;
using Veche.Embedding;
using Veche.Embedding.Sqlite;

namespace Veche.Libraries.App;

/// <summary>DbUp and Quartz, which both assume that one process has the database.</summary>
internal static class OnlyOnce
{
    /// <summary>The scripts of each release. Each one after the first is wrong if it runs twice.</summary>
    private static readonly SqlScript[] Scripts =
    [
        new("1", "CREATE TABLE Prices (Value); INSERT INTO Prices VALUES (5); CREATE TABLE Runs (Job, Term, Due)"),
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

    public static void AddScheduler(IServiceCollection services, string connectionString)
    {
        services.AddLeaderJob<ReplicatedSqlite>(async (replica, leadership, cancellationToken) =>
        {
            await using StandaloneSchedulerFactory factory = QuartzSchedulerBuilder
                .Create(quartz => quartz.UsePersistentStore(store => store.UseSqlite(connectionString).ProvisionSchema()))
                .Build();
            IScheduler scheduler = await factory.GetScheduler(cancellationToken);
            await ScheduleJobsAsync(scheduler, leadership);
            await scheduler.Start(cancellationToken);
            await Task.Delay(Timeout.Infinite, cancellationToken);
        });

        async Task ScheduleJobsAsync(IScheduler scheduler, Leadership leadership)
        {
            scheduler.Context["run"] = new Run(connectionString, leadership);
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
        app.MapPost("/resign", () => replica.Host.TransferLeadershipAsync(Raft.MemberId.None));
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

    private sealed record Run(string ConnectionString, Leadership Leadership);

    /// <summary>Records each run. The long job lasts as long as the leadership, and then tries to write.</summary>
    private sealed class Recorder : IJob
    {
        public async ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken = default)
        {
            (string connectionString, Leadership leadership) = (Run)context.Scheduler.Context["run"]!;
            using var connection = new SqliteConnection(connectionString);
            void Record(string job) =>
                connection.Execute("INSERT INTO Runs VALUES (@job, @Term, @due)", new { job, leadership.Term, due = context.ScheduledFireTimeUtc?.UtcTicks });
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
