using Veche.Raft;
using Veche.Replica.Failures;

namespace Veche.Replica.Tests;

/// <summary>Member 1 of three has thrown at entry 5.</summary>
public sealed class FailureDriverTests
{
    private static readonly MemberId[] Members = [new(1), new(2), new(3)];

    private readonly SkipLog _skips = new();

    [Theory]
    [InlineData("Threw", "Threw", "", true, true)]
    [InlineData("Threw", "Absent", "", true, true)]
    [InlineData("Threw", "Behind", "", false, true)]
    [InlineData("Threw", "Behind", "late", true, true)]
    [InlineData("Threw", "Applied", "late", false, false)]
    [InlineData("Threw", "DoesNotIsolate", "late", false, false)]
    [InlineData("Absent", "Absent", "late", false, false)]
    [InlineData("Threw", "Threw", "other type", false, true)]
    [InlineData("Threw", "Threw", "local", false, true)]
    [InlineData("Threw", "Threw", "mutable", false, true)]
    [InlineData("Threw", "Absent", "other origin", false, true)]
    [InlineData("Threw", "Absent", "other origin, same build, leads, late", true, true)]
    [InlineData("Threw", "Behind", "other origin, same build, leads, late", true, true)]
    [InlineData("Threw", "Absent", "other origin, same build, leads", false, true)]
    [InlineData("Threw", "Absent", "other origin, same build, late", false, true)]
    [InlineData("Threw", "Absent", "other origin, leads, late", false, true)]
    [InlineData("Threw", "Threw", "other origin, same build, leads, late", false, true)]
    [InlineData("Threw", "Applied", "other origin, same build, leads, late", false, false)]
    [InlineData("Threw", "Threw", "replayed", true, true)]
    [InlineData("Threw", "Absent", "replayed, late", false, true)]
    [InlineData("Threw", "Behind", "replayed, late", false, true)]
    [InlineData("Threw", "Threw", "replayed, unverified", false, true)]
    public void Who_may_skip(string second, string third, string circumstances, bool member, bool anOperator)
    {
        FailureDriver driver = Stuck(circumstances);
        Assert.Equal(member, MaySkip(driver, second, third, circumstances, isOrdered: false));
        Assert.Equal(anOperator, MaySkip(driver, second, third, circumstances, isOrdered: true));
    }

    [Fact]
    public void A_member_that_was_waited_for_in_vain_counts_as_down_until_it_keeps_up()
    {
        FailureDriver driver = Stuck("");
        Assert.True(MaySkip(driver, "Threw", "Behind", "late", isOrdered: false));
        driver.Heard(Members[2], new FailureReport(EntryFate.Skipping));
        Assert.True(MaySkip(driver, "Threw", "Behind", "", isOrdered: false));
        Assert.Equal((false, true), (driver.Awaits(Members[2], driver.Stuck!, 0), driver.Awaits(Members[2], driver.Stuck!, FailureDriver.PatienceNs)));
        driver.Heard(Members[2], new FailureReport(EntryFate.Threw));
        Assert.False(MaySkip(driver, "Threw", "Behind", "", isOrdered: false));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("local", true)]
    [InlineData("mutable", true)]
    [InlineData("local, mutable", false)]
    public void A_state_is_taken_only_when_a_trusted_one_has_the_entry_and_then_after_a_pause(string circumstances, bool takes)
    {
        FailureDriver driver = Stuck(circumstances);
        bool TakesAt(long nowNs) => driver.TakesState(driver.Stuck!, [new(EntryFate.Applied)], nowNs);
        Assert.False(driver.TakesState(driver.Stuck!, [FailureReport.AppliedInDoubt, new(EntryFate.Threw)], 0));
        Assert.Equal((takes, false, takes), (TakesAt(0), TakesAt(1), TakesAt(FailureDriver.PatienceNs)));
    }

    [Fact]
    public void A_member_that_has_applied_it_still_counts_when_it_is_gone()
    {
        FailureDriver driver = Stuck("");
        Assert.False(MaySkip(driver, "Threw", "Applied", "", isOrdered: false));
        Assert.False(MaySkip(driver, "Threw", "Absent", "", isOrdered: false));
    }

    [Fact]
    public void A_command_waits_for_its_skip_to_be_committed_or_cut_off()
    {
        var driver = new FailureDriver(_skips, appliedIndex: 4, lastIndexAtStart: 0, isReplayVerified: true);
        _skips.Write(new LogWrite { WriteId = 1, Entries = [Command(6, SkipLog.EntryFor(5))] });
        _skips.Commit(5);
        Assert.True(driver.MustWaitAt(5));

        _skips.Write(new LogWrite { WriteId = 2, KeepThrough = 5 });
        _skips.Commit(6);
        Assert.False(driver.MustWaitAt(5) || _skips.IsCommitted(5));

        _skips.Write(new LogWrite { WriteId = 3, Reset = new SnapshotPoint(new LogPosition(9, 1), Configuration.Of(Members)) });
        Assert.Equal((true, false), (driver.MustWaitAt(9), driver.MustWaitAt(10)));
    }

    [Fact]
    public void A_state_that_has_applied_a_skipped_command_is_wrong()
    {
        var driver = new FailureDriver(_skips, appliedIndex: 4, lastIndexAtStart: 0, isReplayVerified: true);
        Assert.Null(driver.Applied([Command(5, new byte[20]), Command(6, SkipLog.EntryFor(4))]));
        Assert.NotNull(driver.Applied([Command(7, SkipLog.EntryFor(5))]));
    }

    private static Entry Command(long index, ReadOnlyMemory<byte> data) => new(index, 1, EntryKind.Command, data);

    private static bool MaySkip(FailureDriver driver, string second, string third, string circumstances, bool isOrdered)
    {
        Dictionary<MemberId, FailureReport> reports = new()
        {
            [Members[1]] = new(Enum.Parse<EntryFate>(second), driver.Stuck!.Thrown),
            [Members[2]] = new(Enum.Parse<EntryFate>(third), circumstances == "other type" ? "other" : driver.Stuck.Thrown),
        };
        long nowNs = circumstances.EndsWith("late", StringComparison.Ordinal) ? FailureDriver.PatienceNs : 0;
        MemberId leader = Members[circumstances.Contains("leads", StringComparison.Ordinal) ? 0 : 1];
        return driver.Obstacle(driver.Stuck, reports, new StepContext(nowNs, Members[0], leader, Configuration.Of(Members)), isOrdered) is null;
    }

    private FailureDriver Stuck(string circumstances)
    {
        bool Is(string circumstance) => circumstances.Contains(circumstance, StringComparison.Ordinal);
        var driver = new FailureDriver(_skips, appliedIndex: 4, lastIndexAtStart: Is("replayed") ? 5 : 4, !Is("unverified"));
        Entry entry = Command(5, CommandHeader.Wrap(Members[Is("other origin") ? 2 : 0], 1, []));
        var batch = new ApplyBatch();
        ApplyBatches.Add(batch, entry, MemberId.None, static _ => false);
        Exception thrown = Is("local") ? new IOException() : new OverflowException();
        driver.Threw([entry], batch, new StateMachineFailedException(GetType(), entry.Position, thrown) { IsRolledBack = !Is("mutable") }, nowNs: 0);
        driver.Stuck!.OriginHasThisBuild = Is("same build");
        return driver;
    }
}
