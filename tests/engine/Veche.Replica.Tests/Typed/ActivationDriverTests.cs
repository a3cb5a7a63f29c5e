using Veche.Raft;
using static Veche.Replica.Tests.Typed.Releases;

namespace Veche.Replica.Tests.Typed;

public sealed class ActivationDriverTests
{
    private const long IntervalNs = 250_000_000;

    private static readonly MemberId Self = new(1);
    private static readonly MemberId Other = new(2);

    [Fact]
    public void The_leader_asks_four_times_a_second_while_something_is_not_active()
    {
        var code = new Till();
        var driver = new ActivationDriver(code, startNs: 0);
        Assert.False(driver.Tick(At(IntervalNs - 1)));
        Assert.False(driver.Tick(At(IntervalNs) with { Leader = Other }));
        Assert.True(driver.Tick(At(IntervalNs)));
        Assert.False(driver.Tick(At((2 * IntervalNs) - 1)));
        code.Activated();
        Assert.False(driver.Tick(At(2 * IntervalNs)));
    }

    [Theory]
    [InlineData(true, true, false, true)]
    [InlineData(true, false, false, false)]
    [InlineData(false, true, false, false)]
    [InlineData(false, true, true, true)]
    public void A_held_or_failed_activation_waits_for_the_operator(bool holds, bool hasEarlierOne, bool hasFailed, bool waits)
    {
        Till code = new Till(version: 2).Migrating(2, static () => throw new OverflowException());
        var driver = new ActivationDriver(hasEarlierOne ? code.Activated(1) : code, startNs: 0, holds);
        if (hasFailed)
        {
            Assert.Throws<StateMachineFailedException>(() => code.Activated());
        }

        ActivationStep step = Answered(driver, code.Own, "");
        Assert.Equal((waits, waits, !waits), (step.IsHeld, step.Command is null, driver.Tick(At(IntervalNs))));
        Assert.NotNull(Answered(driver, code.Own, "ordered").Command);
    }

    [Theory]
    [InlineData(1, null, "", null, true)]
    [InlineData(1, null, "needed", 1, false)]
    [InlineData(2, null, "", 2, false)]
    [InlineData(2, null, "connected", null, true)]
    [InlineData(2, null, "used", null, true)]
    [InlineData(3, 2, "", 2, true)]
    [InlineData(3, 2, "ordered", null, true)]
    [InlineData(2, 3, "ordered", 2, false)]
    public void What_all_have_is_activated_and_only_a_new_cluster_goes_on_without_one(int own, int? other, string circumstance, int? active, bool isObstacle)
    {
        var code = new Till(own);
        code.Feed(circumstance == "used" ? [DepositOf(1)] : []);
        ActivationStep step = Answered(new ActivationDriver(code, 0), other is { } version ? new Till(version).Own : null, circumstance);
        code.Feed(step.Command is { } command ? [command] : []);
        Assert.Equal((active, isObstacle), (code.Active?.Version, step.Obstacle?.Member == Other));
    }

    /// <summary>A learner applies the log too, and would stop at an entry that its code lacks.</summary>
    [Fact]
    public void The_lowest_version_among_voters_and_learners_is_activated_once_all_have_answered()
    {
        MemberId[] others = [Other, new(3)];
        int?[] versions = [null, 1, 2, 3];
        var cases = from voters in Enumerable.Range(0, others.Length + 1)
                    from second in versions
                    from third in versions
                    select (Voters: voters, Versions: new[] { second, third });
        Assert.All(cases, one =>
        {
            Till code = new Till(3).Activated(1);
            StepContext context = At(0) with { Members = Configuration.Of([Self, .. others[..one.Voters]], learners: others[one.Voters..]) };
            Dictionary<MemberId, Capabilities?> answers = context.Others.ToDictionary(
                static member => member, member => one.Versions[Array.IndexOf(others, member)] is { } version ? new Till(version).Own : null);
            ActivationStep step = new ActivationDriver(code, 0).Answered(context, answers, static _ => true, isNeeded: false, isOrdered: false);
            code.Feed(step.Command is { } command ? [command] : []);
            Assert.Equal(one.Versions.Min(static version => version ?? 1), code.ActiveVersion);
        });
    }

    [Theory]
    [InlineData(2, "a", "version 2")]
    [InlineData(1, "a b c d e f", "b, c, d, e, f")]
    [InlineData(1, "a b c d e f g", "b, c, d, e, f and more")]
    public void A_message_names_the_version_or_five_of_the_names_that_a_member_lacks(int version, string names, string lacks) =>
        Assert.Equal(lacks, new Capabilities(1, ["a"]).Lacks(new Capabilities(version, names.Split(' '))));

    private static StepContext At(long nowNs) => new(nowNs, Self, Self, Configuration.Of([Self, Other]));

    private static ActivationStep Answered(ActivationDriver driver, Capabilities? answer, string circumstance) => driver.Answered(
        At(0),
        new Dictionary<MemberId, Capabilities?> { [Other] = answer },
        _ => circumstance == "connected",
        circumstance == "needed",
        circumstance == "ordered");
}
