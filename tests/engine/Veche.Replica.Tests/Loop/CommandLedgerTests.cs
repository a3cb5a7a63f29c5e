using Veche.Raft;

namespace Veche.Replica.Tests.Loop;

/// <summary>Command 1 has gone to the leader of term 1, and has the deadline 10.</summary>
public sealed class CommandLedgerTests
{
    private readonly CommandLedger _ledger = new(electionTimeoutNs: 5, failsFast: true);
    private readonly List<Submission> _retries = [];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_command_that_cannot_commit_is_retried_while_its_caller_waits(bool isRefused)
    {
        Caller caller = Dispatch(AckRule.Leader(AckStage.Received), AnswerTime.EarlyAndTracked);
        Assert.Empty(Observe(Failure(isRefused)));
        Assert.Equal([caller.Submission], _retries);
        Assert.Empty(_ledger.EnterTerm(2, 0));
    }

    /// <summary>The retry would overwrite what the caller has written since.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_command_that_was_answered_at_once_is_not_retried(bool isRefused)
    {
        Dispatch(null, AnswerTime.Early);
        Assert.Equal([isRefused ? CommandEnd.Refused : CommandEnd.LostTrack], Observe(Failure(isRefused)));
        Assert.Empty(_retries);
    }

    [Fact]
    public void A_command_that_was_answered_by_its_rule_is_not_retried()
    {
        Caller caller = Dispatch(AckRule.Leader(AckStage.Received), AnswerTime.EarlyAndTracked);
        Assert.Empty(Acknowledge(term: 1));
        Assert.Empty(Acknowledge(term: 1));
        Assert.Equal(1, caller.EarlyAnswers);
        Assert.Equal([CommandEnd.LostTrack], Observe(Failure(isRefused: false)));
        Assert.Empty(_retries);
    }

    [Fact]
    public void A_command_that_a_snapshot_may_hold_is_not_retried()
    {
        Dispatch(null);
        Assert.Equal([CommandEnd.LostTrack], Observe(new ReplicaOutput { Lost = { new(1, RetryFromTerm: null) } }));
        Assert.Empty(_retries);
    }

    [Fact]
    public void What_a_lost_copy_has_reached_does_not_count_for_the_next()
    {
        Dispatch(AckRule.All(AckStage.Received));
        Acknowledge(term: 1);
        Observe(Failure(isRefused: false));
        Acknowledge(term: 1);
        Assert.Null(_ledger.TakeApplied(1, "result", 6, 6));
        Assert.Equal([CommandEnd.Done], Acknowledge(term: 2));
    }

