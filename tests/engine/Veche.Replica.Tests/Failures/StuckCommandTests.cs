using Veche.Raft;
using Veche.Replica.Failures;

namespace Veche.Replica.Tests.Failures;

/// <summary>Member 1 has applied entry 4. It has proposed the later ones, and its handler may throw at entry 6.</summary>
public sealed class StuckCommandTests
{
    private const long ThrownAtNs = 7;

    private static readonly MemberId[] Ids = [new(1), new(2), new(3), new(4)];
    private static readonly StepContext Leading = new(ThrownAtNs, Ids[0], Ids[0], Configuration.Of(Ids[..3]));

    private readonly FailureDriver _driver = new(new SkipLog(), appliedIndex: 4, lastIndexAtStart: 4, isReplayVerified: false);

    [Fact]
    public void A_batch_ends_before_the_command_until_its_skip_is_committed()
    {
        StuckCommand stuck = Throw();
        Assert.Equal(1, Prepared().Count);
        _driver.Applied([Command(5)]);
        Assert.Same(stuck, _driver.Stuck);
        Step(committed: 7, Skip(8, 6), Skip(9, 7));
        Assert.Equal((1, false), (Prepared().Count, stuck.IsSkipped));

        Step(committed: 9);
        ApplyBatch batch = Prepared();
        Assert.Equal([EntryKind.Command, EntryKind.NoOp, EntryKind.NoOp], batch.Entries.Select(static entry => entry.Kind));
        Assert.Same(stuck.Failure.InnerException, Assert.IsType<SkippedCommand>(batch.ResultOf(1)).Cause);
        Assert.Null(Assert.IsType<SkippedCommand>(batch.ResultOf(2)).Cause);
        Assert.True(stuck.IsSkipped);
        _driver.Applied([Command(6)]);
        Assert.Null(_driver.Stuck);
        Assert.Null(_driver.Applied([Command(7), Skip(8, 6), Skip(9, 7)]));
    }

    [Fact]
    public void A_committed_skip_counts_only_once_it_is_durable_here()
    {
        RaftCore core = CommittedThrough(7);
        var raft = new RaftOutput();
        core.Step(new AppendRequest(Ids[1], Ids[0], 1, new LogPosition(7, 1), 8, 8) { Entries = [Skip(8, 6)] }, 0, raft);
        _driver.Stepped(new ReplicaOutput { Writes = { raft.Write! } }, core);
        Assert.True(_driver.MustWaitAt(6));
    }

    [Fact]
    public void A_half_changed_state_applies_nothing_until_it_is_replaced()
    {
        StuckCommand stuck = Throw(isRolledBack: false);
        Assert.StartsWith("The state cannot be rolled back", Obstacle(stuck), StringComparison.Ordinal);
        Assert.True(_driver.IsOverdue(stuck, ThrownAtNs));
        Step(committed: 8, Skip(8, 6));
        Assert.Empty(Prepared().Entries);
        Assert.StartsWith("It is skipped. Restart", Obstacle(stuck), StringComparison.Ordinal);
        _driver.Installed(9);
        Assert.Equal((false, EntryFate.Applied), (_driver.MustWaitAt(10), _driver.Report(9, 0).Fate));
        Assert.Null(_driver.Applied([Skip(10, 9)]));
    }

    [Fact]
    public void A_skip_that_the_replaced_state_has_obeyed_says_nothing_about_the_new_one()
    {
        Step(committed: 8, Skip(8, 6));
        Prepared();
        _driver.Installed(5);
        Assert.NotNull(_driver.Applied([Command(6), Command(7), Skip(8, 6)]));
    }

    [Fact]
    public void Compaction_forgets_skips_and_a_repeated_one_is_no_alarm()
    {
        Step(committed: 9, Skip(8, 6), Skip(9, 7));
        Prepared();
        _driver.Stepped(new ReplicaOutput { Compact = new SnapshotPoint(new LogPosition(8, 1), Leading.Members) }, CommittedThrough(9));
        Assert.Equal((false, true), (_driver.Skips.Has(6), _driver.Skips.Has(7)));
        Assert.Null(_driver.Applied([Skip(10, 6), Skip(11, 8)]));
        Assert.NotNull(_driver.Applied([Skip(12, 9)]));
    }

    [Fact]
    public void A_member_tells_what_became_of_each_entry()
    {
        FailureReport Told(long index, long afterNs = 0) => FailureReport.Read(_driver.Report(index, ThrownAtNs + afterNs).ToBytes());
        Assert.Equal(EntryFate.Behind, Told(5, FailureDriver.PatienceNs).Fate);
        Throw();
        _driver.Applied([Command(5)]);
        Assert.Equal(EntryFate.Applied, Told(5).Fate);
        Assert.Equal(new FailureReport(EntryFate.Threw, "System.OverflowException"), Told(6));
        Assert.Equal((EntryFate.Behind, EntryFate.Absent), (Told(7, FailureDriver.PatienceNs - 1).Fate, Told(7, FailureDriver.PatienceNs).Fate));
        Step(committed: 7, Skip(8, 6));
        Assert.Equal(EntryFate.Skipping, Told(6).Fate);
        Assert.Equal(EntryFate.DoesNotIsolate, FailureReport.Read([]).Fate);
    }

