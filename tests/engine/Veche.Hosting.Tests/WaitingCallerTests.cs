using Veche.Raft;
using Veche.Replica;
using static Veche.Hosting.Tests.HostParts;

namespace Veche.Hosting.Tests;

/// <summary>When and how the callers of commands, reads and administrative changes are answered.</summary>
public sealed class WaitingCallerTests : IAsyncDisposable
{
    private const long MsNs = 1_000_000;

    private readonly HostParts _parts = new();
    private readonly Random _random = new(1);

    private long NowNs => _parts.Clock.NowNs;

    public ValueTask DisposeAsync() => _parts.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_command_waits_until_its_first_outcome_and_is_counted_meanwhile(bool failsFast)
    {
        var table = new CommandTable(new CommandLedger(electionTimeoutNs: MsNs, failsFast), _parts.Loop, 100, _parts.Metrics, _parts.Clock);
        List<Caller> waiting = [];
        List<(long Term, long DueNs)> newTerms = [];
        long failed = 0, appliedTerm = 0;
        bool IsOfEarlierTerm(Caller caller) => newTerms.Exists(next => next.DueNs <= NowNs && caller.Term < next.Term);
        void End(Predicate<Caller> isChosen, string outcome)
        {
            waiting.FindAll(isChosen).ForEach(caller => Assert.Equal(outcome, OutcomeOf(caller)));
            failed += waiting.RemoveAll(isChosen) * (outcome == "applied" ? 0 : 1);
        }

        for (int step = 0; step < 1500; step++)
        {
            _parts.Time.Advance(TimeSpan.FromMilliseconds(_random.Next(2)));
            waiting.Add(Propose(table));
            List<Caller> some = waiting.FindAll(_ => _random.Next(3) == 0);
            long term = appliedTerm + _random.Next(3), earlierNs = NowNs - (_random.Next(3) * MsNs);
            switch (_random.Next(14))
            {
                case 0:
                    some.ForEach(caller => table.TakeApplied(caller.Sent.Sequence, "applied", 1, 1)!.Complete("applied"));
                    End(some.Contains, "applied");
                    break;
                case 1:
                    some.ForEach(caller => table.CancelWith(caller.Waiter, awaitsOutcome: false, new CancellationToken(canceled: true)));
                    End(some.Contains, "cancelled");
                    break;
                case 3 or 4:
                    table.NoteAppliedTerm(++appliedTerm);
                    newTerms.Add((appliedTerm, NowNs + (failsFast ? 0 : 2 * MsNs)));
                    End(IsOfEarlierTerm, "unknown");
                    newTerms.RemoveAll(next => next.DueNs <= NowNs);
                    break;
                case 2 or 5 or 6:
                    table.Sweep(leaderlessSinceNs: earlierNs);
                    bool isLeaderLost = failsFast && NowNs - earlierNs >= MsNs;
                    long cutOffNs = NowNs - CommandLedger.RefusalGraceNs;
                    End(caller => caller.Sent.DeadlineNs <= cutOffNs || IsOfEarlierTerm(caller) || (isLeaderLost && caller.DispatchedNs <= earlierNs), "unknown");
                    newTerms.RemoveAll(next => next.DueNs <= NowNs);
                    break;
                case 7:
                    _parts.Submitted.Clear();
                    table.Observe(RefusalsOf(some, SubmissionRefusal.NotLeading), knowsLeader: true);
                    Assert.Equal(some.Select(static caller => caller.Sent), _parts.Submitted);
                    some.ForEach(static caller => caller.Term = caller.DispatchedNs = null);
                    break;
                case 8 when term == appliedTerm:
                    table.FailAll(new IOException());
                    End(static _ => true, "unknown");
                    break;
                default:
                    some.ForEach(caller => table.Observe(new ReplicaOutput { Dispatched = { (caller.Sent.Sequence, term) } }, knowsLeader: true));
                    some.ForEach(caller => (caller.Term, caller.DispatchedNs) = (term, NowNs));
                    break;
            }

            Assert.True(waiting.TrueForAll(caller => !caller.Answer.IsCompleted && table.Contains(caller.Sent.Sequence)));
            Assert.Equal((waiting.Count > 0, failed, 101L + step), (table.AnyWaiting, _parts.Metrics.FailedProposals, table.LastSequence));
            Assert.Equal(waiting.Select(static caller => caller.Sent.Data.Length).Where(static bytes => bytes > 1024).Sum(), _parts.Metrics.ProposedBytes);
        }
    }

