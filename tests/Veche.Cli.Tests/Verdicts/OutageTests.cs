using System.Text.Json;
using Veche.Cli.Tests.Client;

namespace Veche.Cli.Tests.Verdicts;

/// <summary>What commands see during an outage, beyond the states of <see cref="BrokenClusterTests"/>.</summary>
public sealed class OutageTests
{
    [Fact]
    public async Task An_endpoint_that_is_no_member_is_named_and_not_counted()
    {
        await using BrokenCluster cluster = await BrokenCluster.StartAsync(tls: false, users: false);
        string stale = $"http://127.0.0.1:{TestPorts.Free()}";
        string[] options = ["--endpoints", $"{stale},{cluster.Endpoint}"];
        Ended doctor = await Run.CommandAsync(["doctor", "-o", "plain", .. options]);
        Assert.Contains("fine: members: all 3 answer", doctor.Output, StringComparison.Ordinal);
        Assert.Contains("fine: size: 3 members vote, 1 may fail", doctor.Output, StringComparison.Ordinal);
        Assert.Contains($"look at it: endpoints: no member is at {stale};", doctor.Output, StringComparison.Ordinal);
        Ended status = await Run.CommandAsync(["status", .. options]);
        Assert.Contains("not the address of a member: connection refused", status.Output, StringComparison.Ordinal);
        Assert.Contains("3 of 3 healthy", status.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_that_still_believes_in_a_leader_it_cannot_reach_is_not_healthy()
    {
        await using BrokenCluster cluster = await BrokenCluster.StartAsync(tls: false, users: false);
        cluster.CutOffLastVoter();
        Ended status = await Run.CommandAsync("status", "-o", "json", "--endpoints", cluster.EndpointOf(2), "--timeout", "1s");
        using JsonDocument rows = JsonDocument.Parse(status.Output);
        Assert.NotEqual("healthy", rows.RootElement[0].GetProperty("health").GetString());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_watch_with_a_user_logs_in_again_after_all_members_have_restarted()
    {
        await using BrokenCluster cluster = await BrokenCluster.StartAsync(tls: false, users: true);
        var tools = new Tools(cluster, users: true);
        using var lines = new Lines();
        using var stop = new CancellationTokenSource();
        Task<Ended> watch = Run.InvokeAsync(lines, stop.Token, ["watch", BrokenCluster.Key, "--rev", "1", .. tools.Options, .. Tools.Root]);
        await lines.HasAsync(3);
        await cluster.BreakAsync(BrokenState.NoMajority);
        await cluster.RepairAsync();
        Assert.Equal(0, (await tools.RunAsync("put", BrokenCluster.Key, "after")).Code);
        await lines.HasAsync(6);
        await stop.CancelAsync();
        Assert.Equal((0, "PUT key kept PUT key after"), ((await watch).Code, string.Join(' ', lines.All)));
    }

    [Fact]
    public async Task A_command_that_needs_a_leader_says_that_there_is_none_also_with_users()
    {
        await using BrokenCluster cluster = await BrokenCluster.StartAsync(tls: false, users: true);
        await cluster.BreakAsync(BrokenState.NoMajority);
        using var connection = new Remote.Connection(new Remote.ConnectionSettings { Endpoints = [cluster.Endpoint] });
        bool? hasLeader = null;
        await UntilAsync(async () => (hasLeader = await connection.HasLeaderAsync(cluster.Endpoint, default)) is not null);
        Assert.False(hasLeader);
    }
}
