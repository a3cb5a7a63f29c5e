using System.Runtime.CompilerServices;
using Veche.Client;
using Veche.Server;

namespace Veche.Tests;

/// <summary>
/// How these tests use <see cref="TestCluster"/>: time passes only on command, so a busy machine causes no timeout and no election, and the members' states
/// are in the report of a hang.
/// </summary>
internal static class Clusters
{
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(1);

    /// <summary>Returns when the cluster has a leader, and all its founders serve and know each other's names and client URLs.</summary>
    public static async Task<TestCluster> StartAsync(TestClusterOptions options)
    {
        TestCluster cluster = Create(options);
        await cluster.FoundAsync();
        return cluster;
    }

    /// <inheritdoc cref="StartAsync(TestClusterOptions)"/>
    public static Task<TestCluster> StartAsync(int members = 1) => StartAsync(new TestClusterOptions { Members = members });

    /// <summary>A cluster whose members the test starts itself.</summary>
    public static TestCluster Create(TestClusterOptions options)
    {
        var cluster = new TestCluster(options with { ManualTime = true, Configure = member => options.Configure(member with { BcryptCost = 4 }) });
        TimeLimit.Report(() =>
            string.Join("\n  ", cluster.Members.Select(static member => member.IsRunning ? $"{member}: {Describe(member.Server)}" : $"{member}")));
        return cluster;
    }

    /// <summary>Returns when a majority follows one member.</summary>
    public static async Task<TestMember> LeaderAsync(this TestCluster cluster)
    {
        TestMember? leader = null;
        await UntilAsync(() => (leader = cluster.Leader) is not null);
        return leader!;
    }

    /// <summary>Shuts a member down cleanly. Returns when the others have noticed: a write that they forwarded to it would be lost.</summary>
    public static async Task StopAsync(this TestCluster cluster, TestMember stopped)
    {
        await stopped.StopAsync();
        await UntilAsync(() => cluster.Members.All(member =>
            member.Reachable is not { } other || (other.Status.Leader != stopped.Id && !member.IsConnected(stopped))));
    }

    /// <summary>Returns when all members that run follow this one.</summary>
    public static async Task ElectAsync(this TestCluster cluster, TestMember chosen)
    {
        if (await cluster.LeaderAsync() is var leader && leader != chosen)
        {
            await leader.HandOverAsync(chosen);
        }

        await UntilAsync(() => cluster.Members.All(member => member.Reachable is not { } server || server.Status.Leader == chosen.Id));
    }

    /// <summary>Of a client whose calls have no deadline.</summary>
    public static VecheClientOptions ClientOptions(params IReadOnlyList<string> endpoints) =>
        WithoutDeadlines(new VecheClientOptions { Endpoints = endpoints });

    public static VecheClientOptions WithoutDeadlines(VecheClientOptions options) => TestCluster.WithoutDeadlines(options);

    /// <summary>Moves a member's clock a second at a time, for a deadline that may not have been set yet.</summary>
    public static Task AdvanceUntilAsync(
        this TestMember member, Func<Task<bool>> holds,
        [CallerArgumentExpression(nameof(holds))] string condition = "", [CallerFilePath] string file = "", [CallerLineNumber] int line = 0) => UntilAsync(
        async () =>
        {
            bool isMet = await holds();
            await (isMet ? Task.CompletedTask : member.AdvanceAsync(Step));
            return isMet;
        },
        condition, file, line);

    /// <inheritdoc cref="AdvanceUntilAsync(TestMember, Func{Task{bool}}, string, string, int)"/>
    public static Task AdvanceUntilAsync(
        this TestMember member, Func<bool> holds,
        [CallerArgumentExpression(nameof(holds))] string condition = "", [CallerFilePath] string file = "", [CallerLineNumber] int line = 0) =>
        member.AdvanceUntilAsync(() => Task.FromResult(holds()), condition, file, line);

    /// <summary>Moves a member's clock until a call that cannot succeed has timed out, and returns the call.</summary>
    public static async Task<T> TimeOutAsync<T>(this TestMember member, Task<T> call, [CallerFilePath] string file = "", [CallerLineNumber] int line = 0)
    {
        await member.AdvanceUntilAsync(() => call.IsCompleted, "the call times out", file, line);
        return await call;
    }

    public static string Describe(VecheServer server) =>
        server.Status is var status && server.Failure.IsCompleted
            ? $"has stopped itself: {server.Failure.Result.Message}"
            : $"id {server.MemberId}, {status.Role} in term {status.Term}, leader {status.Leader}, log {status.LastIndex}, commit {status.CommitIndex}, "
                + $"applied {status.AppliedIndex}, {status.Configuration.Voters.Count} voters, {status.Trust}, {(server.IsPublished ? "ready" : "not ready")}";
}
