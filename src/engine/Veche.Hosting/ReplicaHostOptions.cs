using System.Net;
using System.Net.Security;
using Veche.Hosting.Peers;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>Options of one member.</summary>
public sealed record ReplicaHostOptions
{
    /// <summary>This member's id; not <see cref="MemberId.None"/>.</summary>
    public required MemberId Id { get; init; }

    /// <summary>The cluster's id; not 0. Members and data of other clusters are refused.</summary>
    public required ulong ClusterId { get; init; }

    /// <summary>Directory of log and snapshots; created when missing. Null keeps them in memory: nothing survives the process.</summary>
    public string? DataDirectory { get; init; }

    /// <summary>
    /// The initial members and their addresses. They bootstrap the cluster when the log is new and <see cref="Join"/> is false, and are the first addresses
    /// tried.
    /// </summary>
    public required IReadOnlyDictionary<MemberId, DnsEndPoint> InitialMembers { get; init; }

    /// <summary>The election and commit quorums at bootstrap; ignored later. Must be equal at all initial members. Default majorities.</summary>
    public QuorumSizes InitialQuorums { get; init; }

    /// <summary>The initial members that are witnesses; ignored after bootstrap. Must be equal at all initial members. Default none.</summary>
    public IReadOnlyCollection<MemberId> InitialWitnesses { get; init; } = [];

    /// <summary>
    /// Runs this member as a witness, which votes and holds no data. Its state machine is restored from another member's
    /// <see cref="IStateMachine.CaptureForWitness"/>, and gets only the commands that <see cref="IStateMachine.IsForWitnesses"/> selects. The application must
    /// refuse other requests. Must match the cluster's configuration. Default false.
    /// </summary>
    public bool IsWitness { get; init; }

    /// <summary>Join a running cluster: start with an empty configuration and wait for its leader. Default false.</summary>
    public bool Join { get; init; }

    /// <summary>After this many election timeouts, a majority of <see cref="InitialMembers"/> founds the cluster without the others. Null when it takes all.</summary>
    internal int? FoundingTimeouts { get; init; }

    /// <summary>Called when this member has met a later forced start of its history.</summary>
    internal Action? OnSuperseded { get; init; }

    /// <summary>Where to listen for the other members. Port 0 picks a free one.</summary>
    public required IReadOnlyList<IPEndPoint> Listen { get; init; }

    /// <summary>Socket files to listen at for the other members, which name them as <see cref="SocketFileEndPoint"/>. Default none.</summary>
    public IReadOnlyList<string> ListenFiles { get; init; } = [];

    /// <summary>Sets <c>SO_REUSEPORT</c> on Linux, so that other processes with that option can listen on the same port. Default false.</summary>
    public bool ReusePort { get; init; }

    /// <summary>See <see cref="RaftOptions.ElectionTimeoutMs"/>. Default 1000.</summary>
    public int ElectionTimeoutMs { get; init; } = 1000;

    /// <summary>See <see cref="RaftOptions.HeartbeatIntervalMs"/>. Default 100.</summary>
    public int HeartbeatIntervalMs { get; init; } = 100;

    /// <summary>See <see cref="RaftOptions.LeaseClockDriftBoundMs"/>. Default null: lease reads are off.</summary>
    public int? LeaseClockDriftBoundMs { get; init; }

    /// <summary>
    /// See <see cref="RaftOptions.StallBoundMs"/>. Default null, for four election timeouts; 0 for never. Otherwise not less than
    /// <see cref="ElectionTimeoutMs"/>.
    /// </summary>
    public int? LeaderStallMs { get; init; }

    /// <summary>How long a command or a read waits before it fails. Default 7000 ms (etcd's 5 s and two election timeouts).</summary>
    public int RequestTimeoutMs { get; init; } = 7000;

