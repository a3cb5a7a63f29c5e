using static Veche.Server.Options.Settings.SettingForm;
using static Veche.Server.Options.Settings.SettingGroup;

namespace Veche.Server.Options.Settings;

/// <summary>Certificates, users, and what reads show and writes wait for.</summary>
internal static class SecuritySettings
{
    public static readonly IReadOnlyList<Setting> All = [.. ClientRows(), .. PeerRows(), .. BothRows(), .. UserRows(), .. SourceRows(), .. ConcernRows()];

    private static Setting[] ClientRows() =>
    [
        new("cert-file", Text, Certificates, "3.4", "server certificate for clients, PEM"),
        new("key-file", Text, Certificates, "3.4", "private key of the certificate, PEM"),
        new("trusted-ca-file", Text, Certificates, "3.4", "CA certificates for client certificates, PEM; clients without one are refused")
        {
            Aliases = ["ca-file"]
        },
        new("client-cert-auth", Switch, Certificates, "3.4", "refuse clients without a certificate"),
        new("client-crl-file", Text, Certificates, "3.4", "revocation list (CRL) for client certificates, PEM or DER"),
        new("client-cert-allowed-cn", List, Certificates, "3.5",
            "allowed common names of client certificates; etcd has it only in the configuration file, as allowed-cn"),
        new("client-cert-allowed-hostname", List, Certificates, "3.4", "allowed host names of client certificates"),
        new("client-cert-file", Text, Certificates, "3.5",
            "client certificate for this member's connections to itself, PEM (default: that of --cert-file)"),
        new("client-key-file", Text, Certificates, "3.5", "private key of that certificate, PEM"),
        new("auto-tls", Switch, Certificates, "3.4", "generate a self-signed certificate for clients in the data directory"),
    ];

    private static Setting[] PeerRows() =>
    [
        new("peer-cert-file", Text, Certificates, "3.4", "certificate for peer connections, PEM"),
        new("peer-key-file", Text, Certificates, "3.4", "private key of that certificate, PEM"),
        new("peer-trusted-ca-file", Text, Certificates, "3.4", "CA certificates for peer certificates, PEM") { Aliases = ["peer-ca-file"] },
        new("peer-client-cert-auth", Switch, Certificates, "3.4", "refuse members without a certificate"),
        new("peer-crl-file", Text, Certificates, "3.4", "revocation list (CRL) for peer certificates, PEM or DER"),
        new("peer-cert-allowed-cn", List, Certificates, "3.4", "allowed common names of peer certificates"),
        new("peer-cert-allowed-hostname", List, Certificates, "3.4", "allowed host names of peer certificates"),
        new("peer-client-cert-file", Text, Certificates, "3.5",
            "client certificate for outgoing peer connections, PEM (default: that of --peer-cert-file)"),
        new("peer-client-key-file", Text, Certificates, "3.5", "private key of that certificate, PEM"),
        new("peer-auto-tls", Switch, Certificates, "3.4", "generate a self-signed peer certificate in the data directory"),
    ];

    private static Setting[] BothRows() =>
    [
        new("self-signed-cert-validity", Number, Certificates, "3.5", "validity in years of certificates from --auto-tls and --peer-auto-tls (default: 1)"),
        new("cipher-suites", List, Certificates, "3.4", "cipher suites before TLS 1.3, by Go's names (default: the system's)"),
        new("tls-min-version", Text, Certificates, "3.4", "TLS1.2 or TLS1.3 (default: TLS1.2)"),
        new("tls-max-version", Text, Certificates, "3.4", "TLS1.2 or TLS1.3 (default: TLS1.3)"),
    ];

    private static Setting[] UserRows() =>
    [
        new("auth-token", Text, Users, "3.4",
            "type of authentication token: simple, or jwt,sign-method=METHOD,pub-key=FILE,priv-key=FILE,ttl=5m (default: simple)")
            { See = "auth.md" },
        new("auth-token-ttl", Number, Users, "3.4", "seconds that a simple token stays valid after its last use (default: 300)"),
        new("bcrypt-cost", Number, Users, "3.4", "bcrypt cost of password hashes, 4 to 31; each step doubles the work (default: 10)"),
    ];

    private static Setting[] SourceRows() =>
    [
        new("veche-source-cacert", Text, Certificates, null, "CA certificates of the cluster's source or standbys, PEM (default: --trusted-ca-file)"),
        new("veche-source-cert", Text, Certificates, null, "client certificate for the source or standbys, PEM (default: --client-cert-file or --cert-file)"),
        new("veche-source-key", Text, Certificates, null, "private key of that certificate, PEM"),
        new("veche-source-user", Text, Users, null, "user with the role root at the cluster's source or standbys (default: no login)"),
        new("veche-source-password-file", Text, Users, null, "file whose first line is that user's password"),
        new("veche-source-archive-key-file", Text, Certificates, null, "key of the archive that a standby follows (default: --veche-archive-key-file)"),
    ];

    private static Setting[] ConcernRows() =>
    [
        new("veche-write-concern", Text, ReadsAndWrites, null, "default write concern (default: majority, as etcd)") { See = "semantics.md" },
        new("veche-profile", Text, ReadsAndWrites, null, "named write concerns, as name=concern;name=concern, besides critical, normal, disposable")
        { Accumulates = true },
        new("veche-prefix-profile", Text, ReadsAndWrites, null, "profiles or concerns by key prefix, as /config/=critical;/cache/=disposable")
        { Accumulates = true },
        new("veche-read-concern", Text, ReadsAndWrites, null,
            "default read concern: linearizable, lease, bounded:revisions=N,ms=M or stale (default: linearizable)")
            { See = "semantics.md" },
        new("veche-read-rules", Text, ReadsAndWrites, null, "read concerns by key prefix, as PREFIX=CONCERN;PREFIX=CONCERN (default: none)")
        { Accumulates = true },
        new("veche-lease-clock-drift-ms", Number, ReadsAndWrites, null,
            "maximum clock drift between members in one election timeout; enables lease reads at this member, and slows a failover (default: none)"),
    ];
}
