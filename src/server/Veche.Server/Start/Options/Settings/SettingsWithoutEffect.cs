using static Veche.Server.Options.Settings.SettingForm;

namespace Veche.Server.Options.Settings;

/// <summary>What etcd knows and means nothing here, each with the reason.</summary>
internal static class SettingsWithoutEffect
{
    private const string Traces = "no traces are exported";
    private const string Together = "entries committed together are applied in one batch";
    private const string Compaction = "compaction yields to writes automatically";
    private const string Checkpoints = "always on: a lease's remaining TTL is in the log";
    private const string V2 = "there is no v2 API";
    private const string Proxy = "there is no proxy for the v2 API; on and readonly are refused";
    private const string OldEtcd = "etcd ignores it too";

    public static readonly IReadOnlyList<Setting> All =
    [
        GoneIn36("enable-v2", Switch, V2),
        GoneIn36("experimental-enable-v2v3", Text, V2),
        No("v2-deprecation", Text, "3.5", V2),
        GoneIn36("proxy", Text, Proxy),
        GoneIn36("proxy-failure-wait", Number, Proxy),
        GoneIn36("proxy-refresh-interval", Number, Proxy),
        GoneIn36("proxy-dial-timeout", Number, Proxy),
        GoneIn36("proxy-write-timeout", Number, Proxy),
        GoneIn36("proxy-read-timeout", Number, Proxy),
        No("discovery-fallback", Text, "3.4", "a member that finds no cluster exits"),
        No("discovery-proxy", Text, "3.4", "it belongs to --discovery, which is refused"),
        No("discovery-keepalive-time", Duration, "3.6", "every request has its own timeout"),
        No("discovery-keepalive-timeout", Duration, "3.6", "every request has its own timeout"),
        No("discovery-max-request-bytes", Number, "3.6", "requests are small; etcd has it only in the configuration file"),
        No("discovery-max-recv-bytes", Number, "3.6", "responses are small; etcd has it only in the configuration file"),
        No("logger", Text, "3.4", "there is one logger; see --log-format"),
        No("log-package-levels", Text, "3.4", "there is one level; see --log-level"),
        No("enable-log-rotation", Switch, "3.5", "log files are not rotated"),
        No("log-rotation-config-json", Text, "3.5", "log files are not rotated"),
        No("warning-apply-duration", Duration, "3.4", "slow requests are not logged individually", "experimental-warning-apply-duration"),
        No("warning-unary-request-duration", Duration, "3.6", "slow requests are not logged individually", "experimental-warning-unary-request-duration"),
        No("enable-distributed-tracing", Switch, "3.5", Traces, "experimental-enable-distributed-tracing"),
        No("distributed-tracing-address", Text, "3.5", Traces, "experimental-distributed-tracing-address"),
        No("distributed-tracing-service-name", Text, "3.5", Traces, "experimental-distributed-tracing-service-name"),
        No("distributed-tracing-instance-id", Text, "3.5", Traces, "experimental-distributed-tracing-instance-id"),
        No("distributed-tracing-sampling-rate", Number, "3.5", Traces, "experimental-distributed-tracing-sampling-rate"),
        No("enable-pprof", Switch, "3.4", "it serves profiles of Go's runtime; use dotnet-trace and dotnet-counters"),
        No("grpc-keepalive-min-time", Duration, "3.4", "frequent pings close no connection"),
        No("socket-reuse-address", Switch, "3.5", "always on"),
        No("pre-vote", Switch, "3.4", "always on"),
        No("enable-grpc-gateway", Switch, "3.4", "always on"),
        No("initial-election-tick-advance", Switch, "3.4", "a starting member hears from the leader before it campaigns"),
        No("raft-read-timeout", Duration, "3.5", "heartbeats detect dead peer connections"),
        No("raft-write-timeout", Duration, "3.5", "heartbeats detect dead peer connections"),
        No("peer-skip-client-san-verification", Switch, "3.4", "a peer's source address is not checked against its certificate",
            "experimental-peer-skip-client-san-verification"),
        No("unsafe-no-fsync", Switch, "3.4", "every write is synced; --memory keeps nothing on disk"),
        No("max-wals", Number, "3.4", "log segments are deleted when the state on disk covers them"),
        No("max-snapshots", Number, "3.4", "only the newest snapshot file is kept"),
        No("backend-batch-limit", Number, "3.4", Together),
        No("backend-batch-interval", Duration, "3.4", Together),
        No("backend-bbolt-freelist-type", Text, "3.4", "the data is not in bbolt", "experimental-backend-bbolt-freelist-type"),
        No("memory-mlock", Switch, "3.5", "the data is not mapped into memory", "experimental-memory-mlock"),
        No("experimental-txn-mode-write-with-shared-buffer", Switch, "3.5", "transactions have no buffers to share"),
        No("compaction-batch-limit", Number, "3.4", Compaction, "experimental-compaction-batch-limit"),
        No("compaction-sleep-interval", Duration, "3.5", Compaction, "experimental-compaction-sleep-interval"),
        No("experimental-enable-lease-checkpoint", Switch, "3.4", Checkpoints),
        No("experimental-enable-lease-checkpoint-persist", Switch, "3.4", Checkpoints),
        No("downgrade-check-time", Duration, "3.5", "a downgrade is detected without polling", "experimental-downgrade-check-time"),
        No("next-cluster-version-compatible", Switch, "3.4", "data of every etcd version is migrated in the same way"),
        No("grpc-additional-server-options", Text, "3.6", "it is for programs that embed etcd"),
        .. new[] { "cluster-active-size", "cluster-remove-delay", "cluster-sync-interval", "config", "force", "max-result-buffer", "max-retry-attempts",
            "peer-election-timeout", "peer-heartbeat-interval", "retry-interval", "snapshot", "test.coverprofile", "test.outputdir", "v", "vv" }
            .Select(static name => No(name, Switch, "3.4", OldEtcd)),
    ];

    private static Setting No(string name, SettingForm form, string since, string why, params string[] aliases) =>
        new(name, form, SettingGroup.WithoutEffect, since, why) { Aliases = aliases };

    private static Setting GoneIn36(string name, SettingForm form, string why) => No(name, form, "3.4", why) with { Deprecated = ("3.5", "3.6") };
}
