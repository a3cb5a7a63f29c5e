using Veche.Raft;

namespace Veche.Hosting.Tests;

/// <summary>On the system's clock, with timeouts that no test outlasts: only closed connections can start an election.</summary>
public sealed class FailoverTests
{
    [Fact]
    public async Task The_commands_of_the_survivors_are_applied_once_when_the_leader_dies()
    {
        await using var cluster = new HostCluster(3) { Configure = WithoutTimeouts };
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

    [Fact]
    public async Task A_leader_that_refuses_connections_is_not_doubted_while_its_own_is_open()
    {
        int refusals = 0;
        bool Hears(MemberId other) => other.Value != 2 || Interlocked.Increment(ref refusals) < 0;
        await using var cluster = new HostCluster(3) { Configure = options => WithoutTimeouts(options) with { Hears = options.Id.Value == 1 ? Hears : null } };
        ReplicaHost leader = cluster.Start(1);
        ReplicaHost refused = cluster.Start(2);
        ReplicaHost voter = cluster.Start(3);
        await UntilAsync(() => leader.IsConnected(refused.Id) && leader.IsConnected(voter.Id) && voter.IsConnected(leader.Id));
        leader.Campaign();
        await UntilAsync(() => refused.Status.Leader == leader.Id);

        int before = Volatile.Read(ref refusals);
        await UntilAsync(() => Volatile.Read(ref refusals) >= before + 2);
        await cluster.SettleAsync(2);
        Assert.DoesNotContain(cluster.Log.Lines, static line => line.Text.StartsWith("2 became pre-candidate", StringComparison.Ordinal));
    }

    private static ReplicaHostOptions WithoutTimeouts(ReplicaHostOptions options) =>
        options with { TimeProvider = TimeProvider.System, ElectionTimeoutMs = 600_000, RequestTimeoutMs = 600_000 };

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
