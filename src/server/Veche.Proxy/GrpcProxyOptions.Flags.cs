using System.Security.Authentication;
using Veche.Proxy.Options;
using Veche.Server.Options;

namespace Veche.Proxy;

/// <summary>The command line of the gRPC proxy.</summary>
internal sealed partial record GrpcProxyOptions
{
    private static readonly string[] WithoutEffect = ["enable-pprof", "grpc-keepalive-min-time"];

    private static readonly Flag[] Flags =
    [
        new("endpoints", "URL,...", "127.0.0.1:2379", "Members of the cluster."),
        new("endpoints-auto-sync-interval", "DURATION", "0s", "How often to refresh the member list; 0s disables it."),
        new("discovery-srv", "DOMAIN", string.Empty, "Discover the members from the SRV records of this domain."),
        new("discovery-srv-name", "NAME", string.Empty, "Suffix of the DNS service name, for several clusters in one domain."),
        new("insecure-discovery", string.Empty, "false", "Use discovered members without verifying their certificates."),
        new("listen-addr", "HOST:PORT", "127.0.0.1:23790", "Where clients connect."),
        new("metrics-addr", "URL", string.Empty, "Additional URL that serves only /metrics and /health."),
        new("advertise-client-url", "HOST:PORT", "127.0.0.1:23790", "Address returned as the member list; empty returns the cluster's own."),
        new("resolver-prefix", "PREFIX", string.Empty, "Register under this key prefix, and list all registered proxies as members."),
        new("resolver-ttl", "SECONDS", "0", "TTL of that registration; required with --resolver-prefix."),
        new("namespace", "PREFIX", string.Empty, "Prefix added to every key; clients do not see it."),
        new("cert", "FILE", string.Empty, "Client certificate for members; it must have no common name."),
        new("key", "FILE", string.Empty, "Private key of --cert."),
        new("cacert", "FILE", string.Empty, "CA certificates to verify members."),
        new("insecure-skip-tls-verify", string.Empty, "false", "Accept any certificate of a member. For tests only."),
        new("cert-file", "FILE", string.Empty, "Server certificate; with it, clients must use TLS."),
        new("key-file", "FILE", string.Empty, "Private key of --cert-file."),
        new("trusted-ca-file", "FILE", string.Empty, "Clients must present a certificate signed by this CA."),
        new("client-crl-file", "FILE", string.Empty, "Revocation list (CRL) for client certificates."),
        new("auto-tls", string.Empty, "false", "Listen with a generated self-signed certificate."),
        new("self-signed-cert-validity", "YEARS", "1", "How long that certificate is valid."),
        new("data-dir", "DIRECTORY", "default.proxy", "Where that certificate is stored."),
        new("listen-cipher-suites", "NAME,...", string.Empty, "Cipher suites for clients with TLS 1.2. Default: the system's."),
        new("tls-min-version", "VERSION", "TLS1.2", "Minimum TLS version for clients: TLS1.2 or TLS1.3."),
        new("tls-max-version", "VERSION", string.Empty, "Maximum TLS version for clients. Default: the newest supported."),
        new("max-send-bytes", "BYTES", "1572864", "Maximum size of a forwarded request."),
        new("max-recv-bytes", "BYTES", "2147483647", "Maximum size of a forwarded response message."),
        new("max-concurrent-streams", "NUMBER", "4294967295", "Maximum concurrent streams per client connection."),
        new("grpc-keepalive-min-time", "DURATION", "5s", "No effect: clients may ping as often as they like."),
        new("grpc-keepalive-interval", "DURATION", "2h0m0s", "Ping a client after it was idle this long; 0s disables it."),
        new("grpc-keepalive-timeout", "DURATION", "20s", "Close its connection when a ping gets no reply for this long."),
        new("dial-keepalive-time", "DURATION", "0s", "Ping a member after it was idle this long; 0s disables it."),
        new("dial-keepalive-timeout", "DURATION", "20s", "Fail over when a ping gets no reply for this long."),
        new("permit-without-stream", string.Empty, "false", "Ping members even without active calls."),
        new("experimental-serializable-ordering", string.Empty, "false", "Clients never see the revision go back: every read asks the leader."),
        new("experimental-leasing-prefix", "PREFIX", string.Empty, "Not supported: reads always go to the cluster."),
        new("enable-pprof", string.Empty, "false", "No effect: pprof profiles only Go programs."),
        new("debug", string.Empty, "false", "Log more."),
    ];

