namespace Veche.Server.Options;

/// <summary>How a member identifies itself to another cluster: its source, or a standby. The files are read for each new connection and login.</summary>
public sealed record SourceOptions
{
    /// <summary>CA certificates of the other cluster (<c>--veche-source-cacert</c>). Default null: <c>--trusted-ca-file</c>, or the system's.</summary>
    public string? CaFile { get; init; }

    /// <summary>Client certificate (<c>--veche-source-cert</c>). Default null: the member's own, if it has one.</summary>
    public string? CertificateFile { get; init; }

    /// <summary>Private key of that certificate (<c>--veche-source-key</c>). Default null.</summary>
    public string? KeyFile { get; init; }

    /// <summary>A user with the role root (<c>--veche-source-user</c>). Default null: no login.</summary>
    public string? User { get; init; }

    /// <summary>File whose first line is that user's password (<c>--veche-source-password-file</c>). Default null.</summary>
    public string? PasswordFile { get; init; }

    /// <summary>
    /// File of the key of the source's archive (<c>--veche-source-archive-key-file</c>). Default null: <c>--veche-archive-key-file</c>, or none.
    /// </summary>
    public string? ArchiveKeyFile { get; init; }

    /// <summary>For tests: answers the gRPC calls to an endpoint in place of the network. Default null.</summary>
    internal Func<string, Grpc.Core.CallInvoker>? Connect { get; init; }

    /// <summary>With the member's own TLS files in the place of those that are not set.</summary>
    internal SourceOptions OrOwn(TlsFiles? own) => own is null or { IsSelfSigned: true } ? this : this with
    {
        CaFile = CaFile ?? own.TrustedCaFile,
        CertificateFile = CertificateFile ?? own.ClientCertificateFile ?? own.CertificateFile,
        KeyFile = KeyFile ?? own.ClientKeyFile ?? own.KeyFile,
    };

    /// <exception cref="OptionException">One of a pair is missing.</exception>
    internal void Check()
    {
        if ((CertificateFile is null) != (KeyFile is null))
        {
            throw new OptionException("--veche-source-cert and --veche-source-key must be set together");
        }

        if ((User is null) != (PasswordFile is null))
        {
            throw new OptionException("--veche-source-user and --veche-source-password-file must be set together");
        }
    }
}
