using Veche.Lab.Clients;

namespace Veche.Lab.Tests;

/// <summary>Clients that read, write and change the same few keys: what they are told fits one order, or it does not.</summary>
public sealed class RegisterTests
{
    private const int BadSeeds = 3;
    private const int GoodSeeds = 6;

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("raft", "cut", "consistency=s", "")]
    [InlineData("mongodb", "cut", "readConcern=local", "readConcern=linearizable")]
    [InlineData("cassandra", "storm", "write.consistency=QUORUM read.consistency=QUORUM", "IF=true read.consistency=SERIAL commitlog_sync=batch")]
    [InlineData("postgresql", "cut", "", "synchronous_mode=true synchronous_mode_strict=true")]
    public void A_strong_setting_leaves_an_order_and_a_weak_one_does_not(string system, string fault, string weak, string strong)
    {
        Assert.Contains(Runs(system, fault, weak, BadSeeds), static run => run.Findings.Disordered.Count > 0);
        Assert.All(Runs(system, fault, strong, GoodSeeds), static run =>
        {
            Assert.True(run.Acknowledged > 100, $"only {run.Acknowledged} writes");
            Assert.Empty(run.Findings.Disordered);
        });
    }

    [Theory]
    [InlineData("multi-paxos", "")]
    [InlineData("vr", "disk=true")]
    public void A_log_that_a_majority_keeps_leaves_an_order_in_a_storm(string system, string settings) =>
        Assert.All(Runs(system, "storm", settings, GoodSeeds), static run => Assert.Empty(run.Findings.Disordered));

    private static IEnumerable<ExperimentResult> Runs(string system, string fault, string settings, int seeds) =>
        PromiseTests.Experiments(system, fault, settings, seeds).Select(static experiment => (experiment with { Work = ClientWork.Registers }).Run());
}
