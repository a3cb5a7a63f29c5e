using static Veche.Server.Options.Settings.SettingForm;
using static Veche.Server.Options.Settings.SettingGroup;

namespace Veche.Server.Options.Settings;

/// <summary>Logs, metrics and trails.</summary>
internal static class ObservabilitySettings
{
    public static readonly IReadOnlyList<Setting> All =
    [
        new("log-level", Text, Observability, "3.4", "debug, info, warn or error (default: info)"),
        new("debug", Switch, Observability, "3.4", "the same as --log-level=debug"),
        new("log-format", Text, Observability, "3.6", "json or console (default: json for a member started as etcd, else console)"),
        new("log-outputs", List, Observability, "3.4", "where logs go: default, stderr, stdout, or the path of a file (default: default, which is stderr)")
            { Aliases = ["log-output"] },
        new("metrics", Text, Observability, "3.4", "basic, or extensive for a histogram of each gRPC method (default: basic)"),
        new("listen-metrics-urls", List, Observability, "3.4", "additional URLs that serve only /metrics, /health, /livez and /readyz"),
        new("veche-ui", Switch, Observability, null, "serve the dashboard at /ui; false disables it (default: true)") { See = "dashboard.md" },
        new("veche-canary-interval", Duration, Observability, null,
            "how often this member writes a canary value and reads it back, at least 100ms; 0s disables it (default: 0s)") { See = "integrity.md" },
        new("veche-canary-prefix", Text, Observability, null, "key prefix of the canaries; the member's ID follows it (default: veche/canary/)"),
        new("veche-audit-dir", Text, Observability, null,
            "directory of this member's audit trail: one line for every log entry, without gaps (default: no trail)") { See = "integrity.md" },
    ];
}
