namespace Veche.Replica;

/// <summary>When the caller of a command is answered.</summary>
internal enum AnswerTime
{
    /// <summary>When the command is applied here, and has reached its rule if it has one.</summary>
    Applied,

    /// <summary>When it has reached its rule or is applied here; at once if it has no rule.</summary>
    Early,

    /// <summary>The same, and the command stays in the ledger until it is applied here.</summary>
    EarlyAndTracked,
}

/// <summary>Why a command has left the <see cref="CommandLedger"/>.</summary>
internal enum CommandEnd
{
    Done,

    /// <summary>It is applied, and has not reached its rule by the deadline.</summary>
    RuleNotReached,

    /// <summary>It will never take effect. <see cref="PendingCommand.Refusal"/> says why.</summary>
    Refused,

    /// <summary>It will never take effect: its caller has cancelled, and no leader has it.</summary>
    Dropped,

    // After any of the following, it may or may not take effect.
    LostTrack,
    LeaderLost,
    TimedOut,
}

/// <summary>One command in the <see cref="CommandLedger"/>, which alone changes it. A host derives the type that holds its caller.</summary>
internal abstract class PendingCommand
{
    public Submission Submission { get; private set; }

    public AnswerTime AnswerTime { get; private set; }

    /// <summary>The term of the leader that got the current attempt, and when; null while the command waits at this member.</summary>
    public (long Term, long AtNs)? Dispatch { get; set; }

    /// <summary>Acknowledgements from earlier terms are of attempts that were lost.</summary>
    public long FirstTerm { get; set; }

    public bool IsAcknowledged { get; set; }

    /// <summary>See <see cref="CommandLedger.Cancel"/>.</summary>
    public bool IsCancelled { get; set; }

    /// <summary>Its caller has cancelled. <see cref="CommandLedger.Cancel"/> follows, but on a busy member that can take long.</summary>
    public virtual bool IsCallerGone => IsCancelled;

    /// <summary>Null until it is applied here.</summary>
    public (object? Result, long Index, bool IsCopied)? Applied { get; set; }

    public SubmissionRefusal Refusal { get; set; }

    public bool IsAnsweredEarly => AnswerTime != AnswerTime.Applied && (Submission.Rule is null || IsAcknowledged);

    public bool IsDone => AnswerTime == AnswerTime.Applied
        ? Applied is not null && (Submission.Rule is null || IsAcknowledged)
        : Applied is not null || (IsAcknowledged && AnswerTime == AnswerTime.Early);

    /// <summary>It has reached its rule with <see cref="AnswerTime.EarlyAndTracked"/>. Must not run the caller's code, or use the ledger.</summary>
    public abstract void AnswerEarly();

    /// <summary>Begins another command, so that a host can pool these objects.</summary>
    protected void Reset(in Submission submission, AnswerTime answerTime) =>
        (Submission, AnswerTime, Dispatch, FirstTerm, IsAcknowledged, IsCancelled, Applied) = (submission, answerTime, null, 0, false, false, null);
}
