using System.Threading.Channels;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Veche.Embedding.Sqlite;
using Veche.Hosting;

namespace Veche.Embedding.EntityFrameworkCore.Tests;

/// <summary>Start-up work at one member at a time, and the jobs of a leader.</summary>
public sealed class ExclusiveWorkTests
{
    [Fact]
    public async Task Work_that_looks_before_it_writes_is_done_once()
    {
        await using Databases databases = await Databases.StartAsync();
        var (entered, goesOn) = (new TaskCompletionSource(), new TaskCompletionSource());
        Task RunAsync(int id) => databases.Cluster[id].RunExclusiveAsync(async cancellationToken =>
        {
            bool isDue = await databases.RunAsync(id, "SELECT count(*) FROM t") == "0";
            entered.TrySetResult();
            await goesOn.Task;
            await databases.Context(id).Database.MigrateAsync(cancellationToken);
            await databases.Cluster[id].RunExclusiveAsync(_ => databases.RunAsync(id, isDue ? "INSERT INTO t VALUES (1)" : "SELECT 1"), cancellationToken);
        });

        Task first = RunAsync(1);
        await entered.Task;
        Task[] others = [RunAsync(2), RunAsync(3), RunAsync(1)];
        await UntilAsync(() => databases.StateOf(1).Writers.Length == 3);
        goesOn.SetResult();
        await Task.WhenAll([first, .. others]);
        Assert.Equal("1", await databases.RunAsync(2, "SELECT count(*) FROM t"));
    }

    [Fact]
    public async Task Work_that_throws_or_is_cancelled_lets_the_next_member_go_ahead()
    {
        await using Databases databases = await Databases.StartAsync();
        using var cancellation = new CancellationTokenSource();
        await Assert.ThrowsAsync<FormatException>(() => databases.Cluster[1].RunExclusiveAsync(async _ =>
        {
            Task waiting = Task.Run(() => databases.Cluster[2].RunExclusiveAsync(static _ => throw new InvalidOperationException(), cancellation.Token));
            await UntilAsync(() => databases.StateOf(1).Writers.Length == 2);
            await cancellation.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
            throw new FormatException();
        }));
        await databases.Cluster[3].RunExclusiveAsync(_ => databases.RunAsync(3, "INSERT INTO t VALUES (3)"));
        Assert.Equal("3", await databases.RunAsync(2, "SELECT v FROM t"));
    }

    [Fact]
    public async Task Work_that_another_member_has_overtaken_writes_no_more_and_is_told()
    {
        await using Databases databases = await Databases.StartAsync();
        (int leader, int follower, _) = await databases.RolesAsync();
        var (entered, goesOn) = (new TaskCompletionSource(), new TaskCompletionSource());
        Task overtaken = databases.Cluster[follower].RunExclusiveAsync(async _ =>
        {
            entered.SetResult();
            await goesOn.Task;
            await Sql.FailsAsync(TransactionFailedException.Code, databases.RunAsync(follower, "INSERT INTO t VALUES ('late')"));
        });
        await entered.Task;
        databases.CutOff(follower);
        int other = 6 - leader - follower;
        await databases.RevokeAsync(other, databases.Cluster[other].RunExclusiveAsync(_ => databases.RunAsync(other, "INSERT INTO t VALUES ('next')")));
        databases.Heal();
        await databases.RunAsync(follower, "SELECT * FROM t");
        goesOn.SetResult();
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => overtaken);
        Assert.Equal("next,own", await databases.RunAsync(follower, "INSERT INTO t VALUES ('own'); SELECT v FROM t"));
    }

    [Fact]
    public async Task A_job_that_has_lost_its_leadership_commits_nothing_not_even_what_it_had_begun()
    {
        var jobs = Channel.CreateUnbounded<(int Id, ExecutionContext Context)>();
        await using var databases = new Databases
        {
            Services = (id, services) => services.AddLeaderJob<ReplicatedSqlite>((_, _) => jobs.Writer.WriteAsync((id, ExecutionContext.Capture()!)).AsTask()),
        };
        await databases.Cluster.StartAsync(1, 2, 3);
        await databases.Cluster.ConnectedAsync();
        await databases.RunAsync(1, "CREATE TABLE t (v)");
        (int first, ExecutionContext job) = await jobs.Reader.ReadAsync();
        using SqliteConnection connection = databases.Open(first);
        Task InJobAsync(ExecutionContext context, SqliteConnection at, string sql) => Sql.OnThread(() =>
        {
            ExecutionContext.Restore(context);
            return at.Run(sql);
        });

        await InJobAsync(job, connection, "INSERT INTO t VALUES ('first'); BEGIN IMMEDIATE; INSERT INTO t VALUES ('begun')");
        await databases.HostOf(first).TransferLeadershipAsync(databases.HostOf((first % 3) + 1).Id);
        (int second, ExecutionContext next) = await jobs.Reader.ReadAsync();
        await Sql.FailsAsync(TransactionFailedException.Code, InJobAsync(job, connection, "COMMIT"));
        await Sql.FailsAsync(TransactionFailedException.Code, InJobAsync(job, connection, "INSERT INTO t VALUES ('late')"));

        using SqliteConnection atSecond = databases.Open(second);
        await InJobAsync(next, atSecond, "INSERT INTO t VALUES ('second')");
        Assert.Equal("first,second,request", await Sql.OnThread(() => connection.Run("INSERT INTO t VALUES ('request'); SELECT v FROM t")));
    }
}
