namespace Veche.Raft;

/// <summary>
/// Voters without data (Paris and Long, 1986: voting with witnesses). A witness stores each entry's index and term, but not its payload.
/// It counts for elections and commits like any voter. It never leads, so it never has to send entries or snapshots.
/// </summary>
internal sealed partial class RaftCore
{
    /// <summary>
    /// The last committed index that, for all this member knows, as many members with data hold durably as a commit needs. Behind <see cref="CommitIndex"/>
    /// where a commit stands on a witness instead of a copy of the data; the same where there are no witnesses. On a leader it is exact, elsewhere
    /// what the leader has last said.
    /// </summary>
    public long CopiedIndex =>
        Configuration.Witnesses.Count == 0 ? CommitIndex
        : _state is LeaderState ? Math.Max(_own.CopiedIndex, Math.Min(CommitIndex, Configuration.DataQuorumIndex(_matchOf)))
        : _own.CopiedIndex;

    /// <summary>
    /// On a leader, the voters with data that may lack an entry of which a witness knows, and so would not get its vote. Empty elsewhere, and without witnesses.
    /// </summary>
    public IReadOnlyList<MemberId> BehindWitnesses => Configuration.Witnesses.Count > 0 && _state is LeaderState leader ? DataVotersBehind(leader) : [];

    private MemberId[] DataVotersBehind(LeaderState leader) =>
        [.. leader.Followers.Where(follower => IsDataVoter(follower) && follower.Match < leader.WitnessedIndex).Select(static follower => follower.Member)];

    private bool IsDataVoter(Progress follower) => !follower.IsWitness && Configuration.IsVoter(follower.Member);

    private long CopiedFor(long commit) => Configuration.Witnesses.Count == 0 ? 0 : Math.Min(commit, CopiedIndex);

    /// <summary>
    /// A witness gets what would be committed if all witnesses had it; others get everything. Where a witness knew of an entry that nobody has who may lead
    /// (its leader has lost it in a crash, is being removed, or is gone for good), it could vote for nobody, and where its vote is needed, nobody would lead
    /// any more. So as many members with data hold what it knows of as hold what is committed with its help, and the loss that brings elections to an end is
    /// one that loses what was committed.
    /// </summary>
    private long LastFor(Progress follower) => follower.IsWitness ? Math.Min(LastPosition.Index, ForWitnesses()) : LastPosition.Index;

    /// <summary>
    /// A witness does not overtake a follower that keeps up, until the members with data have committed the entry by themselves. It could not vote for that
    /// follower, so a cluster of two and a witness would not survive its leader.
    /// </summary>
    private long ForWitnesses()
    {
        var leader = (LeaderState)_state;
        long index = Configuration.QuorumIndex(member => Configuration.IsWitness(member) ? long.MaxValue : _matchOf(member));
        foreach (Progress follower in leader.Followers)
        {
            if (IsDataVoter(follower) && follower.State == ReplicationState.Replicate && follower.Match >= leader.OverdueIndex)
            {
                index = Math.Min(index, follower.Match);
            }
        }

        return Math.Max(index, Configuration.DataQuorumIndex(_matchOf));
    }

    /// <summary>At each check of the quorum: witnesses stand in for the followers that have not kept up since the last.</summary>
    private void ReleaseToWitnesses(LeaderState leader)
    {
        if (Configuration.Witnesses.Count > 0)
        {
            leader.OverdueIndex = leader.LastIndexAtCheck;
            leader.LastIndexAtCheck = LastPosition.Index;
            SendToWitnesses(leader);
        }
    }

    /// <summary>To be called when the match index of a member with data has grown.</summary>
    private void SendToWitnesses(LeaderState leader)
    {
        if (Configuration.Witnesses.Count == 0 || !ReferenceEquals(_state, leader))
        {
            return;
        }

        foreach (Progress follower in leader.Followers)
        {
            if (follower.IsWitness)
            {
                SendAppends(follower);
            }
        }
    }

    /// <summary>
    /// A member that holds no data while the others count it as a copy would make commits of what is nowhere, and one that keeps data while the others send it
    /// none would take gaps for entries. Both stop before they acknowledge anything.
    /// </summary>
    private void RequireOwnKind(AppendRequest append)
    {
        if (append.ForWitness != _options.IsWitness)
        {
            throw WrongKind();
        }
    }

    private void RequireOwnKind(Configuration configuration)
    {
        if (configuration.Contains(Id) && configuration.IsWitness(Id) != _options.IsWitness)
        {
            throw WrongKind();
        }
    }

    private Configuration OfOwnKind(Configuration configuration)
    {
        RequireOwnKind(configuration);
        return configuration;
    }

    private InvariantBrokenException WrongKind() => new(Configuration.WrongKind($"Member {Id}", _options.IsWitness));
}
