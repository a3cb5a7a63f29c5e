using Veche.Proxy.Options;

namespace Veche.Proxy;

/// <summary>Settings of the gRPC proxy, named as the flags of <c>etcd grpc-proxy start</c>. See docs/proxies.md.</summary>
internal sealed partial record GrpcProxyOptions
{
    /// <summary>Members, as URLs or <c>host:port</c>. Default <c>127.0.0.1:2379</c>.</summary>
    public IReadOnlyList<string> Endpoints { get; init; } = ["127.0.0.1:2379"];

    /// <summary>Domain whose SRV records name the members in the place of <see cref="Endpoints"/>. Default none.</summary>
    public string? DiscoverySrv { get; init; }

    /// <summary>Suffix of the service name in those records. Default none.</summary>
    public string? DiscoverySrvName { get; init; }

    /// <summary>Use discovered members without checking their certificates. Default false.</summary>
    public bool InsecureDiscovery { get; init; }

    /// <summary>Who is asked for the records; null for those that the system asks.</summary>
    internal System.Net.IPEndPoint? NameServer { get; init; }

    /// <summary>How often the members are asked who they are, and their answer takes the place of <see cref="Endpoints"/>. Default never.</summary>
    public TimeSpan EndpointsAutoSyncInterval { get; init; }

    /// <summary>Where clients connect, <c>host:port</c>. Default <c>127.0.0.1:23790</c>.</summary>
    public string ListenAddress { get; init; } = "127.0.0.1:23790";

    /// <summary>URL on which only metrics and health are served. Default none.</summary>
    public string? MetricsAddress { get; init; }

    /// <summary>
    /// What clients are told as the address of the cluster's only member; null to pass the members' own list on. Default <c>127.0.0.1:23790</c>.
    /// </summary>
    public string? AdvertiseClientUrl { get; init; } = "127.0.0.1:23790";

    /// <summary>Prefix of the keys under which proxies register, so that clients are told of all of them. Default none.</summary>
    public string? ResolverPrefix { get; init; }

    /// <summary>
    /// After how many seconds a proxy that is gone disappears from that list. Default 0, which is only right without <see cref="ResolverPrefix"/>.
    /// </summary>
    public int ResolverTtlSeconds { get; init; }

    /// <summary>Put before every key that clients name, and taken off every key they are told. Default none.</summary>
    public string Namespace { get; init; } = string.Empty;

    /// <summary>Reads that would be allowed to be old are not, so that revisions never go back when the proxy changes members. Default false.</summary>
    public bool SerializableOrdering { get; init; }

    /// <summary>Certificate, key and authority for connections to members. Default none.</summary>
    public MemberTlsFiles MemberTls { get; init; } = new();

    /// <summary>Certificate, key and authority for connections from clients; null to listen without TLS. Default null.</summary>
    public Server.Options.TlsFiles? ClientTls { get; init; }

    /// <summary>Where a certificate that the proxy makes for itself is kept. Default <c>default.proxy</c>.</summary>
    public string DataDirectory { get; init; } = "default.proxy";

    /// <summary>Largest request that is passed on, in bytes. Default 1.5 MiB.</summary>
    public int MaxSendBytes { get; init; } = 1536 << 10;

    /// <summary>Largest message of a member that is passed on, in bytes. Default 2 GiB.</summary>
    public int MaxReceiveBytes { get; init; } = int.MaxValue;

    /// <summary>Calls that one client connection may have under way. Default without limit.</summary>
    public int MaxConcurrentStreams { get; init; } = int.MaxValue;

    /// <summary>After how long without a word a client is asked whether it is there. Default 2 hours; zero for never.</summary>
    public TimeSpan KeepAliveInterval { get; init; } = TimeSpan.FromHours(2);

    /// <summary>How long it may take to answer. Default 20 seconds.</summary>
    public TimeSpan KeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>After how long without a word a member is asked whether it is there. Default zero: never, the operating system does it.</summary>
    public TimeSpan DialKeepAliveTime { get; init; }

    /// <summary>How long it may take to answer. Default 20 seconds.</summary>
    public TimeSpan DialKeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Ask members also while no call is under way. Default false.</summary>
    public bool DialKeepAliveWithoutCalls { get; init; }

    /// <summary>Flags that were given and change nothing here.</summary>
    public IReadOnlyList<string> Ignored { get; init; } = [];

    /// <summary>Arguments that are neither flags nor values; the first should be <c>start</c>.</summary>
    public IReadOnlyList<string> Words { get; init; } = [];

    /// <summary>All flags, one a line.</summary>
    public static string Help => FlagValues.Describe(Flags);
}

/// <summary>How the proxy shows itself to members, and how it knows them.</summary>
/// <param name="CertificateFile">Its certificate (<c>--cert</c>), without a common name. Default none.</param>
/// <param name="KeyFile">The key to it (<c>--key</c>). Default none.</param>
/// <param name="TrustedCaFile">Authority of the members' certificates (<c>--cacert</c>). Default the system's.</param>
/// <param name="SkipsVerification">Any certificate will do (<c>--insecure-skip-tls-verify</c>). Default false.</param>
internal sealed record MemberTlsFiles(string? CertificateFile = null, string? KeyFile = null, string? TrustedCaFile = null, bool SkipsVerification = false)
{
    /// <summary>Whether any of it was set: an endpoint without a scheme is then spoken to with TLS.</summary>
    public bool IsSet => CertificateFile is not null || KeyFile is not null || TrustedCaFile is not null || SkipsVerification;
}
