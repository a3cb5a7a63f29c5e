namespace Veche.Server.Options;

/// <summary>Files for TLS, PEM, and what is asked of the other side.</summary>
/// <param name="CertificateFile">Certificate (<c>--cert-file</c>, <c>--peer-cert-file</c>).</param>
/// <param name="KeyFile">Its private key (<c>--key-file</c>, <c>--peer-key-file</c>).</param>
/// <param name="TrustedCaFile">Who may sign the other side's certificate (<c>--trusted-ca-file</c>, <c>--peer-trusted-ca-file</c>); null trusts
/// what the machine trusts.</param>
/// <param name="RequireClientCertificate">Refuse those without a certificate (<c>--client-cert-auth</c>, <c>--peer-client-cert-auth</c>).</param>
public sealed record TlsFiles(string CertificateFile, string KeyFile, string? TrustedCaFile, bool RequireClientCertificate)
{
    /// <summary>Certificate revocation list, PEM or DER (<c>--client-crl-file</c>, <c>--peer-crl-file</c>). Default none.</summary>
    public string? RevocationFile { get; init; }

    /// <summary>
    /// Certificate to show when this member calls others (<c>--client-cert-file</c>, <c>--peer-client-cert-file</c>). Default null:
    /// <see cref="CertificateFile"/>.
    /// </summary>
    public string? ClientCertificateFile { get; init; }

    /// <summary>Private key of that certificate (<c>--client-key-file</c>, <c>--peer-client-key-file</c>). Default null: <see cref="KeyFile"/>.</summary>
    public string? ClientKeyFile { get; init; }

    /// <summary>
    /// The other side's certificate must have one of these common names (<c>--client-cert-allowed-cn</c>, <c>--peer-cert-allowed-cn</c>). Default empty: any.
    /// </summary>
    public IReadOnlyList<string> AllowedCommonNames { get; init; } = [];

    /// <summary>
    /// The other side's certificate must be for one of these hosts (<c>--client-cert-allowed-hostname</c>,
    /// <c>--peer-cert-allowed-hostname</c>). Default empty: any.
    /// </summary>
    public IReadOnlyList<string> AllowedHostnames { get; init; } = [];

    /// <summary>The first of <see cref="AllowedCommonNames"/>; set, it is the only one. Default null: any.</summary>
    public string? AllowedCommonName
    {
        get => AllowedCommonNames.Count > 0 ? AllowedCommonNames[0] : null;
        init => AllowedCommonNames = value is null ? [] : [value];
    }

    /// <summary>The first of <see cref="AllowedHostnames"/>; set, it is the only one. Default null: any.</summary>
    public string? AllowedHostname
    {
        get => AllowedHostnames.Count > 0 ? AllowedHostnames[0] : null;
        init => AllowedHostnames = value is null ? [] : [value];
    }

    /// <summary>Cipher suites before TLS 1.3, by Go's names (<c>--cipher-suites</c>). Default: the system's.</summary>
    public IReadOnlyList<string> CipherSuites { get; init; } = [];

    /// <summary>Versions of TLS (<c>--tls-min-version</c>, <c>--tls-max-version</c>). Default 1.2 and later.</summary>
    public System.Security.Authentication.SslProtocols Protocols { get; init; } = System.Security.Authentication.SslProtocols.Tls12
        | System.Security.Authentication.SslProtocols.Tls13;

    /// <summary>
    /// Make a certificate in the data directory (<c>--auto-tls</c>, <c>--peer-auto-tls</c>); members then do not ask who the others are. Default false.
    /// </summary>
    public bool IsSelfSigned { get; init; }

    /// <summary>How long such a certificate is valid, in years (<c>--self-signed-cert-validity</c>). Default 1.</summary>
    public int SelfSignedYears { get; init; } = 1;
}
