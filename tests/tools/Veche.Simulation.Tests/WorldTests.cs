using Veche.Simulation.Faults;

namespace Veche.Simulation.Tests;

public sealed class WorldTests
{
    public static TheoryData<string> ScenarioNames => [.. Scenarios.Names];

    [Theory]
    [MemberData(nameof(ScenarioNames))]
    public void A_scenario_keeps_its_promises(string name) => AssertClean(Drawn.Result(1, name));

    [Theory]
    [InlineData(1, null)]
    [InlineData(7, null)]
    [InlineData(1, "auth")]
    [InlineData(1, "standby")]
    public void The_same_seed_does_the_same_things_in_the_same_order(ulong seed, string? scenario) => AssertRepeats(Drawn.Result(seed, scenario));

    [Theory]
    [InlineData("standby")]
    [InlineData("autopilot")]
    [InlineData("combined")]
    public void A_scenario_leaves_out_the_faults_that_it_has_no_operator_for(string name) =>
        AssertClean(Simulation.Run(Scenarios.Shape(SimulationPlan.Draw(2), name) with { Faults = FaultPlan.Of(FaultPlan.Kinds) }));

    [Fact]
    [Trait("Category", "Slow")]
    public void Other_seeds_do_other_things() => Assert.Distinct(Enumerable.Range(1, 8).Select(static seed => Drawn.Result((ulong)seed).EventHash));

    /// <summary>Who looks for nothing in particular finds flexible quorums, permissions, sessions, watches and witnesses too.</summary>
    [Fact]
    public void Drawn_worlds_include_the_specialized_scenarios()
    {
        var scenarios = Enumerable.Range(1, 300)
            .Select(static seed => SimulationPlan.Draw((ulong)seed))
            .GroupBy(static plan => plan.Scenario ?? "none")
            .ToDictionary(static group => group.Key, static group => group.Count());
        Assert.All((string[])["auth", "pipelines", "preferences", "watches", "witnesses"], name =>
            Assert.True(scenarios.GetValueOrDefault(name) >= 5, $"{scenarios.GetValueOrDefault(name)} of 300 worlds look at {name}"));
    }

    internal static void AssertClean(SimulationResult result) =>
        Assert.True(result.Violation is null, $"seed {result.Plan.Seed}, scenario {result.Plan.Scenario}: {result.Violation}");

    internal static void AssertRepeats(SimulationResult first)
    {
        SimulationResult second = Simulation.Run(first.Plan);
        Assert.Equal((first.EventHash, first.Events), (second.EventHash, second.Events));
        Assert.Equal(first.Counts, second.Counts);
    }
}
