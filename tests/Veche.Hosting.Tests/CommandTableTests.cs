using Veche.Log;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting.Tests;

/// <summary>A caller gets the result of its own command. "Refused" invites a retry, so it is said only of a command that cannot take effect.</summary>
public sealed class CommandTableTests
{
    [Fact]
    public async Task A_command_that_is_under_way_at_its_deadline_has_an_unknown_outcome()
    {
        var table = new CommandTable(100, new ReplicaMetrics(), MemberClock.System);
        ValueTask<object?> due = Add(table, deadlineNs: 10);
        ValueTask<object?> later = Add(table, deadlineNs: 30);
        table.Sweep(20, 20);
        OutcomeUnknownException unknown = await Assert.ThrowsAsync<OutcomeUnknownException>(async () => await due);
        Assert.Equal(101, unknown.Command?.Sequence);
        Assert.Null(table.TakeApplied(101, "late", 1, 1));
        table.TakeApplied(102, "result", 2, 2)!.Complete("result");
        Assert.Equal("result", await later);
    }

    /// <summary>The loop sends waiting commands to a new leader before the sweep can see that there is one.</summary>
    [Fact]
    public async Task A_command_that_went_to_the_new_leader_is_not_lost_with_the_old_one()
    {
        var table = new CommandTable(100, new ReplicaMetrics(), MemberClock.System);
        ValueTask<object?> toOld = Add(table, long.MaxValue);
        ValueTask<object?> toNew = Add(table, long.MaxValue);
        table.NoteDispatched([(101, 1)]);
        long leaderlessSinceNs = MonotonicClock.Read();
        SpinWait.SpinUntil(() => MonotonicClock.Read() > leaderlessSinceNs);
        table.NoteDispatched([(102, 1)]);
        table.FailDispatchedUntil(leaderlessSinceNs);
        await Assert.ThrowsAsync<OutcomeUnknownException>(async () => await toOld);
        Assert.False(toNew.IsCompleted);
    }

    [Fact]
    public async Task A_command_that_is_in_the_log_when_its_member_stops_has_an_unknown_outcome()
    {
        await using var cluster = new HostCluster(3);
        cluster.Start(1);
        cluster.Start(2);
        await cluster.ElectAsync();
        await cluster.StopAsync(2);
        long before = cluster[1].Status.LastIndex;
        Task answer = cluster[1].ProposeAsync(Adder.Add(1)).AsTask();
        await UntilAsync(() => cluster[1].Status.LastIndex > before);
        await cluster.StopAsync(1);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => answer);
    }

    [Fact]
    public async Task A_caller_who_asks_for_more_than_a_commit_waits_for_both()
    {
        var table = new CommandTable(100, new ReplicaMetrics(), MemberClock.System);
        var terms = new ProposalTerms { Rule = AckRule.All(AckStage.Durable) };
        ValueTask<object?> applied = Add(table, deadlineNs: 10, new RuleProgress(terms));
        ValueTask<object?> acknowledged = Add(table, deadlineNs: 10, new RuleProgress(terms));
        Assert.Null(table.TakeApplied(101, "result", 1, 1));
        table.CompleteAcknowledged([new AcknowledgedSubmission(102, new LogPosition(2, 1))]);
        table.Sweep(20, 20);
        Assert.Equal("result", (await Assert.ThrowsAsync<RuleNotReachedException>(async () => await applied)).Outcome.Result);
        await Assert.ThrowsAsync<OutcomeUnknownException>(async () => await acknowledged);
    }

    /// <summary>A new process replays the commands of the one before, and must not take one for the command that a caller waits for now.</summary>
    [Fact]
    public async Task A_restarted_member_gives_its_commands_new_numbers()
    {
        var disk = new MemoryDisk();
        await using var cluster = new HostCluster(1) { Configure = options => options with { MemoryDisk = disk } };
        cluster.Start(1);
        await cluster.ElectAsync();
        await cluster[1].ProposeAsync(Adder.Add(1));
        long used = cluster[1].LastSequence;
        await cluster.StopAsync(1);
        Assert.InRange(cluster.Start(1).LastSequence, used, long.MaxValue);
        await cluster.ElectAsync();
        Assert.Equal(11L, await cluster[1].ProposeAsync(Adder.Add(10)));
    }

    [Fact]
    public async Task A_lost_command_is_submitted_again_only_if_it_cannot_commit_and_its_caller_has_no_answer()
    {
        var table = new CommandTable(100, new ReplicaMetrics(), MemberClock.System);
        ValueTask<object?> hidden = Add(table, long.MaxValue);
        ValueTask<object?> unattended = Add(table, long.MaxValue, new RuleProgress(new ProposalTerms { AwaitsResult = false }));
        ValueTask<object?> fenced = Add(table, long.MaxValue, new RuleProgress(new ProposalTerms { OnlyInTerm = 1 }));
        table.NoteDispatched([(101, 1), (102, 1), (103, 1)]);
        Assert.Null(table.TakeLost(new LostSubmission(101, null)));
        Assert.Null(table.TakeLost(new LostSubmission(102, 2)));
        Assert.Equal(1, table.TakeLost(new LostSubmission(103, 2))?.OnlyInTerm);
        await Assert.ThrowsAsync<OutcomeUnknownException>(async () => await hidden);
        await Assert.ThrowsAsync<OutcomeUnknownException>(async () => await unattended);
        table.FailDispatchedBefore(2);
        Assert.False(fenced.IsCompleted);
    }

    [Fact]
    public void What_a_lost_copy_has_reached_does_not_count_for_the_next()
    {
        var table = new CommandTable(100, new ReplicaMetrics(), MemberClock.System);
        ValueTask<object?> answer = Add(table, long.MaxValue, new RuleProgress(new ProposalTerms { Rule = AckRule.All(AckStage.Received) }));
        table.CompleteAcknowledged([new AcknowledgedSubmission(101, new LogPosition(5, 1))]);
        table.TakeLost(new LostSubmission(101, 2));
        table.CompleteAcknowledged([new AcknowledgedSubmission(101, new LogPosition(5, 1))]);
        Assert.Null(table.TakeApplied(101, "result", 6, 6));
        table.CompleteAcknowledged([new AcknowledgedSubmission(101, new LogPosition(6, 2))]);
        Assert.True(answer.IsCompletedSuccessfully);
    }

    private static ValueTask<object?> Add(CommandTable table, long deadlineNs, RuleProgress? progress = null)
    {
        long sequence = table.NextSequence();
        var waiter = CommandWaiter.Rent(CommandHeader.Wrap(new MemberId(1), sequence, [1]), deadlineNs, 0, progress, isBrief: false, new ReplicaMetrics());
        table.Add(sequence, waiter);
        return waiter.Task;
    }
}
