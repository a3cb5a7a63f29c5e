using Veche.Server.Limits;
using Veche.Server.Options.Settings;
using Veche.Server.Options.Sources;
using Veche.Server.Semantics;

namespace Veche.Server.Options.Binding;

/// <summary>Makes options of what was given.</summary>
internal sealed class OptionsBinder(IReadOnlyDictionary<string, GivenValue> given, List<string> warnings)
{
    private static readonly ServerOptions Defaults = new();

    private readonly SettingValues _values = new(given);

    /// <exception cref="OptionException">A value makes no sense.</exception>
    public ServerOptions Bind()
    {
        // Without quotes, YAML's off is false.
        if (_values.Text("proxy", "off").ToUpperInvariant() is not ("OFF" or "FALSE"))
        {
            throw new OptionException($"{_values.Shown("proxy")} asks for etcd's v2 proxy, which is not supported; "
                + "for the v3 API run 'etcd gateway' or 'etcd grpc-proxy'");
        }

        var options = new ServerOptions
        {
            Name = _values.Text("name", Defaults.Name),
            DataDirectory = _values.Path("data-dir") ?? _values.Text("name", Defaults.Name) + ".veche",
            Memory = _values.Switch("memory"),
            ParentProcessId = _values.Has("parent-pid") ? (int)_values.Number("parent-pid", 0, 1, int.MaxValue) : null,
        };
        options = new AddressBinder(_values, warnings).Bind(options);
        options = Cluster(options);
        options = new DiscoveryBinder(_values).Bind(options);
        options = Timing(options);
        options = new AutopilotBinder(given, warnings).Bind(options);
        options = Storage(options);
        options = Checks(options);
        options = new TlsBinder(_values).Bind(options);
        options = Users(options);
        options = ReadsAndWrites(options);
        options = Observability(options);
        warnings.AddRange(((string?[])[options.DataDirectory, options.WalDirectory, options.AuditDirectory, options.Archive])
            .Where(static path => path is ['~'] or ['~', '/', ..])
            .Select(static path => $"'{path}' is not in the home directory: {Path.GetFullPath(path!)} exists, and is used. Write that path, or move it"));
        return options with
        {
            Ignored = [.. _values.Names.Where(static name => SettingTable.Find(name)!.IsIgnored).Order(StringComparer.Ordinal)],
            Warnings = warnings,
        };
    }

    private ServerOptions Cluster(ServerOptions options) => options with
    {
        InitialClusterToken = _values.Text("initial-cluster-token", Defaults.InitialClusterToken),
        JoinExisting = _values.Choice("initial-cluster-state", "new", "new", "existing") == "existing",
        InitialQuorums = new Raft.QuorumSizes(QuorumSize("veche-election-quorum"), QuorumSize("veche-commit-quorum")),
        InitialWitnesses = [.. _values.List("veche-initial-witnesses", []).Distinct(StringComparer.Ordinal)],
        Witness = _values.Switch("witness"),
        ForceNewCluster = _values.Switch("force-new-cluster"),
        NoBumpRevision = _values.Switch("veche-no-bump-revision"),
        ForceNewClusterAlthoughOthersRun = _values.Switch("veche-force-new-cluster-although-others-run"),
        StrictReconfigCheck = _values.Switch("strict-reconfig-check", Defaults.StrictReconfigCheck),
        MaxLearners = (int)_values.Number("max-learners", Defaults.MaxLearners, 1, 100),
        Zone = _values.Text("veche-zone", Defaults.Zone),

        // etcd's tags and images have a "v" in front.
        ReportedEtcdVersion = _values.Text("veche-etcd-version", Defaults.ReportedEtcdVersion).Trim().TrimStart('v'),
    };

    private int QuorumSize(string name) => (int)_values.Number(name, 0, 0, Raft.Configuration.MaxMembers);

    private ServerOptions Timing(ServerOptions options) => options with
    {
        HeartbeatIntervalMs = _values.Milliseconds("heartbeat-interval", Defaults.HeartbeatIntervalMs, 1, 10_000),
        ElectionTimeoutMs = _values.Milliseconds("election-timeout", Defaults.ElectionTimeoutMs, 10, 50_000),
        LeaderStallMs = _values.Has("veche-leader-stall-ms") ? _values.Milliseconds("veche-leader-stall-ms", 0, 0, 600_000) : null,
        WatchProgressInterval = _values.Interval("watch-progress-notify-interval", Defaults.WatchProgressInterval),
        GrpcKeepAliveMinTime = _values.Timeout("grpc-keepalive-min-time", Defaults.GrpcKeepAliveMinTime),
        GrpcKeepAliveInterval = _values.Timeout("grpc-keepalive-interval", Defaults.GrpcKeepAliveInterval),
        GrpcKeepAliveTimeout = _values.Timeout("grpc-keepalive-timeout", Defaults.GrpcKeepAliveTimeout),
    };

