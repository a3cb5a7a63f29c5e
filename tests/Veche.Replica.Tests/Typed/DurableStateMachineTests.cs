using Veche.Raft;
using static Veche.Replica.Tests.Typed.Releases;

namespace Veche.Replica.Tests.Typed;

public sealed class DurableStateMachineTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_checkpoint_has_the_position_the_results_and_what_is_active(bool isActive)
    {
        var code = new DurableTill();
        code.Feed(isActive ? ActivationOf(code.Own) : DepositOf(0, request: 2), DepositOf(5));
        code.Flush();
        var resumed = new DurableTill(Assert.Single(code.Commits));
        Assert.Equal((new LogPosition(2, 7), 2L, 2L, isActive), (resumed.Applied, resumed.DurableIndex, code.DurableIndex, resumed.Active is not null));
        Assert.Equal("Duplicate 5", resumed.Feed(DepositOf(5)));
    }

    [Theory]
    [InlineData(true, false, 1)]
    [InlineData(true, true, 0)]
    [InlineData(false, false, 0)]
    public void A_commit_without_a_sync_is_not_durable_and_code_on_trial_makes_none_by_itself(bool isDue, bool isOnTrial, int commits)
    {
        var code = new DurableTill { WantsCommit = isDue, IsOnTrial = isOnTrial };
        code.Feed(DepositOf(5));
        Assert.Equal(commits, code.WhileLocked(() => code.Commits.Count));
        Assert.Equal(commits + 1, code.WhileCommitted(() => code.Commits.Count));
        Assert.Equal(0, code.DurableIndex);
    }

    [Theory]
    [InlineData("handler")]
    [InlineData("commit")]
    [InlineData("load")]
    [InlineData("close")]
    public void A_store_that_has_failed_is_neither_committed_nor_built_on(string failing)
    {
        var code = new DurableTill { IsFull = failing == "commit" };
        _ = failing switch
        {
            "handler" => Assert.Throws<StateMachineFailedException>(() => code.Feed(DepositOf(-1))),
            "commit" => Assert.Throws<InvalidOperationException>(code.Flush),
            "load" => Assert.Throws<EndOfStreamException>(() => code.Restore(Stream.Null, new LogPosition(1, 1))),
            _ => (Exception)Assert.Throws<IOException>(() => code.Close(static () => throw new IOException())),
        };
        code.IsFull = false;
        code.Flush();
        Assert.Throws<InvalidOperationException>(() => code.Feed(DepositOf(1)));
        Assert.Throws<InvalidOperationException>(() => code.Capture());
        Assert.Throws<InvalidOperationException>(() => code.WhileLocked(static () => 1));
        Assert.Empty(code.Commits);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_rollback_or_a_snapshot_mends_a_store_and_a_snapshot_is_committed_at_both_ends(bool rollsBack)
    {
        var code = new DurableTill { RollsBack = rollsBack };
        Assert.Throws<StateMachineFailedException>(() => code.Feed(DepositOf(-1)));
        Assert.Equal(!rollsBack, code.IsBroken);
        var other = new DurableTill();
        other.Feed(DepositOf(5));
        using var saved = new MemoryStream();
        code.RestoredFrom(other).SaveTo(saved);
        Assert.Equal((false, 1L, 1L, "05"), (code.IsBroken, code.DurableIndex, other.DurableIndex, Convert.ToHexString(saved.ToArray())));
    }

    [Fact]
    public void The_parts_of_a_journal_lead_to_the_same_checkpoint()
    {
        var journal = new ResultJournal();
        DurableTill code = new DurableTill { Journal = journal }.Activated();
        var resumed = new DurableTill(code.Checkpoint());
        for (int part = 1; part <= 2; part++)
        {
            code.FeedSkipped(DepositOf(1, request: 10 + part));
            code.Feed(DepositOf(10, part), DepositOf(10, part), code.Encode(new Deposit(1), $"key {part}"));
            Assert.Equal(4, journal.Count);
            resumed.ResumePart(journal.TakePart(code.Applied));
            Assert.Equal(code.Checkpoint(), resumed.Checkpoint());
        }

        Assert.Equal(16, journal.TakePart(code.Applied).Length);
        Assert.Throws<InvalidDataException>(() => resumed.ResumePart(new byte[17]));
    }

    [Fact]
    public void An_empty_result_in_a_journal_is_not_taken_for_a_failure()
    {
        var journal = new ResultJournal();
        Assert.True(CommandEnvelope.TryRead(DepositOf(1).Span, out CommandEnvelope command));
        journal.Add(command, new CommandOutcome(CommandStatus.Applied, default));
        var code = new DurableTill();
        code.ResumePart(journal.TakePart(new LogPosition(1, 7)));
        Assert.Equal("Duplicate", code.Feed(DepositOf(1)));
    }
}