    [Fact]
    public void A_command_that_has_reached_its_rule_and_is_not_applied_times_out_after_the_replica_could_refuse_it()
    {
        Dispatch(AckRule.All(AckStage.Durable));
        Assert.Empty(Acknowledge(term: 1));
        Assert.Empty(_ledger.Sweep(9 + CommandLedger.RefusalGraceNs, null));
        Assert.Equal(CommandEnd.TimedOut, Assert.Single(_ledger.Sweep(10 + CommandLedger.RefusalGraceNs, null)).End);
        Assert.Null(_ledger.TakeApplied(1, "late", 1, 1));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_command_whose_caller_is_gone_is_awaited_once_it_has_left_and_is_not_retried(bool isRefused)
    {
        Dispatch(null);
        Assert.False(_ledger.Cancel(1));
        Assert.Null(_ledger.Withdraw([]));
        Assert.Equal([CommandEnd.Dropped], Observe(Failure(isRefused)));
        Assert.Empty(_retries);
    }

    [Fact]
    public void A_cancelled_command_that_a_snapshot_may_hold_does_not_count_as_dropped()
    {
        Dispatch(null);
        _ledger.Cancel(1);
        Assert.Equal([CommandEnd.LostTrack], Observe(new ReplicaOutput { Lost = { new(1, RetryFromTerm: null) } }));
    }

    [Theory]
    [InlineData("cancelled")]
    [InlineData("removed")]
    [InlineData("failed")]
    [InlineData("timed out")]
    public void A_command_that_waits_here_is_withdrawn_however_its_caller_went(string how)
    {
        Dispatch(null);
        Observe(Failure(isRefused: true));
        _ = how switch
        {
            "cancelled" => _ledger.Cancel(1),
            "removed" => _ledger.Remove(1),
            "failed" => _ledger.RemoveAll(),
            _ => (object?)_ledger.Sweep(10 + CommandLedger.RefusalGraceNs, null),
        };
        List<EndedCommand> ended = [];
        List<Submission> admitted = [];
        Assert.Equal([1], _ledger.Withdraw(ended)!.Sequences);
        _ledger.Admit(_retries, admitted);
        Assert.Equal(how == "cancelled" ? [CommandEnd.Dropped] : [], ended.Select(static command => command.End));
        Assert.Equal((0, 0, null), (admitted.Count, _ledger.Count, _ledger.Withdraw(ended)));
    }

    [Fact]
    public void A_command_that_leaves_in_the_turn_of_its_cancellation_does_not_count_as_dropped()
    {
        _ledger.Add(new Caller(new Submission(1, 10, default), AnswerTime.Applied));
        Assert.True(_ledger.Cancel(1));
        Observe(new ReplicaOutput { Dispatched = { (1, 1) } });
        _ledger.Withdraw([]);
        Assert.NotNull(_ledger.TakeApplied(1, "result", 1, 1));
    }

    [Fact]
    public void Of_many_commands_a_turn_drops_exactly_those_that_are_cancelled_and_have_not_left()
    {
        var random = new Random(1);
        (HashSet<long> here, HashSet<long> cancelled) = ([], []);
        for (long next = 1; next < 500;)
        {
            for (int count = random.Next(6); count > 0; count--)
            {
                _ledger.Add(new Caller(new Submission(next, 10, default), AnswerTime.Applied));
                here.Add(next++);
            }

            foreach (long sequence in here.Where(_ => random.Next(3) == 0).ToList())
            {
                Assert.True(_ledger.Cancel(sequence));
                cancelled.Add(sequence);
            }

            foreach (long sequence in here.Where(_ => random.Next(3) == 0).ToList())
            {
                Observe(new ReplicaOutput { Dispatched = { (sequence, 1) } });
                here.Remove(sequence);
            }

            List<EndedCommand> ended = [];
            _ledger.Withdraw(ended);
            Assert.Equal(
                here.Intersect(cancelled).Order().Select(static sequence => (sequence, CommandEnd.Dropped)),
                ended.Select(static one => (one.Command.Submission.Sequence, one.End)).Order());
            here.ExceptWith(cancelled);
        }
    }

    [Fact]
    public void A_command_that_was_answered_early_outlives_its_call()
    {
        _ledger.Add(new Caller(new Submission(1, 10, default), AnswerTime.EarlyAndTracked));
        Assert.False(_ledger.Cancel(1));
        Assert.Equal((null, 1), (_ledger.Withdraw([]), _ledger.Count));
    }

    private static ReplicaOutput Failure(bool isRefused) =>
        isRefused ? new() { Refused = { new(1, SubmissionRefusal.NotLeading) } } : new() { Lost = { new(1, RetryFromTerm: 2) } };

    private Caller Dispatch(AckRule? rule, AnswerTime answerTime = AnswerTime.Applied)
    {
        var caller = new Caller(new Submission(1, DeadlineNs: 10, default, rule) { OnlyInTerm = 1 }, answerTime);
        _ledger.Add(caller);
        Observe(new ReplicaOutput { Dispatched = { (1, 1) } });
        return caller;
    }

    private List<CommandEnd> Acknowledge(long term) => Observe(new ReplicaOutput { Acknowledged = { new(1, new LogPosition(5, term)) } });

    private List<CommandEnd> Observe(ReplicaOutput output)
    {
        List<EndedCommand> ended = [];
        _ledger.Observe(output, 0, _retries, ended);
        return ended.ConvertAll(static command => command.End);
    }

    private sealed class Caller : PendingCommand
    {
        public Caller(Submission submission, AnswerTime answerTime) => Reset(submission, answerTime);

        public int EarlyAnswers { get; private set; }

        public override void AnswerEarly() => EarlyAnswers++;
    }
}