    /// <summary>
    /// A command that was lost with its leader is proposed again. Where it may have taken effect, it fails with <see cref="OutcomeUnknownException"/> once this
    /// member has applied an entry of the next leader, or has known no leader for an election timeout. When false, it fails two election timeouts after that
    /// entry, or after <see cref="RequestTimeoutMs"/>. Default true.
    /// </summary>
    public bool FailFastOnLeaderChange { get; init; } = true;

    /// <summary>Called by the loop with each write of a leader, before it is sent.</summary>
    internal Action<LogWrite>? LeaderAppends { get; init; }

    /// <summary>
    /// While earlier commands of this member are on their way, a new one waits for them, up to about this long, so that more commands share a sync and a
    /// message. A command that comes alone never waits. Default 5 ms; 0 turns it off, for the lowest latency at more CPU.
    /// </summary>
    public int ProposalLingerMs { get; init; } = 5;

    /// <summary>Largest command in bytes. Default 2 MiB.</summary>
    public int MaxCommandBytes { get; init; } = 2 << 20;

    /// <summary>
    /// While the disk has less free than this, in bytes, writes are refused. Default 128 MiB. Leaves space for the state machine's files and for term and vote.
    /// </summary>
    public long MinFreeDiskBytes { get; init; } = 128 << 20;

    /// <summary>Size of a log segment in bytes. Default 64 MiB.</summary>
    public long LogSegmentBytes { get; init; } = 64 << 20;

    /// <summary>
    /// The rate at which the log is read back in a loop, to find damage early. Data in the page cache is not read from disk. Default 1 MiB; 0 disables it.
    /// </summary>
    public int ScrubBytesPerSecond { get; init; } = 1 << 20;

    /// <summary>See <see cref="ReplicaOptions.SnapshotEntries"/>. Default 100,000.</summary>
    public long SnapshotEntries { get; init; } = 100_000;

    /// <summary>See <see cref="ReplicaOptions.SnapshotBytes"/>. Default 64 MiB.</summary>
    public long SnapshotBytes { get; init; } = 64 << 20;

    /// <summary>See <see cref="ReplicaOptions.TrailingEntries"/>. Default 5,000.</summary>
    public long TrailingEntries { get; init; } = 5_000;

    /// <summary>
    /// See <see cref="ReplicaOptions.LogIsRead"/>; the reader uses <see cref="ReplicaHost.ReadLog"/> and <see cref="ReplicaHost.LogTaken"/>. Default false.
    /// </summary>
    public bool LogIsRead { get; init; }

    /// <summary>See <see cref="ReplicaOptions.EntryCacheBytes"/>. Default 16 MiB.</summary>
    public long EntryCacheBytes { get; init; } = 16 << 20;

    /// <summary>
    /// Decides whether to accept a connecting peer, by its id and <see cref="ReplicaHost.Incarnation"/>. Called from any thread. Null accepts a peer only with
    /// the log that it was first seen with.
    /// </summary>
    public Func<MemberId, ulong, PeerVerdict>? Judge { get; init; }

    /// <summary>What a joining member is told about the cluster (<see cref="ClusterQuery"/>). Null sends nothing.</summary>
    public Func<ReadOnlyMemory<byte>>? Describe { get; init; }

    /// <summary>
    /// Makes this member the only one, after the others are permanently lost. Its uncommitted entries become committed. It takes effect once, and is then
    /// ignored until the member has started without it. Default false.
    /// </summary>
    public bool ForceNewCluster { get; init; }

    /// <summary>The context that the state machine gets with the configuration change of <see cref="ForceNewCluster"/>. Default empty.</summary>
    public ReadOnlyMemory<byte> ForceNewClusterContext { get; init; }

    /// <summary>
    /// The state machine's own files were damaged, and it begins empty: take the whole state from another member
    /// (<see cref="ReplicaHost.Distrust"/>). Default false.
    /// </summary>
    public bool StateIsLost { get; init; }

