using Veche.Raft;

namespace Veche.Replica;

/// <summary>Settings of one member. All have defaults but <see cref="Raft"/>.</summary>
internal sealed record ReplicaOptions
{
    /// <summary>Settings of the protocol.</summary>
    public required RaftOptions Raft { get; init; }

    /// <summary>Which commands a witness gets whole (<see cref="IStateMachine.IsForWitnesses"/>). Default null: none.</summary>
    public Func<ReadOnlyMemory<byte>, bool>? IsForWitnesses { get; init; }

    /// <summary>Most commands put into the log by one write. Default 1024, at least 1.</summary>
    public int MaxCommandsPerWrite { get; init; } = 1024;

    /// <summary>Most bytes of commands put into the log by one write (one command is always allowed). Default 4 MiB.</summary>
    public int MaxBytesPerWrite { get; init; } = 4 << 20;

    /// <summary>
    /// How many writes of proposals a leader has under way before the next commands wait and gather. Default 1: the next batch
    /// gathers exactly while the disk syncs the last, which is a linger that costs an idle system nothing. At least 1.
    /// </summary>
    public int MaxProposalWritesInFlight { get; init; } = 1;

    /// <summary>
    /// The same for commands that are to be acknowledged from memory (<see cref="AckStage.Received"/>): a caller that skips its own sync should not
    /// wait for that of the previous batch. Default 64, at least 1.
    /// </summary>
    public int MaxUnsyncedProposalWritesInFlight { get; init; } = 64;

    /// <summary>
    /// Most entries that a leader watches over for the sake of their <see cref="AckRule"/>; beyond that the oldest are not acknowledged any
    /// more. Default 65,536, at least 1.
    /// </summary>
    public int MaxPendingAcknowledgements { get; init; } = 65_536;

    /// <summary>Most bytes of commands waiting at this member (for a leader, or for the log) before more are refused. Default 64 MiB.</summary>
    public long MaxWaitingBytes { get; init; } = 64 << 20;

    /// <summary>
    /// How many commands may wait at this member for a leader or for the log. Further ones are refused at once, which keeps the wait short.
    /// Default 32,768, at least 1.
    /// </summary>
    public int MaxWaitingCommands { get; init; } = 32 << 10;

    /// <summary>Most entries handed to the state machine at once. Default 1024, at least 1.</summary>
    public int MaxEntriesPerApply { get; init; } = 1024;

    /// <summary>Most bytes handed to the state machine at once (one entry is always allowed). Default 8 MiB.</summary>
    public int MaxBytesPerApply { get; init; } = 8 << 20;

    /// <summary>
    /// Bytes of recent entries kept in memory for followers and for the state machine; up to four times as many while committed ones wait for the
    /// state machine. Default 16 MiB.
    /// </summary>
    public long EntryCacheBytes { get; init; } = 16 << 20;

    /// <summary>A linearizable read that was not answered is asked again after this. Default 500 ms.</summary>
    public int ReadRetryMs { get; init; } = 500;

    /// <summary>
    /// Entries applied since the last snapshot (or flush) after which the next is taken and the log compacted. Default 100,000, as
    /// etcd's <c>--snapshot-count</c>.
    /// </summary>
    public long SnapshotEntries { get; init; } = 100_000;

    /// <summary>Bytes of log entries after which a snapshot (or flush) is taken whatever their number. Default 64 MiB.</summary>
    public long SnapshotBytes { get; init; } = 64 << 20;

    /// <summary>
    /// The log has an external reader: entries are dropped only once they have been taken (<see cref="ReplicaInput.LogTaken"/>). Default false.
    /// </summary>
    public bool LogIsRead { get; init; }

    /// <summary>Entries kept in the log behind a snapshot, so that a slow follower rarely needs one. Default 5,000.</summary>
    public long TrailingEntries { get; init; } = 5_000;

    /// <summary>
    /// Most bytes of entries kept in the log behind a snapshot: a log is read when a member starts, so large entries must not make it
    /// long. Default 32 MiB, at least 0.
    /// </summary>
    public long TrailingBytes { get; init; } = 32 << 20;

    /// <summary>
    /// True when the state machine survives a crash by itself (see <see cref="IStateMachine.DurableIndex"/>): it is flushed instead
    /// of written to a snapshot file.
    /// </summary>
    public bool StateIsDurable { get; init; }

    /// <summary>From a host that saves <see cref="ReplicaOutput.Lineage"/>. Its <see cref="RaftOptions.Seed"/> must be random at each start: it is the run id.</summary>
    internal Forks.Lineage? SavedLineage { get; init; }

    /// <summary>A test moves the clock, so its jumps say nothing of how fast disks and links are.</summary>
    internal bool HasManualClock { get; init; }

    internal long HealthTimeoutNs => HealthTimeoutNsOf(Raft.ElectionTimeoutMs);

    /// <summary>The only voter of an existing log waits for <see cref="ReplicaInput.Suspend"/>, so that its host can look for a cluster that has gone on.</summary>
    internal bool StartsSuspendedWhenAlone { get; init; }

    /// <summary>How far the state survives a crash, when the host has applied further entries before the start; null otherwise.</summary>
    internal long? SavedIndex { get; init; }

    /// <summary>The election timeout, but at least a second: shorter hiccups are usual on any machine.</summary>
    internal static long HealthTimeoutNsOf(int electionTimeoutMs) => Math.Max(1000, electionTimeoutMs) * 1_000_000L;
}
