using static Veche.Server.Options.Settings.SettingForm;
using static Veche.Server.Options.Settings.SettingGroup;

namespace Veche.Server.Options.Settings;

/// <summary>First steps, addresses, cluster, discovery and timing.</summary>
internal static class ClusterSettings
{
    public static readonly IReadOnlyList<Setting> All = [.. First(), .. AddressRows(), .. ClusterRows(), .. DiscoveryRows(), .. TimingRows()];

    private static Setting[] First() =>
    [
        new("name", Text, FirstSteps, "3.4", "human-readable name of this member (default: default)"),
        new("data-dir", Text, FirstSteps, "3.4", "directory of the log and the store (default: NAME.veche)"),
        new("memory", Switch, FirstSteps, null, "keep nothing on disk; all data is lost when the process exits"),
        new("config-file", Text, FirstSteps, "3.4", "YAML file with the same names; flags and environment variables override it"),
        new("parent-pid", Number, FirstSteps, null, "shut down when the process with this ID exits"),
        new("version", Switch, FirstSteps, "3.4", "print the version and exit"),
    ];

    private static Setting[] AddressRows() =>
    [
        new("listen-client-urls", List, Addresses, "3.4",
            "where to listen for clients; unix:// names a socket file (default: http://localhost:2379)"),
        new("advertise-client-urls", List, Addresses, "3.4",
            "URLs at which clients reach this member (default: where it listens); required when --listen-client-urls has 0.0.0.0 or [::]"),
        new("listen-client-http-urls", List, Addresses, "3.4",
            "where to listen for HTTP clients; --listen-client-urls then serves only gRPC (default: none)"),
        new("listen-peer-urls", List, Addresses, "3.4", "where to listen for the other members (default: http://localhost:2380)"),
        new("initial-advertise-peer-urls", List, Addresses, "3.4",
            "URLs at which the other members reach this member (default: where it listens; without --initial-cluster, 0.0.0.0 and [::] mean this machine)"),
        new("socket-reuse-port", Switch, Addresses, "3.5", "set SO_REUSEPORT on listeners"),
        new("cors", List, Addresses, "3.4", "web origins whose pages may call this member, or * for all (default: none)"),
        new("host-whitelist", List, Addresses, "3.4", "Host headers accepted from HTTP clients without TLS (default: *, all)"),
    ];

    private static Setting[] ClusterRows() =>
    [
        new("initial-cluster", List, Cluster, "3.4", "the initial members, as name=url,name=url (default: only this member)"),
        new("initial-cluster-token", Text, Cluster, "3.4", "distinguishes clusters with the same addresses (default: etcd-cluster)"),
        new("initial-cluster-state", Text, Cluster, "3.4", "new, or existing to join a running cluster (default: new)"),
        new("veche-autopilot-size", Number, Cluster, null,
            "turn autopilot on: the members form a cluster of this many voters, and replace, add and remove each other (default: off)")
            { See = "autopilot.md" },
        new("veche-autopilot-seeds", List, Cluster, null, "peer URLs at which autopilot looks for members and spares; every address of a DNS name is asked"),
        new("veche-autopilot-replace-after", Duration, Cluster, null, "how long a member may be silent before a spare replaces it (default: 10m)"),
        new("veche-autopilot-file", Text, Cluster, null, "YAML file with autopilot's size, seeds and replace-after; changes take effect without a restart"),
        new("veche-autopilot-generation", Number, Cluster, null,
            "raise it at every process to stop the cluster for veche recover; data of an earlier generation is kept, and served again only if you recover from it"),
        new("veche-autopilot-insecure", Switch, Cluster, null, "run autopilot without --peer-client-cert-auth; whatever answers at a seed can then join"),
        new("force-new-cluster", Switch, Cluster, "3.4",
            "start a single-member cluster from this member's data when the others are permanently lost; refused while one responds, and done only once"),
        new("veche-force-new-cluster-although-others-run", Switch, Cluster, null,
            "with --force-new-cluster: proceed although other members respond; writes that this member lacks are lost, and the two clusters diverge"),
        new("veche-no-bump-revision", Switch, Cluster, null,
            "keep the revision and its history after --force-new-cluster or etcdutl's restore; running watches can then miss changes without an error"),
        new("strict-reconfig-check", Switch, Cluster, "3.4", "refuse membership changes that would leave too few healthy members (default: true)"),
        new("max-learners", Number, Cluster, "3.6", "maximum number of learners (default: 1)") { Aliases = ["experimental-max-learners"] },
        new("witness", Switch, Cluster, null,
            "this member votes and holds no data; it must have been added as one, or be named in --veche-initial-witnesses")
            { See = "members.md#witnesses" },
        new("veche-initial-witnesses", List, Cluster, null,
            "names of the initial members that are witnesses; the same on every member (default: none)"),
        new("veche-election-quorum", Number, Cluster, null,
            "initial election quorum: votes needed to elect a leader; the same on every member; 0 for a majority (default: 0)")
            { See = "members.md" },
        new("veche-commit-quorum", Number, Cluster, null,
            "initial commit quorum: members that must store a write; the same on every member; 0 for a majority (default: 0)")
            { See = "members.md" },
        new("veche-zone", Text, Cluster, null, "the zone this member is in, for autopilot and write concerns such as zones:2"),
        new("veche-etcd-version", Text, Cluster, null,
            $"the version of etcd that this member reports to clients; it turns no feature on or off (default: {EtcdVersion.Server})")
            { See = "versions.md" },
    ];