    /// <summary>
    /// How often the members compare their states; zero for never. The leader skips checks that would take over 1% of its time. Default 10 seconds.
    /// </summary>
    public TimeSpan StateCheckInterval { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How states are compared. Members with different values compare only results. Default <see cref="StateComparison.AnyOrder"/>.</summary>
    public StateComparison StateComparison { get; init; }

    /// <summary>New code is activated only by <see cref="ReplicaHost.ActivateAsync"/>, so the previous build can return. Set it at every member. Default false.</summary>
    public bool HoldsActivation { get; init; }

    /// <summary>
    /// Starts a typed state machine only if it loads the stored state without loss, and replays the log to the original results. False accepts any loaded state
    /// and results. Default true.
    /// </summary>
    public bool VerifiesReplay { get; init; } = true;

    /// <summary>
    /// Turns <see cref="TypedStateMachine.IsolatesFailures"/> on without new code, also for an <see cref="InMemoryStateMachine"/>. Set it at all members, and
    /// keep it. Default false.
    /// </summary>
    public bool IsolatesFailures { get; init; }

    /// <summary>Saves rolled-back entries. Default null: they are discarded.</summary>
    public IRollbackKeeper? Rollbacks { get; init; }

    /// <summary>Mutual TLS between members; null for plain TCP.</summary>
    public PeerTls? Tls { get; init; }

    /// <summary>
    /// The clock of deadlines and election timeouts. Default <see cref="TimeProvider.System"/>. For tests: while it stands still, no call times out and no
    /// member starts an election, but heartbeats and retries go on.
    /// </summary>
    public TimeProvider TimeProvider
    {
        get => Clock.Time;
        init => Clock = new MemberClock(value);
    }

    /// <summary><see cref="TimeProvider"/>, as it is read.</summary>
    internal MemberClock Clock { get; init; } = MemberClock.System;

    internal long ReplicationBytes { get; init; } = Replica.Start.QueueLimits.ShareOf(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    internal Replica.Start.QueueLimits Queues => new(ReplicationBytes, MaxCommandBytes);

    /// <summary>Called before the log is opened. Default: the roster in the file <c>peers</c>.</summary>
    internal Func<ReplicaHostOptions, IDisk, HostLog, IPeerRoster> OpenRoster { get; init; } = PeerFileRoster.Open;

    /// <summary>Calls that the owner of the state machine answers, beside the host's own. Default none.</summary>
    internal IReadOnlyList<PeerCall> Calls { get; init; } = [];

    /// <summary>The state's revision, for messages. Default: it has none.</summary>
    internal Func<long>? Revision { get; init; }

    /// <summary>Has given this member its id, and goes on beside it. Default null.</summary>
    internal AutopilotRunner? Autopilot { get; init; }

    /// <summary>What a member without <see cref="DataDirectory"/> keeps its log on; null for a new one. For tests that start a member again.</summary>
    internal MemoryDisk? MemoryDisk { get; init; }

    /// <summary>
    /// Whether this member hears another. Where it does not, connections are closed without a word, as by a network that is cut.
    /// Null hears everybody. For tests.
    /// </summary>
    internal Func<MemberId, bool>? Hears { get; init; }

    /// <summary>Is given the host when it has started. For tests.</summary>
    internal Action<ReplicaHost>? Started { get; init; }
}

/// <summary>Mutual TLS between members. The delegates run for each connection, so certificates can be renewed while the member runs.</summary>
/// <param name="Server">Returns the certificate and validation options for an incoming connection.</param>
/// <param name="Client">Returns the certificate and validation options for a connection to a host.</param>
public sealed record PeerTls(Func<SslServerAuthenticationOptions> Server, Func<string, SslClientAuthenticationOptions> Client)
{
    /// <summary>
    /// Leaves it to <see cref="Server"/> whether a member that connects needs a certificate. Without one, every process that reaches the port can read and
    /// change the state. Default false: it needs one.
    /// </summary>
    public bool AllowsMembersWithoutCertificate { get; init; }
}
