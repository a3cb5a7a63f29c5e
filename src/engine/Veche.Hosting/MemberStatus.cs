using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Health;

namespace Veche.Hosting;

/// <summary>A snapshot of a member's status.</summary>
public sealed record MemberStatus
{
    /// <summary>The member's Raft role.</summary>
    public required Role Role { get; init; }

    /// <summary>The member's current term.</summary>
    public required long Term { get; init; }

    /// <summary>The leader it knows of, or <see cref="MemberId.None"/>.</summary>
    public required MemberId Leader { get; init; }

    /// <summary>Last index in its log.</summary>
    public required long LastIndex { get; init; }

    /// <summary>The end of its log, as of the loop's last turn.</summary>
    internal LogPosition LastPosition { get; init; }

    /// <summary>Last index known committed.</summary>
    public required long CommitIndex { get; init; }

    /// <summary>Last index applied to the state machine.</summary>
    public required long AppliedIndex { get; init; }

    /// <summary>See <see cref="RaftCore.CopiedIndex"/>: the same as <see cref="CommitIndex"/> where there are no witnesses.</summary>
    public long CopiedIndex { get; init; }

    /// <summary>First index still in the log; entries before it are in a snapshot.</summary>
    public required long FirstIndex { get; init; }

    /// <summary>Why this member counts as unhealthy, by its own measure.</summary>
    public Ailments Ailments { get; init; }

    internal Availability Availability { get; init; }

    /// <summary>How long a call may take at a slow member; null when it is not slow, or cannot tell.</summary>
    internal long? SlowCallMs { get; init; }

    /// <summary>Null while this member knows a leader.</summary>
    internal long? LeaderlessSinceNs { get; init; }

    /// <summary>At any time since this member started.</summary>
    internal bool HasKnownLeader { get; init; }

    /// <summary>Clients that can ask another member are told to.</summary>
    internal bool SendsClientsAway => Availability != Availability.Serving;

    /// <summary>The shortest election timeout that another member has named.</summary>
    internal int ShortestPeerTimeoutMs { get; init; } = int.MaxValue;

    /// <summary>False when calls that need the cluster would only time out.</summary>
    internal bool CanServe => Availability is not (Availability.CutOff or Availability.Behind);

    /// <summary>The monotonic time in nanoseconds since which entries have waited without any commit; null when none wait.</summary>
    public long? UncommittedSinceNs { get; init; }

    /// <summary>The monotonic time in nanoseconds since which committed entries have waited without any being applied; null when none wait.</summary>
    public long? UnappliedSinceNs { get; init; }

    /// <summary>The configuration in force.</summary>
    public required Configuration Configuration { get; init; }

    /// <summary>The entry of <see cref="Configuration"/> is known to be committed.</summary>
    internal bool IsConfigurationCommitted { get; init; }

    /// <summary>See <see cref="Veche.Replica.Replica.MemberAtIndex"/>; null while a leader is known.</summary>
    internal long? MemberAtIndex { get; init; }

    internal Veche.Replica.Forks.Lineage Lineage { get; init; } = Veche.Replica.Forks.Lineage.Empty;

    /// <inheritdoc cref="Veche.Replica.Replica.SettledIndex"/>
    internal long SettledIndex { get; init; }

    /// <inheritdoc cref="Veche.Replica.Replica.ForkedLeader"/>
    internal MemberId ForkedLeader { get; init; }

    /// <inheritdoc cref="Veche.Replica.Replica.IsSuspended"/>
    internal bool IsSuspended { get; init; }

    /// <inheritdoc cref="RaftCore.BehindWitnesses"/>
    internal IReadOnlyList<MemberId> BehindWitnesses { get; init; } = [];

    /// <summary>
    /// True after log damage, until the member has recovered every entry that it may have acknowledged. It takes no part in elections meanwhile.
    /// </summary>
    public bool IsRecovering { get; init; }

    /// <summary>Whether the state may be read. Default trusted.</summary>
    public StateTrust Trust { get; init; }

    /// <summary>At the leader, the replication progress of each other member, ordered by id; otherwise empty.</summary>
    public IReadOnlyList<FollowerStatus> Followers { get; init; } = [];

    internal long ConfigurationIndex { get; init; }

    internal StepContext ContextOf(MemberId self, long nowNs) => new(nowNs, self, Leader, Configuration) { MembersIndex = ConfigurationIndex };
}

/// <summary>A follower as its leader sees it.</summary>
/// <param name="Id">The follower's id.</param>
/// <param name="Match">Last index known to be durable there.</param>
/// <param name="LagBytes">Bytes of log entries it lacks (0 when unknown because they are in a snapshot).</param>
/// <param name="State">"probe", "replicate" or "snapshot".</param>
/// <param name="RecentlyActive">It has answered within an election timeout.</param>
public sealed record FollowerStatus(MemberId Id, long Match, long LagBytes, string State, bool RecentlyActive)
{
    /// <summary>The age of the oldest entry that it lacks, counted from this leader's election at most. Updated with each heartbeat.</summary>
    public TimeSpan LagTime { get; init; }
}
