using Veche.Proxy.Cutover;
using Veche.Proxy.Options;
using Veche.Server.Options;

namespace Veche.Proxy.Gateway;

/// <summary>Settings of the TCP gateway, named as the flags of <c>etcd gateway start</c>.</summary>
internal sealed record GatewayOptions
{
    private static readonly Flag[] Flags =
    [
        new("endpoints", "HOST:PORT,...", "127.0.0.1:2379", "Members to forward connections to. A URL works too; only its host and port count."),
        new("listen-addr", "HOST:PORT", "127.0.0.1:23790", "Where clients connect."),
        new("retry-delay", "DURATION", "1m0s", "Delay before retrying an unreachable member."),
        new("discovery-srv", "DOMAIN", string.Empty, "Discover the members from the SRV records of this domain."),
        new("discovery-srv-name", "NAME", string.Empty, "Suffix of the DNS service name, for several clusters in one domain."),
        new("insecure-discovery", string.Empty, "false", "Use discovered members without verifying their certificates."),
        new("trusted-ca-file", "FILE", string.Empty, "CA certificates to verify discovered members."),
        .. CutoverOptions.Flags,
    ];

    /// <summary>Members, as <c>host:port</c> or URLs. Default <c>127.0.0.1:2379</c>.</summary>
    public IReadOnlyList<string> Endpoints { get; init; } = ["127.0.0.1:2379"];

    /// <summary>Where clients connect, <c>host:port</c>. Default <c>127.0.0.1:23790</c>.</summary>
    public string ListenAddress { get; init; } = "127.0.0.1:23790";

    /// <summary>How long a member that could not be reached is left alone. Default one minute.</summary>
    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Domain whose SRV records name the members. Default none.</summary>
    public string? DiscoverySrv { get; init; }

    /// <summary>Suffix of the service name in those records. Default none.</summary>
    public string? DiscoverySrvName { get; init; }

    /// <summary>Use discovered members without checking their certificates. Default false.</summary>
    public bool InsecureDiscovery { get; init; }

    /// <summary>Certificate authority that discovered members are checked against. Default the system's.</summary>
    public string? TrustedCaFile { get; init; }

    /// <summary>The standby that will take over from these members; see <see cref="CutoverGateway"/>. Default none.</summary>
    public CutoverOptions? Cutover { get; init; }

    /// <summary>Who is asked for the records; null for those that the system asks.</summary>
    internal System.Net.IPEndPoint? NameServer { get; init; }

    /// <summary>Arguments that are neither flags nor values; the first should be <c>start</c>.</summary>
    public IReadOnlyList<string> Words { get; init; } = [];

    /// <summary>All flags, one a line.</summary>
    public static string Help => FlagValues.Describe(Flags);

    /// <summary>Reads a command line.</summary>
    /// <param name="arguments">What comes after <c>gateway</c>.</param>
    /// <exception cref="OptionException">A flag is unknown or its value makes no sense.</exception>
    public static GatewayOptions Parse(IReadOnlyList<string> arguments)
    {
        var values = FlagValues.Parse(Flags, arguments);
        return new GatewayOptions
        {
            Endpoints = values.List("endpoints"),
            ListenAddress = values.Text("listen-addr"),
            RetryDelay = values.Duration("retry-delay"),
            DiscoverySrv = values.TextOrNull("discovery-srv"),
            DiscoverySrvName = values.TextOrNull("discovery-srv-name"),
            InsecureDiscovery = values.IsOn("insecure-discovery"),
            TrustedCaFile = values.TextOrNull("trusted-ca-file"),
            Cutover = CutoverOptions.Of(values),
            Words = values.Words,
        };
    }
}
