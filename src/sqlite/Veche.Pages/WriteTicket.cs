namespace Veche.Pages;

internal enum FailureKind
{
    /// <summary>It had no effect, and never will.</summary>
    Failed,

    /// <summary>The same, because its member lost the turn. Another attempt is likely to succeed.</summary>
    TurnLost,

    /// <summary>It never began: other transactions ran for as long as it would wait.</summary>
    Locked,

    /// <summary>It had no effect, because the leadership or the turn that it was meant for has ended. Another attempt would fail too.</summary>
    Fenced,

    /// <summary>It may be committed, now or later.</summary>
    Unknown,
}

/// <summary>Why a transaction is not known to be committed.</summary>
/// <param name="Reason">For the caller.</param>
/// <param name="Kind">What the caller can do.</param>
internal sealed record WriteFailure(string Reason, FailureKind Kind = FailureKind.Failed)
{
    public bool IsUnknown => Kind == FailureKind.Unknown;
}

/// <summary>One write transaction at the <see cref="WriteDriver"/>. Its methods must not call the driver.</summary>
internal abstract class WriteTicket
{
    /// <summary>How long it may keep other writers waiting before its commit; null for no limit.</summary>
    public long? MaxHoldNs { get; init; }

    /// <summary>How long it waits for other transactions; null for no limit.</summary>
    public long? MaxLockWaitNs { get; init; }

    /// <summary>Its caller sees what it reads before it ends. So it does not begin on a turn that may have been revoked unnoticed.</summary>
    public bool IsInteractive { get; init; }

    /// <summary>Its writes commit only in an entry that this member appends as the leader of that term. Its commit is then exclusive.</summary>
    public long? OnlyInTerm { get; init; }

    /// <summary>It runs only in that turn, and so only if no other member has written since that began.</summary>
    public long? OnlyInTurn { get; init; }

    /// <summary>The turn in which it was admitted.</summary>
    public long Turn { get; set; }

    /// <summary>Its place in the queue. A caller that tries again after <see cref="FailureKind.Locked"/> passes that ticket's.</summary>
    public long? RankNs { get; set; }

    /// <summary><see cref="StepEffects.Erase"/> and <see cref="StepEffects.UsesReserve"/>, as set before its commit.</summary>
    public StepEffects Effects { get; set; }

    public long EnteredNs { get; set; }

    /// <summary>How many steps its member had made when it entered. The confirmation of a later one proves that the turn was still held.</summary>
    public long StepsBefore { get; set; }

    /// <summary>It may run. The view is its own to dispose of; after an exclusive commit, not before <see cref="End"/>.</summary>
    public abstract void Admit(FileView view);

    /// <summary>Called once, also without an admission. Null when all that it has read and committed is confirmed.</summary>
    public abstract void End(WriteFailure? failure);
}
