namespace Veche.Exploration.Tests;

/// <summary>Each scenario holds, and is as large as it was: a number that changes says that members can do something else than before.</summary>
public class ScenarioTests
{
    [Theory]
    [InlineData("election", 81015, 468901)]
    [InlineData("crash", 20938, 102836)]
    [InlineData("replication", 18263, 72510)]
    [InlineData("commit-crash", 5259, 18558)]
    [InlineData("membership", 72790, 263776)]
    [InlineData("read-learner", 41047, 187896)]
    [InlineData("follower-commit-change", 2975, 10015)]
    [InlineData("changes", 2614, 7890)]
    [InlineData("quorums", 3393, 8849)]
    [InlineData("quorums-refused", 152, 360)]
    [InlineData("transfer", 3858, 13807)]
    public void Is_explored_completely_and_holds(string name, int states, long transitions)
    {
        ExploreResult result = Explorer.Explore(Named(name));

        Assert.True(result.Verdict == ExploreVerdict.Complete, $"{result.Verdict}: {result.Reason}\n{string.Join('\n', result.Trace)}");
        Assert.Equal((states, transitions), (result.States, result.Transitions));
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("figure8", 437672, 2224868)]
    [InlineData("read", 189877, 742169)]
    [InlineData("follower-commit", 148869, 617876)]
    [InlineData("follower-commit-read", 188357, 924203)]
    [InlineData("priority", 395722, 2218941)]
    [InlineData("witness", 235827, 882396)]
    [InlineData("prevote", 649719, 4564881)]
    [InlineData("failover", 298796, 1454090)]
    [InlineData("failover-read", 222441, 1242985)]
    public void A_large_one_is_explored_completely_and_holds(string name, int states, long transitions) =>
        Is_explored_completely_and_holds(name, states, transitions);

    [Fact]
    public void Every_scenario_is_pinned() =>
        Assert.Equal(
            Scenarios.All.Select(static scenario => scenario.Name).Order(),
            typeof(ScenarioTests).GetMethods().SelectMany(static method => method.GetCustomAttributesData())
                .Where(static attribute => attribute.AttributeType == typeof(InlineDataAttribute))
                .Select(static attribute => (string)((IReadOnlyList<System.Reflection.CustomAttributeTypedArgument>)attribute.ConstructorArguments[0].Value!)[0].Value!)
                .Order());

    internal static Scenario Named(string name) => Scenarios.All.Single(scenario => scenario.Name == name);
}
