using Veche.Archive;
using Veche.Hosting.Archiving;
using Veche.Log;
using Veche.Server.Semantics;

namespace Veche.Server.Options;

/// <summary>How to run one member. Names and defaults are etcd's where etcd has the setting.</summary>
public sealed record ServerOptions
{
    /// <summary>Human-readable name of the member (<c>--name</c>). Default <c>default</c>.</summary>
    public string Name { get; init; } = "default";

    /// <summary>Directory of log and data (<c>--data-dir</c>). Default <c>NAME.veche</c>.</summary>
    public string DataDirectory { get; init; } = "default.veche";

    /// <summary>Keep nothing on disk (<c>--memory</c>); all is lost with the process. Default false.</summary>
    public bool Memory { get; init; }

    /// <summary>Where to listen for clients (<c>--listen-client-urls</c>). Default <c>http://localhost:2379</c>.</summary>
    public IReadOnlyList<Uri> ListenClientUrls { get; init; } = [new("http://localhost:2379")];

    /// <summary>What clients are told (<c>--advertise-client-urls</c>). Default: where it listens.</summary>
    public IReadOnlyList<Uri> AdvertiseClientUrls { get; init; } = [new("http://localhost:2379")];

    /// <summary>Where to listen for the other members (<c>--listen-peer-urls</c>). Default <c>http://localhost:2380</c>.</summary>
    public IReadOnlyList<Uri> ListenPeerUrls { get; init; } = [new("http://localhost:2380")];

    /// <summary>What the other members are told (<c>--initial-advertise-peer-urls</c>). Default: where it listens.</summary>
    public IReadOnlyList<Uri> AdvertisePeerUrls { get; init; } = [new("http://localhost:2380")];

    /// <summary>The first members, by name (<c>--initial-cluster</c>). Default: this one alone.</summary>
    public IReadOnlyList<(string Name, Uri PeerUrl)> InitialCluster { get; init; } = [("default", new("http://localhost:2380"))];

    /// <summary>Keeps clusters apart that have the same addresses (<c>--initial-cluster-token</c>). Default <c>etcd-cluster</c>.</summary>
    public string InitialClusterToken { get; init; } = "etcd-cluster";

    /// <summary>Join a running cluster instead of founding one (<c>--initial-cluster-state existing</c>). Default false.</summary>
    public bool JoinExisting { get; init; }

    /// <summary>
    /// How many of the first members elect and how many commit (<c>--veche-election-quorum</c>, <c>--veche-commit-quorum</c>), the same for all of them; counts
    /// only when the cluster is founded, later it is changed live. Default majorities.
    /// </summary>
    public Raft.QuorumSizes InitialQuorums { get; init; }

    /// <summary>This member is a witness: it votes and holds no data (<c>--witness</c>). The cluster has to know it as one. Default false.</summary>
    public bool Witness { get; init; }

    /// <summary>
    /// Which of the first members are witnesses, by name (<c>--veche-initial-witnesses</c>), the same for all of them; counts only when the
    /// cluster is founded. Default none.
    /// </summary>
    public IReadOnlyList<string> InitialWitnesses { get; init; } = [];

    /// <summary>
    /// Make this member's data a cluster of its own (<c>--force-new-cluster</c>): for when the others are lost for good. It happens once, and again only
    /// after a start without it. Default false.
    /// </summary>
    public bool ForceNewCluster { get; init; }

    /// <summary>
    /// Keep the revision and its history in a forced start, or in the first start on a restore by etcd's tools (<c>--veche-no-bump-revision</c>). Watches of
    /// earlier clients can then miss changes without an error. Default false.
    /// </summary>
    public bool NoBumpRevision { get; init; }

    /// <summary>Set in place of <see cref="ForceNewCluster"/> when an earlier start has carried that out.</summary>
    internal bool ForceNewClusterIsUsedUp { get; init; }

    /// <summary>
    /// With <see cref="ForceNewCluster"/>: do it although other members answer (<c>--veche-force-new-cluster-although-others-run</c>). Default false.
    /// </summary>
    public bool ForceNewClusterAlthoughOthersRun { get; init; }

    /// <summary>
    /// DNS domain whose SRV records name the first members (<c>--discovery-srv</c>); <see cref="InitialCluster"/> does not count then. Default null.
    /// </summary>
    public string? DiscoverySrv { get; init; }

