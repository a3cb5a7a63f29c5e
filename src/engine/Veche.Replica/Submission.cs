namespace Veche.Replica;

/// <summary>A command on its way into the log.</summary>
/// <param name="Sequence">The proposer's number for it, unique among everything the proposer ever proposes.</param>
/// <param name="DeadlineNs">After this it is dropped instead of proposed, because its caller no longer waits.</param>
/// <param name="Data">The entry's payload: <see cref="CommandHeader"/> and command.</param>
/// <param name="Rule">When to report it in <see cref="ReplicaOutput.Acknowledged"/>. With null, the default, the caller waits until it is applied.</param>
internal readonly record struct Submission(long Sequence, long DeadlineNs, ReadOnlyMemory<byte> Data, AckRule? Rule = null)
{
    /// <summary>It is proposed only by this member as the leader of that term, and never forwarded. Default null: by any leader.</summary>
    public long? OnlyInTerm { get; init; }
}

/// <summary>Why a submission was not proposed. None of these leaves any doubt: it will never take effect.</summary>
internal enum SubmissionRefusal
{
    /// <summary>Its deadline passed while no leader was known.</summary>
    NoLeader,

    /// <summary>Too much is waiting already.</summary>
    TooBusy,

    /// <summary>The member it was forwarded to does not lead, or did not come to it in time. It may be submitted again, under the same number.</summary>
    NotLeading,

    /// <summary>This member is not the leader of <see cref="Submission.OnlyInTerm"/>.</summary>
    LeadershipEnded,
}

/// <summary>A submission that was not proposed.</summary>
/// <param name="Sequence">Which.</param>
/// <param name="Reason">Why.</param>
internal readonly record struct RefusedSubmission(long Sequence, SubmissionRefusal Reason);
