namespace Veche.Server.Options;

/// <summary>A running etcd or Veche where the first members of a new cluster find each other, as etcd 3.6 has it.</summary>
/// <param name="Endpoints">Where it is reached (<c>--discovery-endpoints</c>).</param>
/// <param name="Token">Which cluster is meant (<c>--discovery-token</c>); it is the token of the new cluster too.</param>
public sealed record DiscoveryService(IReadOnlyList<Uri> Endpoints, string Token)
{
    /// <summary>How long connecting may take (<c>--discovery-dial-timeout</c>). Default 2 s.</summary>
    public TimeSpan DialTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How long an answer may take (<c>--discovery-request-timeout</c>). Default 5 s.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Who may sign its certificate, PEM (<c>--discovery-cacert</c>). Default null: whom this machine trusts.</summary>
    public string? TrustedCaFile { get; init; }

    /// <summary>The host that its certificate must be for (<c>--discovery-server-name</c>). Default null: that of the endpoint.</summary>
    public string? ServerName { get; init; }

    /// <summary>Certificate to show, PEM (<c>--discovery-cert</c>). Default null: none.</summary>
    public string? CertificateFile { get; init; }

    /// <summary>Private key of that certificate, PEM (<c>--discovery-key</c>). Default null.</summary>
    public string? KeyFile { get; init; }

    /// <summary>Do not verify its certificate (<c>--discovery-insecure-skip-tls-verify</c>). Default false.</summary>
    public bool AcceptAnyCertificate { get; init; }

    /// <summary>User there (<c>--discovery-user</c>). Default null: nobody.</summary>
    public string? User { get; init; }

    /// <summary>Password of that user (<c>--discovery-password</c>). Default null.</summary>
    public string? Password { get; init; }
}
