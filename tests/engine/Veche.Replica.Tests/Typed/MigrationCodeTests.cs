using Veche.Raft;

namespace Veche.Replica.Tests.Typed;

/// <summary>An activation waits until the members have equal migrations in C#.</summary>
public sealed class MigrationCodeTests
{
    [Fact]
    public void Equal_code_is_activated_wherever_it_was_compiled() =>
        Assert.True(Activates(static () => Run(static () => "a\n"), static () => Run(static () => "a\r\n")));

    [Fact]
    public void A_fix_waits_for_all_members()
    {
        Assert.False(Activates(static () => Run(static () => "a"), static () => Run(static () => "b")));
        Assert.False(Activates(static () => GC.KeepAlive(100), static () => GC.KeepAlive(101)));
        Assert.False(Activates(static () => GC.KeepAlive(Math.Min(1, 2)), static () => GC.KeepAlive(Math.Max(1, 2))));
        Assert.False(Activates(static () => Run(static () => "a"), theirs: null));
    }

    [Fact]
    public void A_migration_that_has_run_is_not_compared() => Assert.True(Activates(static () => GC.KeepAlive(1), static () => GC.KeepAlive(2), active: 2));

    private static void Run(Func<string> step) => step();

    private static bool Activates(Action own, Action? theirs, int active = 1)
    {
        MemberId[] members = [new(1), new(2)];
        Till other = theirs is null ? new Till(active + 1) : new Till(active + 1).Migrating(2, theirs);
        var driver = new ActivationDriver(new Till(active + 1).Migrating(2, own).Activated(active), startNs: 0);
        var context = new StepContext(0, members[0], members[0], Configuration.Of(members));
        Dictionary<MemberId, Capabilities?> answers = new() { [members[1]] = other.Offer };
        return driver.Answered(context, answers, static _ => true, isNeeded: false, isOrdered: true).Command is not null;
    }
}