    /// <summary>End of the service in those records (<c>--discovery-srv-name</c>). Default null: none.</summary>
    public string? DiscoverySrvName { get; init; }

    /// <summary>
    /// Where the first members find each other (<c>--discovery-endpoints</c>, <c>--discovery-token</c>); <see cref="InitialCluster"/>
    /// does not count then. Default null.
    /// </summary>
    public DiscoveryService? Discovery { get; init; }

    /// <summary>Has the members found, replace, add and remove each other (<c>--veche-autopilot-*</c>). Default null: off.</summary>
    public AutopilotSettings? Autopilot { get; init; }

    /// <summary>Set by the start, with <see cref="Autopilot"/>.</summary>
    internal Hosting.AutopilotRunner? AutopilotRunner { get; init; }

    /// <summary>Who answers about names; another one than the system's in tests.</summary>
    internal System.Net.IPEndPoint? NameServer { get; init; }

    /// <summary>Refuse membership changes that would leave too few working members (<c>--strict-reconfig-check</c>). Default true.</summary>
    public bool StrictReconfigCheck { get; init; } = true;

    /// <summary>Most learners at once (<c>--max-learners</c>). Default 1.</summary>
    public int MaxLearners { get; init; } = 1;

    /// <summary>Interval of a leader's heartbeats in milliseconds (<c>--heartbeat-interval</c>). Default 100.</summary>
    public int HeartbeatIntervalMs { get; init; } = 100;

    /// <summary>Election timeout in milliseconds (<c>--election-timeout</c>). Default 1000; at least five heartbeats, at most 50000.</summary>
    public int ElectionTimeoutMs { get; init; } = 1000;

    /// <summary>
    /// A leader whose disk or state machine makes no progress for so many milliseconds gives leadership away (<c>--veche-leader-stall-ms</c>). Default null,
    /// for four election timeouts; 0 for never; otherwise at least an election timeout.
    /// </summary>
    public int? LeaderStallMs { get; init; }

    /// <summary>
    /// How often this member writes a canary and reads it back (<c>--veche-canary-interval</c>). Default 0: never. Otherwise at least 100 ms.
    /// </summary>
    public TimeSpan CanaryInterval { get; init; }

    /// <summary>What the keys of canaries begin with; the member's id follows (<c>--veche-canary-prefix</c>). Default <c>veche/canary/</c>.</summary>
    public string CanaryPrefix { get; init; } = "veche/canary/";

    /// <summary>Directory of this member's audit trail (<c>--veche-audit-dir</c>). Default null: there is none.</summary>
    public string? AuditDirectory { get; init; }

    /// <summary>What that directory is on; another one in tests.</summary>
    internal Func<string, IDisk> OpenAuditDisk { get; init; } = static directory => new RealDisk(directory);

    /// <summary>With <see cref="Memory"/>, what the log is kept on; null for a new one. For tests that start a member again.</summary>
    internal MemoryDisk? MemoryDisk { get; init; }

    /// <summary>
    /// The clock of deadlines, election timeouts, leases and tokens. Default <see cref="TimeProvider.System"/>. For tests: while it stands still, nothing
    /// times out or expires and no member starts an election, but heartbeats and retries go on.
    /// </summary>
    public TimeProvider TimeProvider
    {
        get => Clock.Time;
        init => Clock = new Hosting.MemberClock(value);
    }

    /// <summary><see cref="TimeProvider"/>, as it is read.</summary>
    internal Hosting.MemberClock Clock { get; private init; } = Hosting.MemberClock.System;

    /// <summary>Whether this member hears another; null hears everybody. For tests that cut the network.</summary>
    internal Func<Raft.MemberId, bool>? Hears { get; init; }

    /// <summary>Where the cluster's log is archived (<c>--veche-archive</c>). Default null: nowhere.</summary>
    public string? Archive { get; init; }

    /// <summary>How often what is new goes into the archive (<c>--veche-archive-interval</c>). Default 5 s; at least 100 ms.</summary>
    public TimeSpan ArchiveInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>For how long back the archive keeps every point in time (<c>--veche-archive-retention</c>). Default 0: for ever.</summary>
    public TimeSpan ArchiveRetention { get; init; }

    /// <summary>File of the key that the archive is encrypted with (<c>--veche-archive-key-file</c>). Default null: it is not encrypted.</summary>
    public string? ArchiveKeyFile { get; init; }

