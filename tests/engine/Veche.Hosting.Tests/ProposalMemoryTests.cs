using Veche.Replica;

namespace Veche.Hosting.Tests;

/// <summary>Commands take a member's memory until they are applied, whenever their callers are answered.</summary>
public sealed class ProposalMemoryTests
{
    private static readonly byte[] Large = new byte[10_000];

    [Fact]
    public async Task Large_commands_beyond_the_share_are_refused_until_earlier_ones_are_applied_and_small_ones_pass()
    {
        await using var cluster = new HostCluster(1) { Configure = static options => options with { ReplicationBytes = 0, MaxCommandBytes = Large.Length } };
        var mayApply = new TaskCompletionSource();
        ReplicaHost host = await StartAsync(cluster, mayApply.Task);
        List<Task> accepted = [.. Enumerable.Range(0, 4).Select(_ => host.ProposeAsync(Large).AsTask())];
        Exception? refusal = Record.Exception(() => accepted.Add(host.ProposeAsync(Large).AsTask()));
        accepted.Add(host.ProposeAsync(Adder.Add(1)).AsTask());
        mayApply.SetResult();

        Assert.Equal(RefusalReason.TooBusy, Assert.IsType<RefusedException>(refusal).Reason);
        await Task.WhenAll(accepted);
        Assert.Equal(1L, await host.ProposeAsync(Large));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_early_answer_says_when_its_command_is_settled(bool waitsForLeader)
    {
        await using var cluster = new HostCluster(1);
        var mayApply = new TaskCompletionSource();
        ReplicaHost host = await StartAsync(cluster, mayApply.Task);
        var terms = new ProposalTerms { AwaitsResult = false, Rule = waitsForLeader ? AckRule.Leader(AckStage.Received) : null, TracksSettlement = true };
        ProposalOutcome outcome = await host.ProposeAsync(Large, terms);
        long heldBytes = host.Metrics.ProposedBytes;
        mayApply.SetResult();

        Assert.Equal((false, waitsForLeader), (outcome.IsApplied, outcome.IsAcknowledged));
        Assert.True(heldBytes >= Large.Length);
        await outcome.Settled!;
        Assert.Equal(0, host.Metrics.ProposedBytes);
    }

    private static async Task<ReplicaHost> StartAsync(HostCluster cluster, Task mayApply)
    {
        ReplicaHost host = cluster.Start(1, new Adder { Applying = _ => mayApply.Wait() });
        await host.ReadBarrierAsync();
        return host;
    }
}
