using Veche.Replica;

namespace Veche.Hosting;

/// <summary>Runs the <see cref="CommandLedger"/> under a lock for the callers' threads, the loop, the state machine and the sweep, and completes its waiters.</summary>
internal sealed class CommandTable(CommandLedger ledger, ReplicaLoop loop, long firstNumber, ReplicaMetrics metrics, MemberClock clock)
{
    private readonly Lock _lock = new();

    // Used by the loop alone.
    private readonly List<Submission> _retries = [];
    private readonly List<EndedCommand> _ended = [];

    private long _lastSequence = firstNumber;

    // Made once, so that a command with a token costs no closure.
    private Action<object?, CancellationToken>? _remove;
    private Action<object?, CancellationToken>? _cancel;

    /// <summary>The number of the last command that was made here.</summary>
    public long LastSequence => Interlocked.Read(ref _lastSequence);

    public bool AnyWaiting => Locked(() => ledger.Count > 0);

    public long NextSequence() => Interlocked.Increment(ref _lastSequence);

    public void Add(CommandWaiter waiter)
    {
        lock (_lock)
        {
            ledger.Add(waiter);
        }
    }

    public bool Contains(long sequence)
    {
        lock (_lock)
        {
            return ledger.Find(sequence) is not null;
        }
    }

    /// <summary>Called by the loop at the start of a turn. Returns the turn's first input, if any.</summary>
    public ReplicaInput.Withdraw? BeginTurn(List<Submission> arrived, List<Submission> admitted)
    {
        ReplicaInput.Withdraw? withdrawn;
        lock (_lock)
        {
            withdrawn = ledger.Withdraw(_ended);
            ledger.Admit(arrived, admitted);
        }

        Complete(_ended);
        _ended.Clear();
        return withdrawn;
    }

    /// <summary>Called by the loop, after the output's writes have gone to the log and before its entries go to the state machine.</summary>
    public void Observe(ReplicaOutput output, bool knowsLeader)
    {
        if (output is { Dispatched: [], Lost: [], Refused: [], Acknowledged: [] })
        {
            return;
        }

        long nowNs = clock.NowNs;
        lock (_lock)
        {
            ledger.Observe(output, nowNs, _retries, _ended);
        }

        foreach (Submission retry in _retries)
        {
            loop.Submit(retry);
        }

        Complete(_ended, knowsLeader);
        _retries.Clear();
        _ended.Clear();
    }

    /// <summary>The caller completes the waiter that this returns.</summary>
    public CommandWaiter? TakeApplied(long sequence, object? result, long index, long copiedIndex)
    {
        lock (_lock)
        {
            if (result is not IHeldResult || ledger.Find(sequence) is not null)
            {
                return (CommandWaiter?)ledger.TakeApplied(sequence, result, index, copiedIndex);
            }
        }

        ((IHeldResult)result).Dispose();
        return null;
    }

    /// <summary>Called by the state machine's thread alone, after each batch and snapshot.</summary>
    public void NoteAppliedTerm(long term)
    {
        if (term > ledger.AppliedTerm)
        {
            EnterTerm(term);
        }
    }

    public void Sweep(long? leaderlessSinceNs) => Complete(Locked(() => ledger.Sweep(clock.NowNs, leaderlessSinceNs)));

    /// <summary>Tells the ledger when the token is cancelled. The wait ends at once, unless the caller <paramref name="awaitsOutcome"/>.</summary>
    public void CancelWith(CommandWaiter waiter, bool awaitsOutcome, CancellationToken cancellationToken) =>
        waiter.Cancellation = cancellationToken.UnsafeRegister(awaitsOutcome ? _cancel ??= Cancel : _remove ??= Remove, waiter);

    /// <summary>Tells every caller that the outcome is unknown: a command that is already on its way may still be committed by the others.</summary>
    public void FailAll(Exception exception)
    {
        foreach (CommandWaiter waiter in Locked(ledger.RemoveAll).Cast<CommandWaiter>())
        {
            waiter.Fail(Unknown(waiter, exception.Message));
        }
    }

    private static OutcomeUnknownException Unknown(CommandWaiter waiter, string message) => new(message) { Command = waiter.Identity };

    private static Exception ErrorOf(CommandWaiter waiter, CommandEnd end, bool knowsLeader) => (end, waiter.Refusal) switch
    {
        (CommandEnd.RuleNotReached, _) => new RuleNotReachedException(waiter.Outcome),
        (CommandEnd.Dropped, _) => new OperationCanceledException("the call was cancelled; the command will not take effect"),
        (CommandEnd.Refused, SubmissionRefusal.TooBusy) => new RefusedException(RefusalReason.TooBusy, "too many requests are waiting"),
        (CommandEnd.Refused, SubmissionRefusal.LeadershipEnded) => new RefusedException(RefusalReason.NotLeader, "this member's leadership has ended"),
        (CommandEnd.Refused, _) when knowsLeader => new RefusedException(RefusalReason.TimedOut, "the leader did not accept the command before the deadline"),
        (CommandEnd.Refused, _) => new RefusedException(RefusalReason.NoLeader, "no leader was found before the deadline"),
        (CommandEnd.LostTrack, _) => Unknown(waiter, "this member lost track of the command; it may or may not take effect"),
        (CommandEnd.LeaderLost, _) => Unknown(waiter, "the leader was lost; the command may or may not take effect"),
        _ => Unknown(waiter, "the request timed out; it may or may not take effect"),
    };

    private void Remove(object? waiter, CancellationToken token) =>
        ((CommandWaiter?)Locked(() => ledger.Remove(((CommandWaiter)waiter!).Submission.Sequence)))?.Fail(new OperationCanceledException(token));

    private void Cancel(object? waiter, CancellationToken token)
    {
        if (Locked(() => ledger.Cancel(((CommandWaiter)waiter!).Submission.Sequence)))
        {
            // Not on this thread: the waiter's continuation waits until this callback has returned.
            ThreadPool.UnsafeQueueUserWorkItem(static idle => idle.Wake(), loop, preferLocal: false);
        }
    }

    /// <summary>Apart from its caller, which would otherwise allocate the closure for each batch.</summary>
    private void EnterTerm(long term) => Complete(Locked(() => ledger.EnterTerm(term, clock.NowNs)));

    private T Locked<T>(Func<T> use)
    {
        lock (_lock)
        {
            return use();
        }
    }

    private void Complete(List<EndedCommand> ended, bool knowsLeader = false)
    {
        foreach ((PendingCommand command, CommandEnd end) in ended)
        {
            var waiter = (CommandWaiter)command;
            if (end == CommandEnd.Done)
            {
                waiter.Complete(null);
                continue;
            }

            if (end == CommandEnd.Refused && waiter.IsAnsweredEarly)
            {
                metrics.RefusedUnattended();
            }

            waiter.Fail(ErrorOf(waiter, end, knowsLeader));
        }
    }
}
