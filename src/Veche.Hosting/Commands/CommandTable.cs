using System.Collections.Concurrent;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>
/// The commands that somebody at this member waits for, by number. Callers add them from any thread; the loop, the thread of the state machine and the sweep
/// take them out. Whoever removes a waiter completes it, so no waiter is completed twice. <see cref="_waiters"/> is guarded by the lock.
/// </summary>
internal sealed class CommandTable(long firstNumber, ReplicaMetrics metrics, MemberClock clock)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<long, CommandWaiter> _waiters = [];
    private readonly ConcurrentQueue<(long Term, long DueNs)> _newTerms = new();
    private long _lastSequence = firstNumber;

    /// <summary>How long an earlier leader has to hand a command back, before the command counts as lost.</summary>
    public long LostGraceNs { get; init; }

    /// <summary>The number of the last command that was made here.</summary>
    public long LastSequence => Interlocked.Read(ref _lastSequence);

    public bool AnyWaiting
    {
        get
        {
            lock (_lock)
            {
                return _waiters.Count > 0;
            }
        }
    }

    public long NextSequence() => Interlocked.Increment(ref _lastSequence);

    public void Add(long sequence, CommandWaiter waiter)
    {
        lock (_lock)
        {
            _waiters.Add(sequence, waiter);
        }
    }

    public bool Contains(long sequence)
    {
        lock (_lock)
        {
            return _waiters.ContainsKey(sequence);
        }
    }

    /// <summary>Notes which leader has got each command, and when. Called by the loop.</summary>
    public void NoteDispatched(List<(long Sequence, long Term)> dispatched)
    {
        if (dispatched.Count == 0)
        {
            return;
        }

        long nowNs = clock.NowNs;
        lock (_lock)
        {
            foreach ((long sequence, long term) in dispatched)
            {
                _waiters.GetValueOrDefault(sequence)?.Dispatch = (term, nowNs);
            }
        }
    }

    /// <summary>Returns the command if it is to be submitted again, and otherwise fails it. Called by the loop.</summary>
    public Submission? TakeLost(LostSubmission lost)
    {
        if (lost.RetryFromTerm is { } term && BeginsAgain(lost.Sequence, term) && TryTakeBack(lost.Sequence, out Submission again))
        {
            return again;
        }

        CommandWaiter? waiter = Remove(lost.Sequence);
        waiter?.Fail(new OutcomeUnknownException("this member lost track of the command; it may or may not take effect") { Command = waiter.Identity });
        return null;
    }

    /// <summary>A caller that has been answered may have written again since, and the earlier write must not overtake that.</summary>
    private bool BeginsAgain(long sequence, long term)
    {
        lock (_lock)
        {
            RuleProgress? progress = _waiters.GetValueOrDefault(sequence)?.Progress;
            progress?.RetryFrom(term);
            return progress is not { IsUnattended: true };
        }
    }

    /// <summary>Fails the commands that went to the leader of an earlier term, and were neither applied here nor submitted again.</summary>
    public void FailDispatchedBefore(long term)
    {
        if (LostGraceNs == 0)
        {
            FailLost(waiter => waiter.Dispatch?.Term < term);
        }
        else
        {
            _newTerms.Enqueue((term, clock.NowNs + LostGraceNs));
        }
    }

    /// <summary>Fails all commands that have gone to a leader and have not been applied here.</summary>
    public void FailDispatched() => FailLost(static waiter => waiter.Dispatch is not null);

    /// <summary>
    /// Fails the commands that went to a leader before this member lost it at <paramref name="leaderlessSinceNs"/>. The caller is not the loop, which may have
    /// found a new leader and sent it commands meanwhile.
    /// </summary>
    public void FailDispatchedUntil(long leaderlessSinceNs) => FailLost(waiter => waiter.Dispatch?.AtNs <= leaderlessSinceNs);

    private void FailLost(Func<CommandWaiter, bool> isLost)
    {
        List<CommandWaiter> lost = [];
        lock (_lock)
        {
            foreach ((long sequence, CommandWaiter waiter) in _waiters)
            {
                if (isLost(waiter) && waiter.Progress is not { IsApplied: true })
                {
                    lost.Add(waiter);
                    _waiters.Remove(sequence);
                }
            }
        }

        foreach (CommandWaiter waiter in lost)
        {
            waiter.Fail(new OutcomeUnknownException("the leader was lost; the command may or may not take effect") { Command = waiter.Identity });
        }
    }

    /// <summary>A command has been applied here: takes its waiter out, unless that waits for more.</summary>
    public CommandWaiter? TakeApplied(long sequence, object? result, long index, long copiedIndex)
    {
        lock (_lock)
        {
            if (!_waiters.TryGetValue(sequence, out CommandWaiter? waiter))
            {
                return null;
            }

            waiter.Progress?.Applied(result, index, copiedIndex);
            return TakeIfDone(sequence, waiter);
        }
    }

    /// <summary>Answers the callers of commands that have reached their rules, unless they wait for more. Called by the loop.</summary>
    public void CompleteAcknowledged(List<AcknowledgedSubmission> acknowledged)
    {
        foreach (AcknowledgedSubmission submission in acknowledged)
        {
            TakeAcknowledged(submission.Sequence, submission.Position.Term)?.Complete(null);
        }
    }

    private CommandWaiter? TakeAcknowledged(long sequence, long term)
    {
        lock (_lock)
        {
            if (!_waiters.TryGetValue(sequence, out CommandWaiter? waiter))
            {
                return null;
            }

            waiter.Progress?.Acknowledged(term);
            return TakeIfDone(sequence, waiter);
        }
    }

    private CommandWaiter? TakeIfDone(long sequence, CommandWaiter waiter)
    {
        if (waiter.Progress is { IsDone: false })
        {
            return null;
        }

        _waiters.Remove(sequence);
        return waiter;
    }

    /// <summary>
    /// Submits commands again that were provably not proposed, and tells the callers of those that were refused for good. Called by the loop.
    /// </summary>
    public void CompleteRefused(List<RefusedSubmission> refusedSubmissions, ReplicaLoop loop, bool knowsLeader)
    {
        foreach (RefusedSubmission refused in refusedSubmissions)
        {
            if (refused.Reason == SubmissionRefusal.NotLeading)
            {
                // As long as somebody waits for it.
                if (TryTakeBack(refused.Sequence, out Submission again))
                {
                    loop.Submit(again);
                }

                continue;
            }

            CommandWaiter? waiter = Remove(refused.Sequence);
            if (waiter?.Progress is { IsUnattended: true })
            {
                metrics.RefusedUnattended();
            }

            waiter?.Fail(
                refused.Reason == SubmissionRefusal.TooBusy ? new RefusedException(RefusalReason.TooBusy, "too many requests are waiting")
                : refused.Reason == SubmissionRefusal.LeadershipEnded ? new RefusedException(RefusalReason.NotLeader, "this member's leadership has ended")
                : knowsLeader ? new RefusedException(RefusalReason.TimedOut, "the leader did not accept the command before the deadline")
                : new RefusedException(RefusalReason.NoLeader, "no leader was found before the deadline"));
        }
    }

    /// <summary>Ends the wait for a command when the token is cancelled. The command itself goes on.</summary>
    public CancellationTokenRegistration CancelWith(long sequence, CancellationToken cancellationToken) =>
        cancellationToken.UnsafeRegister((_, token) => Remove(sequence)?.Fail(new OperationCanceledException(token)), null);

    private CommandWaiter? Remove(long sequence)
    {
        lock (_lock)
        {
            return _waiters.Remove(sequence, out CommandWaiter? waiter) ? waiter : null;
        }
    }

    /// <summary>A command as it was submitted, if it is still waited for. No leader has it any more.</summary>
    private bool TryTakeBack(long sequence, out Submission submission)
    {
        lock (_lock)
        {
            if (_waiters.TryGetValue(sequence, out CommandWaiter? waiter))
            {
                waiter.Dispatch = null;
                submission = new Submission(sequence, waiter.DeadlineNs, waiter.Data, waiter.Progress?.Rule) { OnlyInTerm = waiter.Progress?.OnlyInTerm };
                return true;
            }
        }

        submission = default;
        return false;
    }

    /// <summary>Tells callers whose deadline has passed.</summary>
    /// <param name="nowNs">The cut-off for commands whose outcome is unknown.</param>
    /// <param name="nowIfAppliedNs">The time for those whose command is applied, and who wait for more.</param>
    public void Sweep(long nowNs, long nowIfAppliedNs)
    {
        while (_newTerms.TryPeek(out (long Term, long DueNs) next) && next.DueNs <= clock.NowNs)
        {
            _newTerms.TryDequeue(out _);
            FailLost(waiter => waiter.Dispatch?.Term < next.Term);
        }

        List<CommandWaiter> expired = [];
        lock (_lock)
        {
            foreach ((long sequence, CommandWaiter waiter) in _waiters)
            {
                if (waiter.DeadlineNs <= (waiter.Progress is { IsApplied: true } ? nowIfAppliedNs : nowNs))
                {
                    expired.Add(waiter);
                    _waiters.Remove(sequence);
                }
            }
        }

        foreach (CommandWaiter waiter in expired)
        {
            waiter.Fail(waiter.Progress is { IsApplied: true } progress
                ? new RuleNotReachedException(progress.Outcome)
                : new OutcomeUnknownException("the request timed out; it may or may not take effect") { Command = waiter.Identity });
        }
    }

    /// <summary>Tells every caller that the outcome is unknown: a command that is already on its way may still be committed by the others.</summary>
    public void FailAll(Exception exception)
    {
        List<CommandWaiter> waiters;
        lock (_lock)
        {
            waiters = [.. _waiters.Values];
            _waiters.Clear();
        }

        foreach (CommandWaiter waiter in waiters)
        {
            waiter.Fail(new OutcomeUnknownException(exception.Message) { Command = waiter.Identity });
        }
    }
}
