using Veche.Proxy.Options;
using Veche.Server.Options;

namespace Veche.Proxy.Cutover;

/// <summary>Settings of a gateway that moves its clients from etcd to a standby. See docs/migrating.md.</summary>
/// <param name="Standby">Client URLs of the Veche cluster that follows etcd, or is going to.</param>
internal sealed record CutoverOptions(IReadOnlyList<string> Standby)
{
    internal static readonly Flag[] Flags =
    [
        new("standby", "URL,...", string.Empty, "Veche cluster that will take over from the etcd of --endpoints. The flags below need this one."),
        new("name", "NAME", string.Empty, "Unique name under which the gateway registers at the standby. Default: host name/listen address."),
        new("user", "NAME", string.Empty, "User with the role root, for the gateway's own calls when authentication is on."),
        new("password-file", "FILE", string.Empty, "Password of --user. Without it, the user's certificate in --user-certs."),
        new("cert-file", "FILE", string.Empty, "Server certificate; with it, clients must use TLS."),
        new("key-file", "FILE", string.Empty, "Private key of --cert-file."),
        new("client-ca-file", "FILE", string.Empty, "Clients must present a certificate signed by this CA."),
        new("client-crl-file", "FILE", string.Empty, "Revocation list (CRL) for client certificates."),
        new("cacert", "FILE", string.Empty, "CA certificates to verify the members of both clusters."),
        new("cert", "FILE", string.Empty, "Client certificate for both clusters; it must have no common name."),
        new("key", "FILE", string.Empty, "Private key of --cert."),
        new("user-certs", "DIRECTORY", string.Empty, "Pairs of X.crt and X.key, each presented for the clients whose certificate has its common name."),
    ];

    /// <summary>Under which the gateway registers; no two gateways may share one. Default the host's name and the listen address.</summary>
    public string? Name { get; init; }

    /// <summary>A user with the role root, for the gateway's own calls. Default none.</summary>
    public string? User { get; init; }

    /// <summary>File with that user's password. Default none: the user's certificate in <see cref="UserCertificates"/>.</summary>
    public string? PasswordFile { get; init; }

    /// <summary>Certificate, key and CA for connections from clients; null to listen without TLS. Default null.</summary>
    public TlsFiles? ClientTls { get; init; }

    /// <summary>Certificate, key and CA for connections to the members of both clusters. Default none.</summary>
    public MemberTlsFiles MemberTls { get; init; } = new();

    /// <summary>Directory with the certificates of users who are known by their common name. Default none.</summary>
    public string? UserCertificates { get; init; }

    /// <summary>Null without <c>--standby</c>.</summary>
    /// <exception cref="OptionException">The flags do not fit together.</exception>
    internal static CutoverOptions? Of(FlagValues values)
    {
        if (!values.IsGiven("standby"))
        {
            return Flags.FirstOrDefault(flag => values.IsGiven(flag.Name)) is { } stray
                ? throw new OptionException($"--{stray.Name} needs --standby: without it the gateway passes TCP on, and has no TLS or user of its own")
                : null;
        }

        foreach (string flag in (string[])["discovery-srv", "discovery-srv-name", "insecure-discovery", "retry-delay", "trusted-ca-file"])
        {
            if (values.IsGiven(flag))
            {
                throw new OptionException(
                    $"--{flag} does not go with --standby: name etcd with --endpoints, its CA with --cacert, and the clients' CA with --client-ca-file");
            }
        }

        (string Flag, string Needs)[] needs =
        [
            ("cert-file", "key-file"), ("key-file", "cert-file"), ("client-ca-file", "cert-file"), ("client-crl-file", "client-ca-file"),
            ("user-certs", "client-ca-file"), ("password-file", "user"),
        ];
        foreach ((string flag, string needed) in needs)
        {
            if (values.TextOrNull(flag) is not null && values.TextOrNull(needed) is null)
            {
                throw new OptionException($"--{flag} needs --{needed}");
            }
        }

        string? trusted = values.TextOrNull("client-ca-file");
        return new CutoverOptions(values.List("standby"))
        {
            Name = values.TextOrNull("name"),
            User = values.TextOrNull("user"),
            PasswordFile = values.TextOrNull("password-file"),
            ClientTls = values.TextOrNull("cert-file") is { } certificate
                ? new TlsFiles(certificate, values.Text("key-file"), trusted, trusted is not null) { RevocationFile = values.TextOrNull("client-crl-file") }
                : null,
            MemberTls = new MemberTlsFiles(values.TextOrNull("cert"), values.TextOrNull("key"), values.TextOrNull("cacert")),
            UserCertificates = values.TextOrNull("user-certs"),
        };
    }
}