    [Theory]
    [InlineData(SubmissionRefusal.TooBusy, true, "TooBusy")]
    [InlineData(SubmissionRefusal.LeadershipEnded, true, "NotLeader")]
    [InlineData(SubmissionRefusal.NoLeader, true, "TimedOut")]
    [InlineData(SubmissionRefusal.NoLeader, false, "NoLeader")]
    internal void A_refused_command_says_why_and_one_without_a_caller_is_counted(SubmissionRefusal refusal, bool knowsLeader, string expected)
    {
        List<Caller> callers = [Propose(_parts.Commands), Propose(_parts.Commands, new ProposalTerms { AwaitsResult = false })];
        _parts.Commands.Observe(RefusalsOf(callers, refusal), knowsLeader);
        Assert.Equal([expected, expected], callers.ConvertAll(OutcomeOf));
        Assert.Equal((1, false), (_parts.Metrics.UnattendedRefused, _parts.Commands.AnyWaiting));
    }

    [Theory]
    [InlineData(6, false)]
    [InlineData(7, true)]
    public async Task An_applied_command_that_waits_for_its_rule_is_never_lost_and_does_not_count_as_failed(long copiedIndex, bool isCopied)
    {
        CommandTable table = _parts.Commands;
        Caller caller = Propose(table, new ProposalTerms { Rule = AckRule.All(AckStage.Durable) }, deadlineNs: NowNs + MsNs);
        table.Observe(new ReplicaOutput { Dispatched = { (101, 1) } }, knowsLeader: true);
        table.TakeApplied(101, "result", 7, copiedIndex);
        table.NoteAppliedTerm(2);
        table.Sweep(null);
        Assert.False(caller.Answer.IsCompleted);
        _parts.Time.Advance(TimeSpan.FromMilliseconds(1));
        table.Sweep(null);
        Assert.True(caller.Answer.IsCompleted);
        RuleNotReachedException late = await Assert.ThrowsAsync<RuleNotReachedException>(caller.Answer.AsTask);
        Assert.Equal((new ProposalOutcome(true, false, "result") { Index = 7, IsCopied = isCopied }, 0), (late.Outcome, _parts.Metrics.FailedProposals));
    }

    [Fact]
    public void A_cancelled_caller_that_awaits_the_outcome_is_answered_by_the_next_turn_unless_its_command_has_left()
    {
        CommandTable table = _parts.Commands;
        Caller[] callers = [Propose(table), Propose(table), Propose(table)];
        table.Observe(new ReplicaOutput { Dispatched = { (102, 1) } }, knowsLeader: true);
        Array.ForEach(callers[..2], caller => table.CancelWith(caller.Waiter, awaitsOutcome: true, new CancellationToken(canceled: true)));
        Assert.DoesNotContain(callers, static caller => caller.Answer.IsCompleted);
        List<Submission> admitted = [];
        Assert.Equal([101], table.BeginTurn([callers[0].Sent, callers[2].Sent], admitted)!.Sequences);
        Assert.Equal([callers[2].Sent], admitted);
        Assert.Equal(("cancelled", false), (OutcomeOf(callers[0]), callers[1].Answer.IsCompleted));
    }

    [Fact]
    public async Task An_administrative_change_whose_caller_is_gone_is_withdrawn()
    {
        using var cancel = new CancellationTokenSource();
        var table = new AdministrationTable(_parts.Loop, _parts.Life, _parts.Clock, timeoutMs: 100);
        Task change = table.ChangeConfigurationAsync(ConfigurationChange.OfPriority(Two, 2), new([], []), cancel.Token);
        long token = (await _parts.NextAsync<ReplicaInput.Reconfigure>()).Token;
        await cancel.CancelAsync();
        Assert.Equal(("cancelled", token), (await OutcomeOfAsync(change), (await _parts.NextAsync<ReplicaInput.WithdrawChange>()).Token));
    }

    [Fact]
    public void Callers_who_want_no_result_are_answered_when_their_rule_is_reached()
    {
        var terms = new ProposalTerms { Rule = AckRule.All(AckStage.Received), AwaitsResult = false };
        Caller[] callers = [Propose(_parts.Commands, terms), Propose(_parts.Commands, terms), Propose(_parts.Commands, terms)];
        var output = new ReplicaOutput { Acknowledged = { new(999, new LogPosition(1, 1)), new(101, new LogPosition(2, 1)), new(103, new LogPosition(3, 1)) } };
        _parts.Commands.Observe(output, knowsLeader: true);
        Assert.Equal([true, false, true], callers.Select(static caller => caller.Answer.IsCompletedSuccessfully));
    }

