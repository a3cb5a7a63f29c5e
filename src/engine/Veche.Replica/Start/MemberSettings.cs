using Veche.Log;
using Veche.Raft;

namespace Veche.Replica.Start;

/// <summary>All that a host can choose about a start. <c>ReplicaHostOptions</c> explains the settings that it shares with this.</summary>
internal sealed record MemberSettings
{
    /// <summary>A member whose log begins without members joins a cluster.</summary>
    public required LogOptions Log { get; init; }

    /// <summary>Random at each start.</summary>
    public required ulong Seed { get; init; }

    /// <summary>Draws the log's incarnation.</summary>
    public required Func<ulong> Random { get; init; }

    /// <summary>In milliseconds since 1970.</summary>
    public required Func<long> WallClockMs { get; init; }

    /// <summary>Returns when the wall clock shows another second.</summary>
    public required Action AwaitNextSecond { get; init; }

    public required int ElectionTimeoutMs { get; init; }

    public required int HeartbeatIntervalMs { get; init; }

    public required int? LeaseClockDriftBoundMs { get; init; }

    public required int? StallBoundMs { get; init; }

    public required long SnapshotEntries { get; init; }

    public required long SnapshotBytes { get; init; }

    public required long TrailingEntries { get; init; }

    public required long EntryCacheBytes { get; init; }

    public QueueLimits Queues { get; init; } = QueueLimits.Largest;

    /// <inheritdoc cref="RaftOptions.FoundingWaitMs"/>
    public int? FoundingWaitMs { get; init; }

    /// <inheritdoc cref="RaftStart.IsCopy"/>
    public bool IsCopy { get; init; }

    public bool IsWitness { get; init; }

    public bool HasManualClock { get; init; }

    public bool HasAutopilot { get; init; }

    public bool LogIsRead { get; init; }

    public bool LogOutlivesProcess { get; init; } = true;

    public bool ForceNewCluster { get; init; }

    public ReadOnlyMemory<byte> ForceNewClusterContext { get; init; }

    public bool StateIsLost { get; init; }

    public bool VerifiesReplay { get; init; } = true;

    public bool IsolatesFailures { get; init; }

    public StateComparison StateComparison { get; init; }

    public MemberId Id => Log.Identity.MemberId;

    public bool Join => Log.InitialBase.Configuration.AllMembers.Count == 0;
}
