namespace Veche.Exploration.Tests;

/// <summary>Each scenario holds, and is as large as it was: a number that changes says that members can do something else than before.</summary>
public class ScenarioTests
{
    [Theory]
    [InlineData("election", 81015, 468901)]
    [InlineData("crash", 20938, 102836)]
    [InlineData("replication", 17171, 68992)]
    [InlineData("commit-crash", 5259, 18558)]
    [InlineData("membership", 72790, 263776)]
    [InlineData("read-learner", 41203, 189203)]
    [InlineData("follower-commit-change", 2975, 10015)]
    [InlineData("changes", 2614, 7890)]
    [InlineData("quorums", 3901, 11627)]
    [InlineData("quorums-refused", 152, 360)]
    [InlineData("transfer", 6709, 22540)]
    public void Is_explored_completely_and_holds(string name, int states, long transitions)
    {
        ExploreResult result = Explorer.Explore(Named(name));

        Assert.True(result.Verdict == ExploreVerdict.Complete, $"{result.Verdict}: {result.Reason}\n{string.Join('\n', result.Trace)}");
        Assert.Equal((states, transitions), (result.States, result.Transitions));
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("figure8", 345717, 1770374)]
    [InlineData("read", 152377, 603901)]
    [InlineData("follower-commit", 122353, 493314)]
    [InlineData("follower-commit-read", 148589, 712471)]
    [InlineData("priority", 357962, 2009573)]
    [InlineData("witness", 198349, 729423)]
    [InlineData("prevote", 137895, 756464)]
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
