using static Veche.Server.Options.Settings.SettingForm;
using static Veche.Server.Options.Settings.SettingGroup;

namespace Veche.Server.Options.Settings;

/// <summary>Data, its size and its checks; what reads show and writes wait for.</summary>
internal static class StorageSettings
{
    public static readonly IReadOnlyList<Setting> All = [.. StorageRows(), .. ArchiveRows(), .. CheckRows()];

    private static Setting[] StorageRows() =>
    [
        new("wal-dir", Text, Storage, "3.4", "directory of the log (default: in the data directory)"),
        new("snapshot-count", Number, Storage, "3.4", "entries between two snapshots (default: 100000)"),
        new("snapshot-catchup-entries", Number, Storage, "3.5", "log entries kept for slow followers; those further behind get a snapshot (default: 5000)")
            { Aliases = ["experimental-snapshot-catchup-entries", "experimental-snapshot-catch-up-entries"] },
        new("quota-backend-bytes", Number, Storage, "3.4", "storage quota in bytes; 0 for 2 GiB, negative for no quota (default: 0)"),
        new("auto-compaction-mode", Text, Storage, "3.4", "periodic or revision (default: periodic)"),
        new("auto-compaction-retention", Text, Storage, "3.4", "history to keep: hours or a duration, or revisions; 0 keeps all (default: 0)"),
        new("max-request-bytes", Number, Storage, "3.4", "maximum request size in bytes (default: 1572864)"),
        new("max-txn-ops", Number, Storage, "3.4", "maximum operations in each list of a transaction (default: 128)"),
        new("max-concurrent-streams", Number, Storage, "3.4", "maximum concurrent streams per connection (default: 10000)"),
        new("veche-client-memory-bytes", Number, Storage, null,
            "maximum bytes of requests and responses in memory; connections and open calls get three times that (default: a quarter of the heap)")
        {
            See = "design/http2.md",
        },
        new("veche-cache-bytes", Number, Storage, null,
            "bytes of the store's block cache, from 8388608; the other caches follow it (default: 8 to 256 MiB, by the available memory)")
        {
            See = "sizing.md",
        },
        new("veche-kestrel-only", Switch, Storage, null, "serve HTTP/2 through Kestrel alone, which is slower (default: false)") { See = "design/http2.md" },
        new("veche-write-delay-bound-ms", Number, Storage, null,
            "maximum expected wait of a write, in ms; more are refused at once with 'etcdserver: too many requests'; 0 disables it (default: 1000)"),
        new("bootstrap-defrag-threshold-megabytes", Number, Storage, "3.5",
            "defragment at startup if that frees this many megabytes; 0 disables it (default: 0)")
            { Aliases = ["experimental-bootstrap-defrag-threshold-megabytes"] },
        new("experimental-stop-grpc-service-on-defrag", Switch, Storage, "3.5", "serve no gRPC clients while the data is defragmented"),
    ];

    private static Setting[] ArchiveRows() =>
    [
        new("veche-archive", Text, Storage, null,
            "directory or s3://BUCKET/FOLDER of the archive for point-in-time restore; the same on every member (default: no archive)")
            { See = "backup.md" },
        new("veche-archive-interval", Duration, Storage, null, "how often new entries are archived, at least 100ms (default: 5s)"),
        new("veche-archive-retention", Duration, Storage, null, "how far back the archive keeps every point in time, such as 30d; 0s keeps all (default: 0s)"),
        new("veche-archive-key-file", Text, Storage, null, "file with the archive's encryption key: 32 bytes in Base64 (default: not encrypted)"),
    ];

    private static Setting[] CheckRows() =>
    [
        new("state-hash-interval", Duration, Storage, null, "how often members compare their states at the same log index; 0s disables it (default: 10s)"),
        new("corrupt-check-time", Duration, Storage, "3.4", "how often the leader compares the members' states as etcd does; 0s disables it (default: 0s)")
            { Aliases = ["experimental-corrupt-check-time"] },
        new("experimental-initial-corrupt-check", Switch, Storage, "3.4", "compare this member's state with the others' before it serves"),
        new("experimental-compact-hash-check-enabled", Switch, Storage, "3.5", "compare the hashes of compacted revisions"),
        new("compact-hash-check-time", Duration, Storage, "3.5", "how often to compare them (default: 1m)")
            { Aliases = ["experimental-compact-hash-check-time"] },
        new("feature-gates", List, Storage, "3.6",
            "features of etcd 3.6 and 3.7, as Name=true,Name=false; "
            + "CompactHashCheck, InitialCorruptCheck, PriorityRequest and StopGRPCServiceOnDefrag have an effect"),
    ];
}