    /// <summary>Reads a command line.</summary>
    /// <param name="arguments">What comes after <c>grpc-proxy</c>.</param>
    /// <exception cref="OptionException">A flag is unknown or its value makes no sense.</exception>
    public static GrpcProxyOptions Parse(IReadOnlyList<string> arguments)
    {
        var values = FlagValues.Parse(Flags, arguments);
        Refuse(values);
        return new GrpcProxyOptions
        {
            Endpoints = values.List("endpoints"),
            DiscoverySrv = values.TextOrNull("discovery-srv"),
            DiscoverySrvName = values.TextOrNull("discovery-srv-name"),
            InsecureDiscovery = values.IsOn("insecure-discovery"),
            EndpointsAutoSyncInterval = values.Duration("endpoints-auto-sync-interval"),
            ListenAddress = values.Text("listen-addr"),
            MetricsAddress = values.TextOrNull("metrics-addr"),
            AdvertiseClientUrl = values.TextOrNull("advertise-client-url"),
            ResolverPrefix = values.TextOrNull("resolver-prefix"),
            ResolverTtlSeconds = (int)values.Number("resolver-ttl", int.MinValue, int.MaxValue),
            Namespace = values.Text("namespace"),
            SerializableOrdering = values.IsOn("experimental-serializable-ordering"),
            MemberTls = new MemberTlsFiles(
                values.TextOrNull("cert"), values.TextOrNull("key"), values.TextOrNull("cacert"), values.IsOn("insecure-skip-tls-verify")),
            ClientTls = ClientTlsOf(values),
            DataDirectory = values.Text("data-dir"),
            MaxSendBytes = (int)values.Number("max-send-bytes", 0, int.MaxValue) is > 0 and var most ? most : 2 << 20,
            MaxReceiveBytes = (int)values.Number("max-recv-bytes", 0, int.MaxValue) is > 0 and var largest ? largest : int.MaxValue,
            MaxConcurrentStreams = (int)Math.Min(values.Number("max-concurrent-streams", 1, uint.MaxValue), int.MaxValue),
            KeepAliveInterval = values.Duration("grpc-keepalive-interval"),
            KeepAliveTimeout = values.Duration("grpc-keepalive-timeout"),
            DialKeepAliveTime = values.Duration("dial-keepalive-time"),
            DialKeepAliveTimeout = values.Duration("dial-keepalive-timeout"),
            DialKeepAliveWithoutCalls = values.IsOn("permit-without-stream"),
            Ignored = [.. WithoutEffect.Where(values.IsGiven).Select(static name => "--" + name)],
            Words = values.Words,
        };
    }

    private static void Refuse(FlagValues values)
    {
        if (values.TextOrNull("experimental-leasing-prefix") is not null)
        {
            throw new OptionException(
                "--experimental-leasing-prefix is not supported: keys held by a proxy would only be safe if every client of "
                + "the cluster came through such a proxy. Leave it out; reads then go to the cluster.");
        }

        bool registers = values.TextOrNull("resolver-prefix") is not null;
        long ttl = values.Number("resolver-ttl", int.MinValue, int.MaxValue);
        if (registers != ttl > 0)
        {
            throw new OptionException(
                registers
                    ? $"invalid resolver-ttl {ttl}: --resolver-prefix needs --resolver-ttl of at least 1"
                    : "invalid resolver-prefix \"\": --resolver-ttl needs --resolver-prefix");
        }

        if (registers && values.TextOrNull("advertise-client-url") is null)
        {
            throw new OptionException("invalid advertise-client-url \"\": --resolver-prefix needs an address to register");
        }
    }

    private static TlsFiles? ClientTlsOf(FlagValues values)
    {
        SslProtocols protocols = ProtocolsOf(values);
        IReadOnlyList<string> ciphers = values.List("listen-cipher-suites");
        if (protocols == SslProtocols.Tls13 && ciphers.Count > 0)
        {
            throw new OptionException("cipher suites cannot be configured when only TLS1.3 is enabled: leave --listen-cipher-suites out");
        }

        string? certificate = values.TextOrNull("cert-file");
        string? key = values.TextOrNull("key-file");
        string? trusted = values.TextOrNull("trusted-ca-file");
        bool makesItsOwn = certificate is null && key is null && trusted is null && values.IsOn("auto-tls");
        if (!makesItsOwn && certificate is null && key is null && trusted is null)
        {
            return null;
        }

        if (!makesItsOwn && (certificate is null || key is null))
        {
            throw new OptionException("TLS for clients needs --cert-file and --key-file");
        }

        return new TlsFiles(certificate ?? string.Empty, key ?? string.Empty, trusted, RequireClientCertificate: trusted is not null)
        {
            RevocationFile = values.TextOrNull("client-crl-file"),
            CipherSuites = ciphers,
            Protocols = protocols,
            IsSelfSigned = makesItsOwn,
            SelfSignedYears = (int)values.Number("self-signed-cert-validity", 1, 1000),
        };
    }

    private static SslProtocols ProtocolsOf(FlagValues values)
    {
        int least = VersionOf(values, "tls-min-version", 2);
        int most = VersionOf(values, "tls-max-version", 3);
        return least > most
            ? throw new OptionException($"min version ({values.Text("tls-min-version")}) is greater than max version ({values.Text("tls-max-version")})")
            : (least == 2 ? SslProtocols.Tls12 : SslProtocols.None) | (most == 3 ? SslProtocols.Tls13 : SslProtocols.None);
    }

    private static int VersionOf(FlagValues values, string name, int otherwise) => values.Text(name) switch
    {
        "" => otherwise,
        "TLS1.2" => 2,
        "TLS1.3" => 3,
        string other => throw new OptionException($"{name} is invalid: '{other}' is neither TLS1.2 nor TLS1.3"),
    };
}
