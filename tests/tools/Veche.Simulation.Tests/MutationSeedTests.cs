using System.Globalization;
using System.Text.RegularExpressions;

namespace Veche.Simulation.Tests;

[Trait("Category", "Slow")]
public sealed partial class MutationSeedTests
{
    /// <summary>The seeds that the mutation board has recorded. Each catches its bug until a change of the simulator gives it another history.</summary>
    public static TheoryData<ulong, string?> MutationSeeds => new(
        RecordedSeed().Matches(File.ReadAllText(Path.Combine(Repository.Root, "tests", "Mutations", "results.tsv")))
            .Select(static match => (
                ulong.Parse(match.Groups["seed"].Value, CultureInfo.InvariantCulture),
                match.Groups["scenario"] is { Success: true } scenario ? scenario.Value : null))
            .Distinct());

    [Theory]
    [MemberData(nameof(MutationSeeds))]
    public void A_seed_that_catches_a_mutation_shows_no_violation(ulong seed, string? scenario) => WorldTests.AssertClean(Drawn.Result(seed, scenario));

    [GeneratedRegex(@"\t(?:(?<scenario>[a-z-]+), )?seed (?<seed>\d+), \d+ worlds\t")]
    private static partial Regex RecordedSeed();
}