    private static Setting[] DiscoveryRows() =>
    [
        new("discovery-srv", Text, SettingGroup.Discovery, "3.4", "DNS domain whose SRV records list the initial members"),
        new("discovery-srv-name", Text, SettingGroup.Discovery, "3.4", "suffix of the SRV service name: _etcd-server-NAME._tcp (default: none)"),
        new("discovery-endpoints", List, SettingGroup.Discovery, "3.6", "endpoints of a running etcd or Veche that acts as the discovery service"),
        new("discovery-token", Text, SettingGroup.Discovery, "3.6",
            "names the new cluster in the discovery service; its size is read from /_etcd/registry/TOKEN/_config/size"),
        new("discovery-dial-timeout", Duration, SettingGroup.Discovery, "3.6", "timeout for connecting to the discovery service (default: 2s)"),
        new("discovery-request-timeout", Duration, SettingGroup.Discovery, "3.6", "timeout for each discovery request (default: 5s)"),
        new("discovery-insecure-transport", Switch, SettingGroup.Discovery, "3.6", "no TLS for endpoints without a scheme (default: true)"),
        new("discovery-insecure-skip-tls-verify", Switch, SettingGroup.Discovery, "3.6", "do not verify the discovery service's certificate; for tests"),
        new("discovery-cacert", Text, SettingGroup.Discovery, "3.6", "CA certificates for the discovery service, PEM (default: the system's)"),
        new("discovery-server-name", Text, SettingGroup.Discovery, "3.6",
            "host name to verify its certificate against (default: the endpoint's); etcd has it only in the configuration file"),
        new("discovery-cert", Text, SettingGroup.Discovery, "3.6", "client certificate for the discovery service, PEM"),
        new("discovery-key", Text, SettingGroup.Discovery, "3.6", "private key of that certificate, PEM"),
        new("discovery-user", Text, SettingGroup.Discovery, "3.6", "user for the discovery service, as NAME or NAME:PASSWORD"),
        new("discovery-password", Text, SettingGroup.Discovery, "3.6", "password of that user"),
        new("discovery", Text, SettingGroup.Discovery, "3.4", "refused: the discovery service of etcd's v2 API; use --discovery-srv or --discovery-endpoints"),
    ];

    private static Setting[] TimingRows() =>
    [
        new("heartbeat-interval", Number, Timing, "3.4", "milliseconds between a leader's heartbeats (default: 100)"),
        new("election-timeout", Number, Timing, "3.4", "milliseconds without a leader before an election (default: 1000)"),
        new("veche-leader-stall-ms", Number, Timing, null,
            "milliseconds without progress of disk or state machine before a leader transfers leadership; 0 disables it (default: four election timeouts)"),
        new("watch-progress-notify-interval", Duration, Timing, "3.4", "how often idle watches get a progress notification (default: 10m)")
            { Aliases = ["experimental-watch-progress-notify-interval"] },
        new("grpc-keepalive-interval", Duration, Timing, "3.4", "ping a client after it was idle this long; 0s disables it (default: 2h)"),
        new("grpc-keepalive-timeout", Duration, Timing, "3.4", "close a connection when a ping gets no reply for this long; 0s disables it (default: 20s)"),
    ];
}
