using Veche.Api.Commands;

namespace Veche.Store.Leases;

/// <summary>What a <see cref="LeaseRenewal"/> needs next, or how it ended.</summary>
internal abstract record LeaseRenewalStep
{
    private LeaseRenewalStep()
    {
    }

    /// <summary>
    /// A read barrier that begins now: a quorum confirms that this member leads, and everything committed until then is applied here. Then
    /// <see cref="LeaseRenewal.Next"/>.
    /// </summary>
    public sealed record Confirm : LeaseRenewalStep
    {
        internal static readonly Confirm Instance = new();

        /// <summary>A quorum's word is enough, which needs no disk.</summary>
        internal static readonly Confirm Leadership = new() { MaxEntriesBehind = long.MaxValue };

        internal long MaxEntriesBehind { get; private init; }
    }

    /// <summary>
    /// <see cref="LeaseRenewal.Next"/> again, at once. It may take a checkpoint from the lessor, and checkpoints must enter the log in the order in which they
    /// were taken: no other may be taken between that call and the proposal.
    /// </summary>
    public sealed record Promise : LeaseRenewalStep
    {
        internal static readonly Promise Instance = new();
    }

    /// <summary>A command that must be committed and applied first. Then <see cref="LeaseRenewal.Recorded(bool)"/>.</summary>
    /// <param name="Checkpoint">The command.</param>
    public sealed record Record(LeaseCheckpoint Checkpoint) : LeaseRenewalStep;

    /// <summary>The end: the holder is told.</summary>
    /// <param name="TtlSeconds">Time to live in seconds from when the holder asked; 0 when there is no such lease; null when this member cannot say, and the
    /// holder must ask the leader again.</param>
    public sealed record Answer(long? TtlSeconds) : LeaseRenewalStep;

    /// <summary>The end: the caller may not keep the lease alive.</summary>
    /// <param name="Error">Why.</param>
    public sealed record Refuse(StoreError Error) : LeaseRenewalStep;
}