    /// <summary>How this member identifies itself to its cluster's source and standbys (<c>--veche-source-*</c>). Default: by its own TLS files alone.</summary>
    public SourceOptions Source { get; init; } = new();

    /// <summary>How often what is written; otherwise in tests.</summary>
    internal ArchivePolicy ArchivePolicy { get; init; } = new();

    /// <summary>For tests: when the log stops keeping entries for the archive. Default null: by the member's disk and memory.</summary>
    internal LogBacklog? ArchiveBacklog { get; init; }

    /// <summary>What the archive is on; something else in tests.</summary>
    internal Func<string, IArchiveStorage> OpenArchive { get; init; } = ArchiveLocation.OpenUnbounded;

    /// <summary>How long a call to the archive's storage may go without progress. Default 30 s; less in tests.</summary>
    internal TimeSpan ArchiveTimeout { get; init; } = BoundedStorage.DefaultTimeout;

    /// <summary>
    /// How often the leader has all members hash their state at the same place in the log and compares them (<c>--state-hash-interval</c>). Default 10 s; 0 for
    /// never; otherwise at least 100 ms.
    /// </summary>
    public TimeSpan StateHashInterval { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Entries between two snapshots (<c>--snapshot-count</c>). Default 100,000.</summary>
    public long SnapshotCount { get; init; } = 100_000;

    /// <summary>Entries that are kept behind a snapshot for members that are a little behind (<c>--snapshot-catchup-entries</c>). Default 5,000.</summary>
    public long SnapshotCatchUpEntries { get; init; } = 5_000;

    /// <summary>Largest request in bytes (<c>--max-request-bytes</c>). Default 1.5 MiB.</summary>
    public int MaxRequestBytes { get; init; } = 1536 << 10;

    /// <summary>
    /// Most bytes of data (<c>--quota-backend-bytes</c>), as <c>KeyValueStore.UsedBytes</c> counts them; 0 for 2 GiB, negative for no quota. Default 0.
    /// </summary>
    public long QuotaBackendBytes { get; init; }

    /// <summary>What history the leader compacts away by itself (<c>--auto-compaction-mode</c>, <c>--auto-compaction-retention</c>). Default none.</summary>
    public AutoCompaction AutoCompaction { get; init; } = AutoCompaction.Off;

    /// <summary>Most operations in a list of a transaction (<c>--max-txn-ops</c>). Default 128.</summary>
    public int MaxTransactionOperations { get; init; } = 128;

    /// <summary>Most concurrent streams on a client's connection (<c>--max-concurrent-streams</c>). Default 10,000.</summary>
    public int MaxConcurrentStreams { get; init; } = 10_000;

    /// <summary>
    /// Maximum bytes of requests and responses in memory (<c>--veche-client-memory-bytes</c>). Connections get three times that. At least 16 MiB.
    /// Default null: a quarter of the memory that the process may use.
    /// </summary>
    public long? ClientMemoryBytes { get; init; }

    /// <summary>Takes the place of the heap's limit in the memory budget. Default: none.</summary>
    internal long? HeapBytes { get; init; }

    /// <summary>
    /// Most bytes of the store's block cache (<c>--veche-cache-bytes</c>). At least 8 MiB. Default null: an eighth of what the process may use beyond 128 MiB,
    /// and 256 MiB at most.
    /// </summary>
    public long? CacheBytes { get; init; }

    /// <summary>Serve HTTP/2 through Kestrel alone, without Veche's own front (<c>--veche-kestrel-only</c>). Default false.</summary>
    public bool KestrelOnly { get; init; }

    /// <summary>The limit of the scratch files for requests and responses.</summary>
    internal long MaxScratchBytes { get; init; } = 2L << 30;

    /// <summary>Those files leave so much of the volume free: more than the reserves for puts and for large deletions.</summary>
    internal long ScratchReserveBytes { get; init; } = 256 << 20;

    /// <summary>How long a client may leave a piece of a large range or of a backup unread.</summary>
    internal TimeSpan ResponseStallTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Least weight of what is logged (<c>--log-level</c>): debug, info, warn or error. Default info.</summary>
    public string LogLevel { get; init; } = "info";

    /// <summary>More places to serve <c>/metrics</c> and <c>/health</c> (<c>--listen-metrics-urls</c>). Default none.</summary>
    public IReadOnlyList<Uri> ListenMetricsUrls { get; init; } = [];

    /// <summary>
    /// How often idle watches that asked for it hear how far they are (<c>--watch-progress-notify-interval</c>). Default 10 minutes, at least 100 ms.
    /// </summary>
    public TimeSpan WatchProgressInterval { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>What users show instead of a password (<c>--auth-token</c>): <c>simple</c>, or <c>jwt</c> with its settings. Default <c>simple</c>.</summary>
    public string AuthToken { get; init; } = "simple";

    /// <summary>How long a simple token is good after its last use (<c>--auth-token-ttl</c>, seconds). Default 300 seconds.</summary>
    public TimeSpan AuthTokenTtl { get; init; } = TimeSpan.FromSeconds(300);

    /// <summary>Work in hashing a password, as a power of two (<c>--bcrypt-cost</c>). Default 10; from 4 to 31.</summary>
    public int BcryptCost { get; init; } = 10;

    /// <summary>Take the common name of a client's certificate for its user, where it shows no token (<c>--client-cert-auth</c>). Default false.</summary>
    public bool ClientCertificateAuth { get; init; }

    /// <summary>TLS towards clients; null for none.</summary>
    public TlsFiles? ClientTls { get; init; }

    /// <summary>TLS between members; null for none.</summary>
    public TlsFiles? PeerTls { get; init; }

    /// <summary>
    /// In which zone this member is (<c>--veche-zone</c>); members that fail together are in one. Up to 64 letters, digits, dots, dashes and underscores.
    /// Default none; empty leaves what the cluster knows.
    /// </summary>
    public string Zone { get; init; } = string.Empty;

    /// <summary>
    /// What writes are answered by that come without a concern and whose keys have no profile (<c>--veche-write-concern</c>). Default empty: as in etcd.
    /// </summary>
    public string WriteConcern { get; init; } = string.Empty;

    /// <summary>Names for write concerns (<c>--veche-profile</c>), besides <c>critical</c>, <c>normal</c> and <c>disposable</c>. Default none.</summary>
    public string Profiles { get; init; } = string.Empty;

    /// <summary>Profiles or write concerns for keys with a prefix (<c>--veche-prefix-profile</c>). Default none.</summary>
    public string PrefixProfiles { get; init; } = string.Empty;

    /// <summary>
    /// The default read concern (<c>--veche-read-concern</c>, and by key prefix <c>--veche-read-rules</c>).
    /// Default linearizable, as in etcd.
    /// </summary>
    internal ReadRules ReadRules { get; init; } = ReadRules.None;

    /// <summary>
    /// Most that the members' clocks drift apart in an election timeout, in milliseconds (<c>--veche-lease-clock-drift-ms</c>); the same on every member.
    /// Default null: no reads by lease. Less than the election timeout.
    /// </summary>
    public int? LeaseClockDriftMs { get; init; }

    /// <summary>
    /// Writes that would wait longer are refused at once (<c>--veche-write-delay-bound-ms</c>), in milliseconds at the rate at which writes are completed.
    /// Default 1000; 0 refuses none; at most 60000.
    /// </summary>
    public int WriteDelayBoundMs { get; init; } = 1000;

    /// <summary>How long a request waits for others before its caller is told, in milliseconds: etcd's 5 seconds and two election timeouts.</summary>
    public int RequestTimeoutMs => 5000 + (2 * ElectionTimeoutMs);

    /// <summary>Stop when this process ends (<c>--parent-pid</c>): for those who start members as children. Default null.</summary>
    public int? ParentProcessId { get; init; }

    /// <summary>Origins whose pages may ask, for CORS (<c>--cors</c>). Default none; <c>*</c> for all.</summary>
    public IReadOnlyList<string> Cors { get; init; } = [];

    /// <summary>Host names by which HTTP clients may call a member that has no TLS (<c>--host-whitelist</c>). Default <c>*</c>: all.</summary>
    public IReadOnlyList<string> HostWhitelist { get; init; } = ["*"];

    /// <summary>Metrics include a histogram for each gRPC method (<c>--metrics=extensive</c>). Default false.</summary>
    public bool ExtensiveMetrics { get; init; }

    /// <summary>
    /// Form of log lines (<c>--log-format</c>): <c>json</c> or <c>console</c>. Default empty, not given: json for a member started as
    /// <c>etcd</c>, console otherwise.
    /// </summary>
    public string LogFormat { get; init; } = string.Empty;

    /// <summary>
    /// Where log lines go (<c>--log-outputs</c>): <c>default</c>, <c>stderr</c>, <c>stdout</c> or the paths of files. Default <c>default</c>: standard error.
    /// </summary>
    public IReadOnlyList<string> LogOutputs { get; init; } = ["default"];

    /// <summary>
    /// Least time between two pings of a client (<c>--grpc-keepalive-min-time</c>). Default 5 s. Has no effect: frequent pings close no connection.
    /// </summary>
    public TimeSpan GrpcKeepAliveMinTime { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>A client that was silent for so long is pinged (<c>--grpc-keepalive-interval</c>). Default 2 h; 0 for never.</summary>
    public TimeSpan GrpcKeepAliveInterval { get; init; } = TimeSpan.FromHours(2);

    /// <summary>How long a pinged client has to answer before its connection is closed (<c>--grpc-keepalive-timeout</c>). Default 20 s; 0 for no end.</summary>
    public TimeSpan GrpcKeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Set <c>SO_REUSEPORT</c> on listeners (<c>--socket-reuse-port</c>). Default false.</summary>
    public bool SocketReusePort { get; init; }

    /// <summary>Set <c>SO_REUSEADDR</c> on listeners (<c>--socket-reuse-address</c>). Default false. Has no effect: it is always set.</summary>
    public bool SocketReuseAddress { get; init; }

    /// <summary>
    /// Where to listen for HTTP clients; <see cref="ListenClientUrls"/> then serve gRPC alone (<c>--listen-client-http-urls</c>). Default none.
    /// </summary>
    public IReadOnlyList<Uri> ListenClientHttpUrls { get; init; } = [];

    /// <summary>How often the leader compares the members' states as etcd does (<c>--corrupt-check-time</c>). Default 0: never.</summary>
    public TimeSpan CorruptCheckTime { get; init; }

    /// <summary>How often the leader compares the hashes of compacted revisions (<c>--compact-hash-check-time</c>). Default 1 min.</summary>
    public TimeSpan CompactHashCheckTime { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Compare this member's state with the others' before it serves (<c>--experimental-initial-corrupt-check</c>). Default false.</summary>
    public bool InitialCorruptCheck { get; init; }

    /// <summary>Compare the hashes of compacted revisions (<c>--experimental-compact-hash-check-enabled</c>). Default false.</summary>
    public bool CompactHashCheckEnabled { get; init; }

    /// <summary>Serve no gRPC clients while the data is defragmented (<c>--experimental-stop-grpc-service-on-defrag</c>). Default false.</summary>
    public bool StopGrpcServiceOnDefrag { get; init; }

    /// <summary>
    /// Accept a client's lease revocation while up to 10,000 committed entries wait to be applied; other writes are refused above 5,000
    /// (<c>--feature-gates=PriorityRequest=true</c>). Default false.
    /// </summary>
    public bool PriorityRequest { get; init; }

    /// <summary>
    /// The version of etcd that this member reports to clients, such as 3.6.5 (<c>--veche-etcd-version</c>): 3.4.0 or a later etcd 3. It turns no feature
    /// on or off. Default <see cref="VecheServer.EtcdInterfaceVersion"/>.
    /// </summary>
    public string ReportedEtcdVersion
    {
        get;
        init => field = EtcdVersion.IsReportable(value)
            ? value
            : throw new OptionException($"--veche-etcd-version is three numbers, 3.4.0 or a later etcd 3, such as {EtcdVersion.Server}; not '{value}'");
    }
        = EtcdVersion.Server;

    /// <summary>Defragment at the start when that frees so many megabytes (<c>--bootstrap-defrag-threshold-megabytes</c>). Default 0: never.</summary>
    public long BootstrapDefragThresholdMegabytes { get; init; }

    /// <summary>Serve profiles of Go's runtime (<c>--enable-pprof</c>). Default false. Has no effect: there is none.</summary>
    public bool EnablePprof { get; init; }

    /// <summary>Serve the dashboard at <c>/ui</c> (<c>--veche-ui</c>). Default true.</summary>
    public bool ServesDashboard { get; init; } = true;

    /// <summary>Directory of the log, apart from the data (<c>--wal-dir</c>). Default null: in <see cref="DataDirectory"/>.</summary>
    public string? WalDirectory { get; init; }

    /// <summary>What whoever started the member should know about its settings, a line each.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Settings that were accepted and have no effect here.</summary>
    public IReadOnlyList<string> Ignored { get; init; } = [];
}
