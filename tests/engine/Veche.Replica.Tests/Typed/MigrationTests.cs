using static Veche.Replica.Tests.Typed.Releases;

namespace Veche.Replica.Tests.Typed;

/// <summary>What a release declares about earlier ones, and what becomes of a handler or a migration that throws.</summary>
public sealed class MigrationTests
{
    [Fact]
    public void Each_migration_runs_once_in_order_under_the_version_that_is_being_activated()
    {
        var code = new Till(version: 5);
        Array.ForEach([5, 4, 3, 2], version => code.Migrating(version, () => code.Calls.Add($"{version} in {code.ActiveVersion}")));
        code.Activated(2).Activated(2).Activated(4).Activated(3);
        Assert.Equal(["begin", "2 in 2", "end", "begin", "3 in 4", "4 in 4", "end"], code.Calls);
        Assert.Equal((true, false), (code.MigratesAfter(4), code.MigratesAfter(5)));
    }

    [Fact]
    public void A_failed_migration_leaves_the_version_and_is_remembered_until_one_succeeds()
    {
        int divisor = 0;
        Till code = new Till(version: 2).Migrating(2, () => divisor = 1 / divisor);
        Assert.True(Failure(code, ActivationOf(code.Own)).IsOfHandler);
        Assert.Equal((1, true), (code.ActiveVersion, code.HasFailedActivation));
        divisor = 1;
        Assert.False(Failure(code.Activated(), ActivationOf(new Till(version: 3).Own)).IsOfHandler);
        Assert.Equal((2, false), (code.ActiveVersion, code.HasFailedActivation));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Only_the_failure_of_a_handler_is_rolled_back_and_only_if_host_and_state_can(bool hostCan, bool stateCan)
    {
        foreach ((CommandBuffer good, CommandBuffer bad) in new (CommandBuffer, CommandBuffer)[] { (DepositOf(1), DepositOf(-1, 2)), (Bytes(1), Bytes(255)) })
        {
            var code = new Till { RollsBack = hostCan, CanRollBack = stateCan };
            code.Feed(good);
            Assert.True(Failure(code, Command("unknown", "{}")) is { IsOfHandler: false, IsRolledBack: false });
            StateMachineFailedException failure = Failure(code, bad);
            Assert.Equal((true, hostCan && stateCan, 2L), (failure.IsOfHandler, failure.IsRolledBack, failure.At.Index));
            Assert.False(Failure(code, Command("unknown", "{}")).IsOfHandler);
            Assert.Equal(["begin", "end", "begin"], code.Calls);
        }
    }

    [Fact]
    public void An_immutable_state_is_as_before_the_handler_that_threw()
    {
        var code = new Release<int>(5, DepositFormats.Default) { RollsBack = true };
        code.On("deposit", (Deposit deposit) => 1 / code.Set(deposit.Amount));
        Assert.True(Failure(code, DepositOf(0)).IsRolledBack);
        Assert.Equal(5, code.State);
    }

    [Fact]
    public void Only_a_skipped_request_is_noted_and_its_retry_fails_too()
    {
        var code = new Till();
        code.FeedSkipped(Bytes(1));
        code.FeedSkipped(ActivationOf(code.Own));
        Assert.True(code.IsUnused);
        code.FeedSkipped(DepositOf(1));
        Assert.Equal("Failed", new Till().RestoredFrom(code).Feed(DepositOf(1)));
    }

    [Fact]
    public void A_snapshot_is_due_when_new_rules_or_names_follow_earlier_ones()
    {
        Assert.False(new Till().Activated().Activated().WantsSnapshot);
        Assert.False(new Till(version: 2).Activated().WantsSnapshot);
        Assert.True(new Till(version: 2).Activated(1).Activated().Activated().WantsSnapshot);
        var code = new Till();
        code.Feed(ActivationOf(new Capabilities(1, [])));
        Assert.Throws<NotActiveException>(() => code.Encode(new Deposit(1), Request(1)));
        Assert.True(code.Activated().WantsSnapshot);
    }

    [Fact]
    public void Code_without_the_old_rules_takes_no_command_or_snapshot_that_needs_them()
    {
        Till code = new Till(version: 2, oldest: 2).RestoredFrom(new Till());
        Assert.Throws<StateDamagedException>(() => code.Feed(DepositOf(1)));
        Assert.Throws<InvalidDataException>(() => code.RestoredFrom(new Till().Activated()));
        Assert.Equal("Applied 1", code.RestoredFrom(new Till(version: 2).Activated()).Feed(DepositOf(1)));
    }

    [Fact]
    public void Declarations_are_for_versions_from_2_to_that_of_the_code()
    {
        Assert.Throws<ArgumentOutOfRangeException>(() => new Till().Migrating(1, static () => { }));
        Assert.Throws<ArgumentOutOfRangeException>(() => new Till().Allowing(1, "deposit"));
        Assert.Throws<ArgumentException>(() => new Till().Allowing(2, ""));
        Till[] invalid = [new Till().Migrating(2, static () => { }), new Till().Allowing(2, "deposit"), new Till(oldest: 2), new Till(version: 0, oldest: 0)];
        Assert.All(invalid, static code => Assert.Throws<InvalidOperationException>(() => code.Require(active: null)));
    }

    [Theory]
    [InlineData(".A", true)]
    [InlineData(".A.B", true)]
    [InlineData(".A[]", true)]
    [InlineData(".A:b", true)]
    [InlineData(".A=1", true)]
    [InlineData(".AB", false)]
    [InlineData(".B", false)]
    public void An_allowed_change_covers_the_paths_below_it_until_its_version_is_active(string path, bool isCovered)
    {
        Till code = new Till(version: 2).Allowing(2, "$state.A");
        Assert.Equal((isCovered, !isCovered), (code.IsChangeAllowed("$state" + path, since: 1), code.SharedPaths()(path)));
        Assert.Equal((false, true), (code.IsChangeAllowed("$state" + path, since: 2), code.Activated().SharedPaths()(path)));
    }

    [Fact]
    public void A_removed_property_of_a_command_is_dropped_only_until_its_version_is_active()
    {
        static CommandBuffer Old(long request) => Command("deposit", """{"Amount":1,"Note":"a"}""", request);
        Failure(new Till(version: 2).Allowing(2, "other.Note"), Old(1));
        Till code = new Till(version: 2).Allowing(2, "other.Note").Allowing(2, "deposit.Note");
        Assert.Equal("Applied 1", code.Feed(Old(1)));
        Failure(code.Activated(), Old(2));
    }

    [Theory]
    [InlineData("deposit.Note", true, true)]
    [InlineData("deposit.Note", false, false)]
    [InlineData("deposit", true, false)]
    [InlineData("other.Note", true, false)]
    public void Only_a_known_command_in_JSON_has_paths_within_it(string path, bool isJson, bool isWithin) =>
        Assert.Equal(isWithin, new Till(isJson: isJson).IsWithinCommand(path));

    private static CommandBuffer Bytes(byte only) => new[] { only };

    private static StateMachineFailedException Failure(TypedStateMachine code, CommandBuffer command) =>
        Assert.Throws<StateMachineFailedException>(() => code.Feed(command));
}
