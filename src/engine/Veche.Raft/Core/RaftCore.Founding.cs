namespace Veche.Raft;

/// <summary>
/// The first election. A majority of empty members would elect a leader and serve an empty cluster, although another member has the data: one that was
/// restored alone, or one of a running cluster that they were meant to join. So a member with an empty log wants the pre-vote of every voter.
/// </summary>
internal sealed partial class RaftCore
{
    /// <summary>Called for a pre-vote that has a quorum.</summary>
    private bool MayFound(CandidateState candidate)
    {
        if (LastPosition.Index > 0 || _options.FoundingWaitMs is not { } waitMs
            || Configuration.AllMembers.All(member => !Configuration.IsVoter(member) || candidate.Granted.Contains(member)))
        {
            return true;
        }

        _own.CouldFoundSinceNs = candidate.Denied.Count > 0 ? null : _own.CouldFoundSinceNs ?? _own.NowNs;
        return waitMs != RaftOptions.WaitsForAll && _own.NowNs - _own.CouldFoundSinceNs >= waitMs * 1_000_000L;
    }
}
