using Veche.Replica;

namespace Veche.Hosting;

/// <summary>Options of a proposal. By default, the caller waits until the command is committed and applied at this member.</summary>
public sealed record ProposalTerms
{
    /// <summary>An acknowledgement rule to wait for as well, or alone if <see cref="AwaitsResult"/> is false. Default null: none.</summary>
    public AckRule? Rule { get; init; }

    /// <summary>Wait until this member has applied the command. Default true. When false and without a rule, the call does not wait at all.</summary>
    public bool AwaitsResult { get; init; } = true;

    /// <summary>How long to wait, in milliseconds. Default null: <see cref="ReplicaHostOptions.RequestTimeoutMs"/>. At least 1.</summary>
    public int? TimeoutMs { get; init; }

    /// <summary>
    /// Refuse at once when this member has known no leader for three election timeouts. Default false: wait for a leader until the deadline, which hides most
    /// failovers from the caller.
    /// </summary>
    public bool RefuseWithoutLeader { get; init; }

    /// <summary>
    /// Refuse with <see cref="RefusalReason.NotLeader"/> unless this member appends the command as the leader of that term. If it is committed, it then comes
    /// before everything that later leaders append. Default null: any leader may append it.
    /// </summary>
    public long? OnlyInTerm { get; init; }

    /// <summary>Asks for <see cref="ProposalOutcome.Settled"/>. Only without <see cref="AwaitsResult"/>.</summary>
    internal bool TracksSettlement { get; init; }

    /// <summary>
    /// After a cancellation the wait goes on if the command has left this member. So an <see cref="OperationCanceledException"/> means that the command had no
    /// effect and will have none.
    /// </summary>
    internal bool AwaitsOutcome { get; init; }
}

/// <summary>The progress of a command when its proposal returns.</summary>
/// <param name="IsApplied">The command is committed, and applied at this member.</param>
/// <param name="IsAcknowledged">The command has satisfied its <see cref="ProposalTerms.Rule"/>.</param>
/// <param name="Result">What <c>IStateMachine.Apply</c> set, once it is applied here.</param>
public sealed record ProposalOutcome(bool IsApplied, bool IsAcknowledged, object? Result)
{
    /// <summary>The command's log index, once this member has applied it; otherwise 0.</summary>
    public long Index { get; init; }

    /// <summary>
    /// True when this member has applied the command, and knows that a commit quorum of data members has it on disk. False when the commit relied on a witness.
    /// Without witnesses, it is true of every applied command.
    /// </summary>
    public bool IsCopied { get; init; }

    /// <summary>Of an early answer: ends, perhaps with an error, when the command is applied here or given up. It takes memory until then.</summary>
    internal Task? Settled { get; init; }

    /// <summary>The outcome of a command that is only queued at this member.</summary>
    public static readonly ProposalOutcome Queued = new(false, false, null);
}

/// <summary>The command is committed and applied, but its acknowledgement rule was not satisfied before the deadline. It may be satisfied later.</summary>
/// <param name="outcome">The command's progress at the deadline.</param>
public sealed class RuleNotReachedException(ProposalOutcome outcome)
    : Exception("the command is committed and applied; what was to be reached besides was not reached in time")
{
    /// <summary>The command's progress at the deadline.</summary>
    public ProposalOutcome Outcome { get; } = outcome;
}

/// <summary>Saves rolled-back entries for an operator to review.</summary>
public interface IRollbackKeeper
{
    /// <summary>
    /// Durably saves entries before they are removed from the log. Called on the log's thread. If it throws, the member stops and keeps the entries. After a
    /// <see cref="Replica.StateFullException"/> it is called again instead.
    /// </summary>
    /// <param name="rollback">The cause and details of the rollback.</param>
    /// <param name="entries">The rolled-back entries, in order.</param>
    void Keep(Rollback rollback, IReadOnlyList<Raft.Entry> entries);
}
