namespace Veche.Replica;

/// <summary>A command that has left the <see cref="CommandLedger"/>. Its caller is to be told.</summary>
internal readonly record struct EndedCommand(PendingCommand Command, CommandEnd End);

/// <summary>
/// Decides what becomes of this member's commands between proposal and answer: which are submitted again, and when and how each ends. A command leaves the
/// ledger once, so its caller is completed once. A command does not leave the member after its caller is gone: it would overwrite what the caller has
/// written elsewhere since. Not thread-safe.
/// </summary>
/// <param name="electionTimeoutNs">This member's.</param>
/// <param name="failsFast">A command whose leader is lost ends as soon as possible. For callers that can retry safely.</param>
internal sealed class CommandLedger(long electionTimeoutNs, bool failsFast)
{
    /// <summary>How often <see cref="Sweep"/> is to be called while commands wait.</summary>
    public const long SweepIntervalNs = 100_000_000;

    /// <summary>At the deadline the replica refuses what it has not sent. That outcome is known, so the timeout waits for it.</summary>
    public const long RefusalGraceNs = 2 * SweepIntervalNs;

    private readonly Dictionary<long, PendingCommand> _commands = [];
    private readonly Queue<(long Term, long DueNs)> _newTerms = new();

    /// <summary>Commands that waited at this member when their callers went, since the last <see cref="Withdraw"/>.</summary>
    private readonly List<long> _unwanted = [];

    public int Count => _commands.Count;

    /// <summary>The last argument of <see cref="EnterTerm"/>.</summary>
    public long AppliedTerm { get; private set; }

    public void Add(PendingCommand command) => _commands.Add(command.Submission.Sequence, command);

    public PendingCommand? Find(long sequence) => _commands.GetValueOrDefault(sequence);

    /// <summary>
    /// The caller is gone. The command ends as <see cref="CommandEnd.Dropped"/> if it has not left the member, or is lost. Otherwise it stays until its outcome
    /// is known. A caller that was answered early is not gone: it relies on the command.
    /// </summary>
    /// <returns>True when the next <see cref="Withdraw"/> may end it.</returns>
    public bool Cancel(long sequence)
    {
        if (Find(sequence) is not { IsAnsweredEarly: false } command)
        {
            return false;
        }

        command.IsCancelled = true;
        if (command.Dispatch is null)
        {
            _unwanted.Add(sequence);
        }

        return command.Dispatch is null;
    }

    /// <summary>The same for a caller that is told at once, and does not learn the outcome.</summary>
    public PendingCommand? Remove(long sequence)
    {
        Cancel(sequence);
        return _commands.Remove(sequence, out PendingCommand? command) ? command : null;
    }

    public List<PendingCommand> RemoveAll()
    {
        List<PendingCommand> all = [.. _commands.Values];
        all.ForEach(command => Remove(command.Submission.Sequence));
        return all;
    }

    /// <summary>
    /// Begins a turn, and returns its first input, if any. Only between turns is it certain that a command has not left, so <see cref="Cancel"/> cannot decide.
    /// </summary>
    public ReplicaInput.Withdraw? Withdraw(List<EndedCommand> ended)
    {
        if (_unwanted.Count == 0)
        {
            return null;
        }

        foreach (long sequence in _unwanted)
        {
            if (Find(sequence) is { Dispatch: null } command)
            {
                End(command, CommandEnd.Dropped, ended);
            }
        }

        var input = new ReplicaInput.Withdraw([.. _unwanted]);
        _unwanted.Clear();
        return input;
    }

    /// <summary>Follows <see cref="Withdraw"/>. Picks the turn's submissions, without those that have ended or lost their caller on the way.</summary>
    public void Admit(List<Submission> arrived, List<Submission> admitted)
    {
        foreach (Submission submission in arrived)
        {
            if (Find(submission.Sequence) is { IsCallerGone: false })
            {
                admitted.Add(submission);
            }
        }
    }

