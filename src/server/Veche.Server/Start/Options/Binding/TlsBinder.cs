using System.Security.Authentication;

namespace Veche.Server.Options.Binding;

/// <summary>Certificates for clients and members.</summary>
internal sealed class TlsBinder(SettingValues values)
{
    /// <exception cref="OptionException">Files are missing that others need.</exception>
    public ServerOptions Bind(ServerOptions options) => options with
    {
        ClientTls = Files(string.Empty),
        PeerTls = Files("peer-"),
        Source = new SourceOptions
        {
            CaFile = values.Path("veche-source-cacert"),
            CertificateFile = values.Path("veche-source-cert"),
            KeyFile = values.Path("veche-source-key"),
            User = values.Has("veche-source-user") ? values.Text("veche-source-user", string.Empty) : null,
            PasswordFile = values.Path("veche-source-password-file"),
            ArchiveKeyFile = values.Path("veche-source-archive-key-file"),
        },
    };

    private TlsFiles? Files(string prefix)
    {
        string? certificate = values.Path(prefix + "cert-file");
        string? key = values.Path(prefix + "key-file");
        string? ca = values.Path(prefix + "trusted-ca-file");
        bool automatic = certificate is null && key is null && values.Switch(prefix + "auto-tls");
        if (certificate is null && key is null && !automatic)
        {
            // Whoever asks for certificates must not find the door open.
            if (ca is not null || values.Switch(prefix + "client-cert-auth"))
            {
                throw new OptionException($"--{prefix}client-cert-auth and --{prefix}trusted-ca-file need --{prefix}cert-file and --{prefix}key-file: "
                    + "without TLS no client is asked for a certificate");
            }

            _ = WhoMayConnect(prefix, new TlsFiles(string.Empty, string.Empty, null, RequireClientCertificate: false) { Protocols = Versions() });
            return null;
        }

        if (!automatic && (certificate is null || key is null))
        {
            throw new OptionException($"--{prefix}cert-file and --{prefix}key-file must be set together");
        }

        if (values.Has(prefix + "client-cert-file") != values.Has(prefix + "client-key-file"))
        {
            throw new OptionException($"--{prefix}client-cert-file and --{prefix}client-key-file must be set together");
        }

        // As in etcd: naming an authority is asking for its certificates, with or without the switch. Whoever relied on that must not find the door open.
        bool require = values.Switch(prefix + "client-cert-auth") || ca is not null;
        if (require && ca is null)
        {
            throw new OptionException($"--{prefix}client-cert-auth needs --{prefix}trusted-ca-file");
        }

        return WhoMayConnect(prefix, new TlsFiles(certificate ?? string.Empty, key ?? string.Empty, ca, require)
        {
            ClientCertificateFile = values.Path(prefix + "client-cert-file"),
            ClientKeyFile = values.Path(prefix + "client-key-file"),
            CipherSuites = values.List("cipher-suites", []),
            Protocols = Versions(),
            IsSelfSigned = automatic,
            SelfSignedYears = (int)values.Number("self-signed-cert-validity", 1, 1, 100),
        });
    }

    private TlsFiles WhoMayConnect(string prefix, TlsFiles files)
    {
        string side = prefix.Length > 0 ? "peer-" : "client-";
        files = files with
        {
            RevocationFile = values.Path(side + "crl-file"),
            AllowedCommonNames = values.List(side + "cert-allowed-cn", []),
            AllowedHostnames = values.List(side + "cert-allowed-hostname", []),
        };
        int names = files.AllowedCommonNames.Count + files.AllowedHostnames.Count;
        if (!files.RequireClientCertificate && (files.RevocationFile is not null || names > 0))
        {
            throw new OptionException($"a revocation list, allowed name or hostname needs --{prefix}trusted-ca-file");
        }

        return files.AllowedCommonNames.Count == 0 || files.AllowedHostnames.Count == 0
            ? files
            : throw new OptionException($"--{side}cert-allowed-cn and --{side}cert-allowed-hostname are mutually exclusive");
    }

    private SslProtocols Versions()
    {
        string least = values.Choice("tls-min-version", "TLS1.2", "TLS1.2", "TLS1.3");
        string most = values.Choice("tls-max-version", "TLS1.3", "TLS1.2", "TLS1.3");
        return (least, most) switch
        {
            ("TLS1.2", "TLS1.2") => SslProtocols.Tls12,
            ("TLS1.3", "TLS1.3") when values.List("cipher-suites", []).Count > 0 =>
                throw new OptionException("--cipher-suites restricts only TLS 1.2, which --tls-min-version=TLS1.3 turns off; leave one of them out"),
            ("TLS1.3", "TLS1.3") => SslProtocols.Tls13,
            ("TLS1.2", "TLS1.3") => SslProtocols.Tls12 | SslProtocols.Tls13,
            _ => throw new OptionException("--tls-min-version is later than --tls-max-version"),
        };
    }
}