    [Fact]
    public void A_read_of_any_kind_ends_at_its_deadline_its_cancellation_or_a_stop_whether_or_not_its_question_has_left()
    {
        ReadBarrier[] kinds = [default, new(AllowLease: true), new(MaxEntriesBehind: 3), new(MaxEntriesBehind: long.MaxValue)];
        for (int run = 0; run < 40; run++)
        {
            Replica.Replica replica = _parts.Storage.CreateReplica(_parts.Storage.ReplicaOptions, NowNs);
            var reads = new ReadRounds(_parts.Clock);
            Assert.False(reads.AnyWaiting);
            List<ReadWaiter> waiting = [.. Enumerable.Range(0, 12).Select(_ => ReadWaiter.Rent(_random.Next(4)))];
            foreach (ReadWaiter waiter in waiting)
            {
                reads.Add(waiter, kinds[_random.Next(kinds.Length)]);
                if (_random.Next(3) == 0)
                {
                    reads.Begin(replica, new ReplicaOutput());
                }

                Assert.True(reads.AnyWaiting);
            }

            void End(List<ReadWaiter> ended, string outcome)
            {
                Assert.Equal(ended, waiting.FindAll(static waiter => waiter.Task.IsCompleted));
                ended.ForEach(waiter => Assert.Equal(outcome, NameOf(Record.Exception(() => waiter.Task.AsTask().GetAwaiter().GetResult()))));
                waiting.RemoveAll(ended.Contains);
            }

            ReadWaiter cancelled = waiting[_random.Next(waiting.Count)];
            reads.CancelWith(cancelled, new CancellationToken(canceled: true)).Dispose();
            End([cancelled], "cancelled");
            reads.Sweep(1, knowsLeader: run % 2 == 0);
            End(waiting.FindAll(static waiter => waiter.DeadlineNs <= 1), run % 2 == 0 ? "TimedOut" : "NoLeader");
            reads.FailAll(run % 3 == 0 ? new IOException() : new RefusedException(RefusalReason.StateDiffers, "differs"));
            reads.FailAll(new IOException("finds no read"));
            End([.. waiting], run % 3 == 0 ? "Stopping" : "StateDiffers");
        }
    }

    /// <summary>Waiters are pooled, so a late cancellation would reach another caller.</summary>
    [Fact]
    public async Task A_caller_that_has_its_answer_no_longer_listens_to_its_token()
    {
        using var cancel = new CancellationTokenSource();
        int heard = 0;
        var read = ReadWaiter.Rent(0);
        var command = CommandWaiter.Rent(default, 0, terms: null, isBrief: false, _parts.Metrics);
        (read.Cancellation, command.Cancellation) = (cancel.Token.Register(() => heard++), cancel.Token.Register(() => heard++));
        read.Complete(7);
        command.Complete("result");
        Assert.Equal((7, "result"), (await read.Task, await command.Task));
        await cancel.CancelAsync();
        Assert.Equal(0, heard);
    }

    [Fact]
    public async Task Each_administrative_change_gets_its_own_outcome()
    {
        var cause = new MembershipRefusal(MembershipRule.NotFound);
        (AdministrationOutcome Outcome, string Expected)[] cases =
        [
            (new(0, Refusal.None, false), "done"),
            (new(0, Refusal.None, OutcomeUnknown: true), "unknown"),
            (new(0, Refusal.LeaderChanged, OutcomeUnknown: true), "unknown"),
            (new(0, Refusal.LeaderChanged, false), "NotLeader"),
            (new(0, Refusal.NotLeader, false), "NotLeader"),
            (new(0, Refusal.BadTransferee, false), "BadTransferee"),
            (new(0, Refusal.ConfigurationBusy, false), "ConfigurationBusy"),
            (new(0, Refusal.ConfigurationInvalid, false), "ConfigurationInvalid"),
            (new(0, Refusal.ConfigurationInvalid, false) { Cause = cause }, "ConfigurationInvalid NotFound"),
            (new(0, Refusal.TransferInProgress, false), "TimedOut"),
            (new(0, Refusal.TooManyUncommittedBytes, false), "TooBusy"),
        ];
        var table = new AdministrationTable(_parts.Loop, _parts.Life, _parts.Clock, timeoutMs: 100);
        List<Task> calls = [];
        List<AdministrationOutcome> outcomes = [];
        foreach ((AdministrationOutcome outcome, _) in cases)
        {
            calls.Add(table.TransferAsync(Two, default));
            outcomes.Insert(0, outcome with { Token = (await _parts.NextAsync<ReplicaInput.Transfer>()).Token });
        }

        table.Complete([new(Token: 999, Refusal.None, false), .. outcomes]);
        _parts.Time.Advance(TimeSpan.FromMilliseconds(99));
        Assert.Equal(cases.Select(static one => one.Expected), await Task.WhenAll(calls.Select(OutcomeOfAsync)));
    }

