namespace Veche.Raft;

/// <summary>
/// A follower that makes a commit quorum with its leader knows an entry to be committed once both hold it durably. That is a round trip before the leader
/// could tell it, and before the leader knows. So the leader's reads cover what it has announced, and not only what it has committed.
/// </summary>
internal sealed partial class RaftCore
{
    private long ReadIndexOf(LeaderState leader) => Math.Max(CommitIndex, leader.AnnouncedIndex);

    private void AnnounceDurable(LeaderState leader)
    {
        // A read by lease is answered at the commit index.
        if (_options.IsPlainRaft || _options.LeaseClockDriftBoundMs is not null || !IsWorthAnnouncing(leader))
        {
            return;
        }

        foreach (Progress follower in leader.Followers.Where(follower => IsCommitQuorum(Id, follower.Member)))
        {
            leader.AnnouncedIndex = PersistedIndex;
            Send(new DurableNotice(Id, follower.Member, Term, PersistedIndex));
        }
    }

    /// <summary>
    /// Where a quorum is near, reads would wait longer for announced entries than writes gain. Changes of members, and the count of copies beside witnesses,
    /// are left to the leader.
    /// </summary>
    private bool IsWorthAnnouncing(LeaderState leader) =>
        (leader.ShortestRoundNs ?? 0) >= _options.FollowerCommitRoundTripMs * 1_000_000L
        && ReferenceEquals(_state, leader)
        && PersistedIndex > ReadIndexOf(leader)
        && ConfigurationIndex <= CommitIndex
        && Configuration.Witnesses.Count == 0;

    private void OnDurableNotice(DurableNotice notice)
    {
        if (_state is FollowerState follower)
        {
            follower.LeaderDurableIndex = Math.Max(follower.LeaderDurableIndex, notice.Index);
            CommitWithLeader(follower);
        }
    }

    /// <summary>An entry of this term is the leader's own, and so is all before it (Raft §5.3). No other is committed by counting (§5.4.2).</summary>
    private void CommitWithLeader(FollowerState follower)
    {
        long index = Math.Min(follower.LeaderDurableIndex, PersistedIndex);
        if (index > CommitIndex && _trail.TermAt(index) == Term && IsCommitQuorum(follower.Leader, Id))
        {
            CommitIndex = index;
        }
    }

    private bool IsCommitQuorum(MemberId one, MemberId other) => Configuration.HasCommitQuorum(member => member == one || member == other);
}