    [Fact]
    public void Only_a_leader_that_has_thrown_at_the_entry_appends_its_skip()
    {
        Throw();
        Assert.True(_driver.MayAppend(6, Leading));
        Assert.False(_driver.MayAppend(6, Leading with { Leader = Ids[1] }));
        Assert.False(_driver.MayAppend(4, Leading));
    }

    [Fact]
    public void The_operator_is_told_when_no_skip_will_come_or_it_is_late()
    {
        StuckCommand stuck = Throw();
        Assert.False(_driver.IsOverdue(stuck, ThrownAtNs + (2 * FailureDriver.PatienceNs)));
        Assert.True(_driver.IsOverdue(stuck, ThrownAtNs + (2 * FailureDriver.PatienceNs) + 1));
        stuck.AppliedAt = Ids[1];
        Assert.True(_driver.IsOverdue(stuck, ThrownAtNs));
        Assert.True(_driver.IsOverdue(Throw(new IOException()), ThrownAtNs));
        Assert.False(_driver.IsOverdue(stuck, ThrownAtNs));
    }

    [Fact]
    public void A_skip_is_asked_for_once_and_only_when_more_than_half_have_thrown()
    {
        StuckCommand earlier = Throw();
        StuckCommand stuck = Throw();
        Assert.Null(Obstacle(stuck));
        Assert.StartsWith("No majority", Obstacle(stuck, voters: 4), StringComparison.Ordinal);
        Assert.Equal("A skip is being committed", Obstacle(earlier));
        Step(committed: 8, Skip(8, 6));
        Assert.Equal("A skip is being committed", Obstacle(stuck));
    }

    [Fact]
    public void A_failure_of_the_machine_is_recognized_inside_other_exceptions()
    {
        Exception[] local =
        [
            new OutOfMemoryException(), new InsufficientExecutionStackException(), new IOException(), new UnauthorizedAccessException(),
            new TimeoutException(), new OperationCanceledException(), new System.ComponentModel.Win32Exception(5),
            new TypeLoadException(), new TypeInitializationException("type", null), new MissingMemberException(), new BadImageFormatException(),
        ];
        static bool IsLocal(Exception cause) => LocalFailures.Include(new AggregateException(new FormatException(), new FormatException("outer", cause)));
        Assert.All(local, static cause => Assert.True(IsLocal(cause)));
        Assert.False(IsLocal(new EndOfStreamException()));
        Assert.False(IsLocal(new ObjectDisposedException("context")));
    }

    internal static Entry Skip(long index, long target) => new(index, 1, EntryKind.Command, SkipLog.EntryFor(target));

    private static Entry Command(long index) => new(index, 1, EntryKind.Command, CommandHeader.Wrap(Ids[0], index, [1]));

    private static ApplyBatch FiveToSeven()
    {
        var batch = new ApplyBatch();
        Array.ForEach([Command(5), Command(6), Command(7)], entry => ApplyBatches.Add(batch, entry, MemberId.None, static _ => false));
        return batch;
    }

    private static RaftCore CommittedThrough(long index) => new(
        new RaftOptions { Id = Ids[0], Seed = 1 },
        new RaftStart { Base = new SnapshotPoint(new LogPosition(index, 1), Leading.Members), HardState = new(1, MemberId.None), CommittedIndex = index },
        0);

    private ApplyBatch Prepared()
    {
        ApplyBatch batch = FiveToSeven();
        _driver.Prepare(batch);
        return batch;
    }

    private StuckCommand Throw(Exception? thrown = null, bool isRolledBack = true)
    {
        var failure = new StateMachineFailedException(GetType(), Command(6).Position, thrown ?? new OverflowException()) { IsRolledBack = isRolledBack };
        _driver.Threw([Command(5), Command(6), Command(7)], FiveToSeven(), failure, ThrownAtNs);
        return _driver.Stuck!;
    }

    private void Step(long committed, params Entry[] written)
    {
        var output = new ReplicaOutput();
        output.Writes.AddRange(written.Select(static entry => new LogWrite { WriteId = entry.Index, Entries = [entry] }));
        _driver.Stepped(output, CommittedThrough(committed));
    }

    /// <summary>Member 2 has thrown too, and member 3 is down.</summary>
    private string? Obstacle(StuckCommand stuck, int voters = 3) => _driver.Obstacle(
        stuck,
        new Dictionary<MemberId, FailureReport> { [Ids[1]] = new(EntryFate.Threw, stuck.Thrown), [Ids[2]] = new(EntryFate.Absent) },
        Leading with { Members = Configuration.Of(Ids[..voters]) },
        isOrdered: false);
}
