using Veche.Raft;

namespace Veche.Hosting.Tests;

/// <summary>On the system's clock, with timeouts that no test outlasts: only closed connections can start an election.</summary>
public sealed class FailoverTests
{
    [Fact]
    public async Task The_commands_of_the_survivors_are_applied_once_when_the_leader_dies()
    {
        await using var cluster = new HostCluster(3)
        {
            Configure = static options => options with { TimeProvider = TimeProvider.System, ElectionTimeoutMs = 600_000, RequestTimeoutMs = 600_000 },
        };
        cluster.Start(1);
        cluster.Start(2);
        cluster.Start(3);
        await cluster.ElectAsync();

        Task<long[]>[] callers = [.. Enumerable.Range(0, 20).Select(caller => AddUntilNextTermAsync(cluster[2 + (caller % 2)]))];
        await cluster.StopAsync(1);

        long[] totals = [.. (await Task.WhenAll(callers)).SelectMany(static some => some).Order()];
        Assert.Equal(Enumerable.Range(1, totals.Length).Select(static total => (long)total), totals);
        Assert.Equal((long)totals.Length, await cluster[2].ProposeAsync(Adder.Add(0)));
        Assert.Contains(Role.Leader, new[] { cluster[2].Status.Role, cluster[3].Status.Role });
    }

    private static async Task<long[]> AddUntilNextTermAsync(ReplicaHost host)
    {
        List<long> totals = [];
        long term = host.Status.Term;
        while (host.Status.Term == term)
        {
            totals.Add((long)(await host.ProposeAsync(Adder.Add(1)))!);
        }

        return [.. totals];
    }
}