    /// <summary>Takes the output of a turn, before its entries are applied. The retries go into a later turn, behind the inputs that this one has caused.</summary>
    public void Observe(ReplicaOutput output, long nowNs, List<Submission> retries, List<EndedCommand> ended)
    {
        foreach ((long sequence, long term) in output.Dispatched)
        {
            Find(sequence)?.Dispatch = (term, nowNs);
        }

        foreach (LostSubmission lost in output.Lost)
        {
            if (Find(lost.Sequence) is not { } command)
            {
                continue;
            }

            if (lost.RetryFromTerm is { } term && TryRetry(command, retries))
            {
                (command.FirstTerm, command.IsAcknowledged) = (term, false);
            }
            else
            {
                End(command, command.IsCallerGone && lost.RetryFromTerm is not null ? CommandEnd.Dropped : CommandEnd.LostTrack, ended);
            }
        }

        foreach (RefusedSubmission refused in output.Refused)
        {
            if (Find(refused.Sequence) is { } command && !(refused.Reason == SubmissionRefusal.NotLeading && TryRetry(command, retries)))
            {
                command.Refusal = refused.Reason;
                End(command, command.IsCallerGone ? CommandEnd.Dropped : CommandEnd.Refused, ended);
            }
        }

        foreach (AcknowledgedSubmission acknowledged in output.Acknowledged)
        {
            if (Find(acknowledged.Sequence) is { IsAcknowledged: false } command && acknowledged.Position.Term >= command.FirstTerm)
            {
                Acknowledge(command, ended);
            }
        }
    }

    /// <summary>A command has been applied here. Returns it if that makes it <see cref="CommandEnd.Done"/>.</summary>
    public PendingCommand? TakeApplied(long sequence, object? result, long index, long copiedIndex)
    {
        PendingCommand? command = Find(sequence);
        command?.Applied = (result, index, index <= copiedIndex);
        return command is { IsDone: true } && _commands.Remove(sequence) ? command : null;
    }

    /// <summary>The state has reached a term above <see cref="AppliedTerm"/>. What an earlier leader appended has been applied by now, or is lost.</summary>
    public List<EndedCommand> EnterTerm(long term, long nowNs)
    {
        // The earlier leader may still hand the command back.
        AppliedTerm = term;
        _newTerms.Enqueue((term, nowNs + (failsFast ? 0 : 2 * electionTimeoutNs)));
        return EndEarlierTerms(nowNs);
    }

    /// <summary>Ends the commands whose time is up.</summary>
    /// <param name="nowNs">The time.</param>
    /// <param name="leaderlessSinceNs">Null while a leader is known. It may be out of date: later commands have gone to a new leader.</param>
    public List<EndedCommand> Sweep(long nowNs, long? leaderlessSinceNs)
    {
        List<EndedCommand> ended = EndEarlierTerms(nowNs);
        foreach (PendingCommand command in _commands.Values)
        {
            if (command.Submission.DeadlineNs <= nowNs - (command.Applied is null ? RefusalGraceNs : 0))
            {
                // The replica refuses only from the front of its queue, so a command with a short deadline may still wait there.
                Cancel(command.Submission.Sequence);
                End(command, command.Applied is null ? CommandEnd.TimedOut : CommandEnd.RuleNotReached, ended);
            }
        }

        return failsFast && nowNs - leaderlessSinceNs >= electionTimeoutNs ? EndLost(command => command.Dispatch?.AtNs <= leaderlessSinceNs, ended) : ended;
    }

    /// <summary>A caller that has its answer, or is gone, may have written again since, and a retry would overwrite that later write.</summary>
    private static bool TryRetry(PendingCommand command, List<Submission> retries)
    {
        if (command.IsAnsweredEarly || command.IsCallerGone)
        {
            return false;
        }

        command.Dispatch = null;
        retries.Add(command.Submission);
        return true;
    }

    private void Acknowledge(PendingCommand command, List<EndedCommand> ended)
    {
        command.IsAcknowledged = true;
        if (command.IsDone)
        {
            End(command, CommandEnd.Done, ended);
        }
        else if (command.IsAnsweredEarly)
        {
            command.AnswerEarly();
        }
    }

    private List<EndedCommand> EndEarlierTerms(long nowNs)
    {
        List<EndedCommand> ended = [];
        while (_newTerms.Count > 0 && _newTerms.Peek().DueNs <= nowNs)
        {
            long term = _newTerms.Dequeue().Term;
            EndLost(command => command.Dispatch?.Term < term, ended);
        }

        return ended;
    }

    private List<EndedCommand> EndLost(Func<PendingCommand, bool> isLost, List<EndedCommand> ended)
    {
        foreach (PendingCommand command in _commands.Values)
        {
            if (command.Applied is null && isLost(command))
            {
                End(command, CommandEnd.LeaderLost, ended);
            }
        }

        return ended;
    }

    private void End(PendingCommand command, CommandEnd end, List<EndedCommand> ended)
    {
        _commands.Remove(command.Submission.Sequence);
        ended.Add(new EndedCommand(command, end));
    }
}