    [Fact]
    public async Task An_administrative_change_is_unknown_after_its_deadline_or_a_stop_and_refused_once_the_member_has_stopped()
    {
        var table = new AdministrationTable(_parts.Loop, _parts.Life, _parts.Clock, timeoutMs: 100);
        Task<string> Change(CancellationToken cancellationToken = default) =>
            OutcomeOfAsync(table.ChangeConfigurationAsync(ConfigurationChange.OfPriority(Two, 2), new([], []), cancellationToken));
        Task<string> late = Change();
        _parts.Time.Advance(TimeSpan.FromMilliseconds(100));
        Assert.Equal(("unknown", "cancelled"), (await late, await Change(new CancellationToken(canceled: true))));
        Task<string[]> interrupted = Task.WhenAll(Change(), Change());
        table.FailAll(new IOException());
        Assert.Equal(["unknown", "unknown"], await interrupted);
        await _parts.Life.TryStopAsync();
        Assert.Equal("Stopping", await Change());
    }

    [Fact]
    public void A_request_tells_the_lowest_of_its_session_that_is_still_open()
    {
        Guid id = RequestId.SessionAt(1, 0);
        var session = new ProposerSession(id);
        List<long> open = [];
        for (long next = 0; next < 100; next++)
        {
            open.Add(next);
            Assert.Equal(new RequestId(id, next, open.Min()), session.Begin());
            List<long> ended = open.FindAll(_ => _random.Next(3) == 0);
            ended.ForEach(session.End);
            open.RemoveAll(ended.Contains);
        }
    }

    private static ReplicaOutput RefusalsOf(List<Caller> callers, SubmissionRefusal reason)
    {
        var output = new ReplicaOutput();
        output.Refused.AddRange(callers.Select(caller => new RefusedSubmission(caller.Sent.Sequence, reason)));
        return output;
    }

    private static async Task<string> OutcomeOfAsync(Task call) => NameOf(await Record.ExceptionAsync(() => call));

    private static string OutcomeOf(Caller caller)
    {
        Assert.True(caller.Answer.IsCompleted);
        Task<object?> answer = caller.Answer.AsTask();
        if (answer.Exception?.InnerException is OutcomeUnknownException unknown)
        {
            Assert.Equal(new CommandIdentity(One, caller.Sent.Sequence, AfterIndex: 5), unknown.Command);
        }

        return answer.IsCanceled ? "cancelled" : answer.IsFaulted ? NameOf(answer.Exception.InnerException) : $"{answer.Result}";
    }

    private static string NameOf(Exception? failure) => failure switch
    {
        null => "done",
        OutcomeUnknownException => "unknown",
        OperationCanceledException => "cancelled",
        RefusedException refused => $"{refused.Reason} {refused.Cause?.Rule}".Trim(),
        _ => $"{failure}",
    };

    private Caller Propose(CommandTable table, ProposalTerms? terms = null, long? deadlineNs = null)
    {
        long sequence = table.NextSequence();
        deadlineNs ??= NowNs - CommandLedger.RefusalGraceNs + (_random.Next(12) * MsNs);
        var sent = new Submission(sequence, deadlineNs.Value, CommandHeader.Wrap(One, sequence, new byte[_random.Next(1007, 1011)]));
        var waiter = CommandWaiter.Rent(sent, afterIndex: 5, terms, isBrief: false, _parts.Metrics);
        table.Add(waiter);
        return new Caller(sent, waiter, waiter.Task);
    }

    private sealed record Caller(Submission Sent, CommandWaiter Waiter, ValueTask<object?> Answer)
    {
        public long? Term { get; set; }

        public long? DispatchedNs { get; set; }
    }
}
