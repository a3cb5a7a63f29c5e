using Microsoft.Extensions.DependencyInjection;

namespace Veche.Embedding.Testing.Tests;

/// <summary>A state machine with a store of its own, in the simulator and in a real cluster.</summary>
public sealed class LedgerTests
{
    private static readonly string[] Accounts = ["bank", "ann", "bob"];

    [Fact]
    [Trait("Category", "Slow")]
    public void Every_transfer_counts_once_through_crashes_and_snapshots()
    {
        SimulationSummary summary = Simulator.For(static member => new Ledger(member.Directory))
            .Commands(static client => new Transfer(client.Pick(Accounts), client.Pick(Accounts), client.Random.Next(10)))
            .Query("balances", static ledger => Accounts.Select(ledger.BalanceOf).ToArray())
            .Invariant("Ann has what she was sent, less what she sent", static (ledger, history) => ledger.BalanceOf("ann") == history
                .Where(static applied => applied.Result is not null)
                .Select(static applied => (Transfer)applied.Command)
                .Sum(static transfer => (transfer.To == "ann" ? transfer.Amount : 0) - (transfer.From == "ann" ? transfer.Amount : 0)))
            .Run(seeds: 4);

        Assert.True(summary is { Crashes: > 0, Duplicates: > 0 }, $"{summary}");
    }

    [Fact]
    public async Task A_member_on_real_files_recovers_from_a_crash()
    {
        await using ReplicaCluster<Ledger> cluster = await ReplicaCluster.StartAsync<Ledger>(new ReplicaClusterOptions
        {
            Members = 1,
            Configure = static builder => builder.Services.Configure<ReplicaSettings>(settings =>
            {
                settings.InMemory = false;
                settings.DataDirectory = builder.Environment.ContentRootPath;
                settings.RequestTimeout = TimeSpan.FromMinutes(1);
            }),
        });
        await cluster.Members[0].Replica.ProposeAsync(new Transfer("bank", "ann", 7));
        await cluster.Members[0].RestartAsync();
        await cluster.WaitForConvergenceAsync();
        Assert.Equal(7, cluster.Members[0].Replica.ReadLocal(static ledger => ledger.BalanceOf("ann")));
    }
}