    private ServerOptions Storage(ServerOptions options) => options with
    {
        WalDirectory = _values.Path("wal-dir"),
        SnapshotCatchUpEntries = _values.Number("snapshot-catchup-entries", Defaults.SnapshotCatchUpEntries, 0, long.MaxValue),
        SnapshotCount = _values.Number("snapshot-count", Defaults.SnapshotCount, 1, long.MaxValue),
        QuotaBackendBytes = _values.Number("quota-backend-bytes", Defaults.QuotaBackendBytes, long.MinValue, long.MaxValue),
        AutoCompaction = AutoCompaction.Parse(
            _values.Choice("auto-compaction-mode", "periodic", "periodic", "revision"),
            _values.Text("auto-compaction-retention", "0")),
        MaxRequestBytes = (int)_values.Number("max-request-bytes", Defaults.MaxRequestBytes, 1024, 64 << 20),
        MaxTransactionOperations = (int)_values.Number("max-txn-ops", Defaults.MaxTransactionOperations, 1, 1 << 20),
        MaxConcurrentStreams = (int)Math.Min(_values.Number("max-concurrent-streams", Defaults.MaxConcurrentStreams, 1, uint.MaxValue), int.MaxValue),
        ClientMemoryBytes = _values.Has("veche-client-memory-bytes")
            ? _values.Number("veche-client-memory-bytes", 0, MemoryBudget.MinTransitBytes, long.MaxValue >> 2)
            : null,
        CacheBytes = _values.Has("veche-cache-bytes") ? _values.Number("veche-cache-bytes", 0, MemoryBudget.MinCacheBytes, long.MaxValue >> 2) : null,
        KestrelOnly = _values.Switch("veche-kestrel-only"),
        WriteDelayBoundMs = _values.Milliseconds("veche-write-delay-bound-ms", Defaults.WriteDelayBoundMs, 0, 60_000),
        BootstrapDefragThresholdMegabytes = _values.Number("bootstrap-defrag-threshold-megabytes", 0, 0, long.MaxValue >> 20),
    };

    private ServerOptions Checks(ServerOptions options)
    {
        var features = new FeatureGates(_values);
        TimeSpan compactHashCheckTime = _values.Duration("compact-hash-check-time", Defaults.CompactHashCheckTime);
        return options with
        {
            StateHashInterval = _values.Interval("state-hash-interval", Defaults.StateHashInterval, orNever: true),
            CorruptCheckTime = _values.Duration("corrupt-check-time", Defaults.CorruptCheckTime),
            CompactHashCheckTime = compactHashCheckTime > TimeSpan.Zero
                ? compactHashCheckTime
                : throw new OptionException($"{_values.Shown("compact-hash-check-time")} must be greater than 0; to disable the check, do not enable it"),
            InitialCorruptCheck = features.IsOn("InitialCorruptCheck", "experimental-initial-corrupt-check"),
            CompactHashCheckEnabled = features.IsOn("CompactHashCheck", "experimental-compact-hash-check-enabled"),
            StopGrpcServiceOnDefrag = features.IsOn("StopGRPCServiceOnDefrag", "experimental-stop-grpc-service-on-defrag"),
            PriorityRequest = features.IsOn("PriorityRequest"),
        };
    }

    private ServerOptions Users(ServerOptions options) => options with
    {
        AuthToken = _values.Text("auth-token", Defaults.AuthToken),
        AuthTokenTtl = _values.Seconds("auth-token-ttl", Defaults.AuthTokenTtl, 1, 366 * 24 * 3600),
        BcryptCost = (int)_values.Number("bcrypt-cost", Defaults.BcryptCost, 4, 31),
        ClientCertificateAuth = _values.Switch("client-cert-auth"),
    };

    private ServerOptions ReadsAndWrites(ServerOptions options) => options with
    {
        ReadRules = Rules(),
        LeaseClockDriftMs = _values.Has("veche-lease-clock-drift-ms") ? _values.Milliseconds("veche-lease-clock-drift-ms", 0, 0, 50_000) : null,
        WriteConcern = _values.Text("veche-write-concern", Defaults.WriteConcern),
        Profiles = _values.Text("veche-profile", Defaults.Profiles),
        PrefixProfiles = _values.Text("veche-prefix-profile", Defaults.PrefixProfiles),
    };

    private ReadRules Rules()
    {
        try
        {
            return ReadRules.Parse(_values.Text("veche-read-rules", string.Empty), _values.Text("veche-read-concern", string.Empty));
        }
        catch (FormatException exception)
        {
            throw new OptionException($"--veche-read-concern or --veche-read-rules: {exception.Message}");
        }
    }

    private ServerOptions Observability(ServerOptions options) => options with
    {
        LogLevel = _values.Choice("log-level", _values.Switch("debug") ? "debug" : Defaults.LogLevel, "debug", "info", "warn", "error", "panic", "fatal"),
        LogFormat = _values.Choice("log-format", Defaults.LogFormat, "json", "console"),
        LogOutputs = [.. _values.List("log-outputs", Defaults.LogOutputs).Select(output => Paths.Expand(output, _values.Shown("log-outputs")))],
        ExtensiveMetrics = _values.Choice("metrics", "basic", "basic", "extensive") == "extensive",
        ListenMetricsUrls = _values.Urls("listen-metrics-urls", []),
        EnablePprof = _values.Switch("enable-pprof"),
        ServesDashboard = _values.Switch("veche-ui", Defaults.ServesDashboard),
        CanaryInterval = _values.Interval("veche-canary-interval", Defaults.CanaryInterval, orNever: true),
        CanaryPrefix = _values.Text("veche-canary-prefix", Defaults.CanaryPrefix),
        AuditDirectory = _values.IsNamed("veche-audit-dir") ? _values.Path("veche-audit-dir") ?? string.Empty : null,
        Archive = _values.IsNamed("veche-archive") ? _values.Path("veche-archive") ?? string.Empty : null,
        ArchiveInterval = _values.Interval("veche-archive-interval", Defaults.ArchiveInterval),
        ArchiveRetention = _values.Duration("veche-archive-retention", Defaults.ArchiveRetention),
        ArchiveKeyFile = _values.IsNamed("veche-archive-key-file") ? _values.Path("veche-archive-key-file") ?? string.Empty : null,
    };
}
