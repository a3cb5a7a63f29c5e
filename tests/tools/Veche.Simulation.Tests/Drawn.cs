using System.Collections.Concurrent;

namespace Veche.Simulation.Tests;

/// <summary>The result of a seed, simulated once for all tests that look at it. A test of determinism compares it with a run of its own.</summary>
internal static class Drawn
{
    private static readonly ConcurrentDictionary<(ulong Seed, string? Scenario), Lazy<SimulationResult>> Results = [];

    public static SimulationResult Result(ulong seed, string? scenario = null) => Results.GetOrAdd((seed, scenario), _ => new(() => Run(seed, scenario))).Value;

    private static SimulationResult Run(ulong seed, string? scenario) =>
        Simulation.Run(scenario is null ? SimulationPlan.Draw(seed) : Scenarios.Shape(SimulationPlan.Draw(seed), scenario));
}
