namespace Veche.Raft;

/// <summary>
/// What a member knows besides its log, its writes and its role. All of it is plain values, so one assignment copies it: a member that is explored differs from
/// the real one in nothing that stands here.
/// </summary>
internal struct OwnState(ulong seed, long nowNs)
{
    public SplitMix64 Random = new(seed);
    public long NowNs = nowNs;

    /// <summary>See <see cref="RaftCore.Term"/>.</summary>
    public long Term;

    /// <summary>See <see cref="RaftCore.Vote"/>.</summary>
    public MemberId Vote;

    /// <summary>Number of the write that made term and vote durable, or will.</summary>
    public long HardStateWrite;

    /// <summary>See <see cref="RaftCore.CommitIndex"/>.</summary>
    public long CommitIndex;

    /// <summary>The last copied index that a leader has reported.</summary>
    public long CopiedIndex;

    public long HeardLeaderNs = long.MinValue;

    /// <summary>Since a leader was last heard: who may lead and lacks what this member, which may not, holds.</summary>
    public MemberId WaitsForUs;

    /// <summary>Election timeouts in a row without a leader, at a member that is not to lead.</summary>
    public int TimeoutsUnled;

    /// <summary>The last term in which the member may have promised what it has lost; null unless it recovers.</summary>
    public long? LostThroughTerm;

    /// <summary>Those that it has found without a comparison.</summary>
    public Ailments Ailments;

    /// <summary>See <see cref="RaftCore.Comparison"/>.</summary>
    public PeerComparison Comparison;

    /// <summary>When it voted in, or learned of, an election whose winner it has not heard from.</summary>
    public long? VotedNs;

    /// <summary>Since when a quorum would elect this member with its empty log, and no voter has refused.</summary>
    public long? CouldFoundSinceNs;

    /// <summary>Null unless <see cref="RaftCore.IsCopy"/>. For each voter that has shown it, a position that its log does not pass.</summary>
    public System.Collections.Immutable.ImmutableDictionary<MemberId, LogPosition>? OtherLogs;

    public bool IsApplyStalled;

    /// <summary>See <see cref="RaftCore.FailoverTerm"/>.</summary>
    public long FailoverTerm;

    /// <summary>A term whose leader has said that it never reads by lease; 0 for none.</summary>
    public long LeaselessTerm;

    /// <summary>Until then a leader's lease may rest on this member, whatever its own settings.</summary>
    public long PromisedUntilNs = long.MinValue;

    /// <summary>See <see cref="RaftCore.PeerTimeouts"/>.</summary>
    public (int ShortestMs, int LongestMs) PeerTimeouts = (int.MaxValue, 0);

    /// <summary>The leader whose loss began an ordered pre-vote here, until it answers or there is a leader again.</summary>
    public MemberId LostLeader;

    /// <summary>When a leader repeats its <see cref="FailoverNotice"/>.</summary>
    public long NoticeDueNs;

    /// <summary>Ticks in a row that came late.</summary>
    public int LateTicks;

    /// <summary>When the last step wanted to be called again.</summary>
    public long DeadlineNs = long.MaxValue;

    /// <summary>An unhealthy member counts as healthy again after this.</summary>
    public long WellAfterNs;

    /// <summary>Elections that an unhealthy member has left to the others.</summary>
    public int TimeoutsSatOut;

    /// <summary>The last term in which this member, as leader, found a preferred member unhealthy; how many such terms there were; and the time.</summary>
    public (long Term, int Terms, long AtNs) PreferredUnhealthy;
}
