using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Veche.Embedding;
using Veche.Embedding.Testing;
using Veche.Embedding.Testing.Tests;

namespace Shop;

/// <summary>The examples of docs/testing-state-machines.md, which are compiled and run here.</summary>
public sealed partial class ManualTests
{
    [Fact]
    public void Every_example_of_the_manual_is_code_that_runs()
    {
        string code = Squeeze(Read("ManualTests.cs") + Read("InventoryTests.cs"));
        string[] examples = Blocks("csharp");
        Assert.Equal(4, examples.Length);
        Assert.All(examples, example => Assert.Contains(Squeeze(example), code, StringComparison.Ordinal));
    }

    [Fact]
    public void The_failure_in_the_manual_is_a_real_one()
    {
        SimulationFailedException failed = Simulations.OfWarehouse<PlantedBugTests.ForgetsLastId>().Fails(SimulationFailure.Divergence);
        string shown = failed.Message.Replace(AppContext.BaseDirectory, "…/", StringComparison.Ordinal).Replace('\\', '/');

        // Which seed fails first, and after how many steps, changes with the engine.
        Assert.Equal(Number().Replace(Squeeze(Assert.Single(Blocks("text"))), "0"), Number().Replace(Squeeze(shown), "0"));
    }

    [Fact]
    public void Queries_and_ignored_members()
    {
        SimulationSummary summary = Simulator.For(() => new Account())
            .Commands(client => client.Random.Next(1, 100), Account.Encode)
            .Query("balance", account => account.GetBalance())
            .Ignore("DepositsSinceStart")
            .Run(seeds: 20);
        Assert.Empty(summary.UnsavedFields);
    }

    [Fact]
    public void A_state_on_disk()
    {
        SimulationSummary summary = Simulator.For(member => new FileCounter(member.Directory))
            .Commands(client => [(byte)client.Random.Next(256)])
            .Run(seeds: 5);
        Assert.Equal(5, summary.Clusters);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_cluster_in_real_time()
    {
        await using ReplicaCluster<Inventory> cluster = await ReplicaCluster.StartAsync<Inventory>(new ReplicaClusterOptions
        {
            Configure = builder => builder.Services.Configure<ReplicaSettings>(settings => settings.RequestTimeout = TimeSpan.FromMinutes(1)),
        });
        Guid key = Guid.CreateVersion7();
        await cluster.Members[0].Replica.ProposeAsync(new Restock("apple", 5), key);

        ReplicaMember<Inventory> killed = await cluster.KillLeaderAsync();
        ReplicaMember<Inventory> leader = await cluster.WaitForLeaderAsync();
        await leader.Replica.ProposeAsync(new Restock("apple", 5), key);

        await killed.StartAsync();
        await cluster.WaitForConvergenceAsync();
        Assert.All(cluster.Members, member => Assert.Equal(5, member.Replica.ReadLocal(inventory => inventory.State.Available["apple"])));
    }

    private static string[] Blocks(string language) =>
        [.. Read("testing-state-machines.md").Split($"```{language}").Skip(1).Select(static rest => rest.Split("```")[0])];

    private static string Read(string name) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "manual", name));

    private static string Squeeze(string text) => string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));

    [GeneratedRegex(@"\d+")]
    private static partial Regex Number();
}
