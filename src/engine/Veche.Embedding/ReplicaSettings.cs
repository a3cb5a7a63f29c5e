using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Veche.Archive;
using Veche.Hosting;
using Veche.Hosting.Archiving;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Autopilot;

namespace Veche.Embedding;

/// <summary>The main <see cref="ReplicaHostOptions"/> in a form that configuration can bind.</summary>
public sealed class ReplicaSettings
{
    private const int HeartbeatsPerElectionTimeout = 10;

    private Func<ReplicaHostOptions, ReplicaHostOptions> _change = static options => options;

    /// <summary>This member's id in <see cref="Members"/>. A member that has lost its data must be replaced by one with a new id.</summary>
    public ulong Id { get; set; }

    /// <summary>Any number but 0, the same for all members. Members of another cluster are refused, so that a wrong address does no harm.</summary>
    public ulong ClusterId { get; set; }

    /// <summary>The peer address of each member by its id, such as <c>10.0.0.1:7000</c>.</summary>
    public IDictionary<string, string> Members { get; set; } = new Dictionary<string, string>();

    /// <summary>
    /// The address and port to listen at for the other members. Null, the default: the port of this member's address in <see cref="Members"/>, at that
    /// address, or on all interfaces when it is a host name.
    /// </summary>
    public string? Listen { get; set; }

    /// <summary>Directory of the log and of snapshots, for this member alone; created when missing.</summary>
    public string? DataDirectory { get; set; }

    /// <summary>Keeps the log and snapshots in memory, so they are lost when the member stops. For tests. Default false.</summary>
    public bool InMemory { get; set; }

    /// <summary>
    /// Joins a running cluster: the member waits until the leader has added it. Ignored once it has a log. Default false, for the initial members.
    /// </summary>
    public bool Join { get; set; }

    /// <summary>
    /// Automatic membership. When it is on, <see cref="Id"/> and <see cref="Members"/> are needed only for data from before that, and for a restore.
    /// </summary>
    public AutopilotSettings Autopilot { get; set; } = new();

    /// <summary>Mutual TLS between members. Without it, every process that reaches a member's port can read and change the state. Default off.</summary>
    public PeerTlsSettings Tls { get; set; } = new();

    /// <summary>Allows listening beyond loopback without <see cref="Tls"/>. Default false.</summary>
    public bool AllowsUnauthenticatedPeers { get; set; }

    /// <summary>How long members wait for a silent leader before they elect another. Default 1 second. Raise it for distant members.</summary>
    public TimeSpan ElectionTimeout { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a command or a read waits before it fails. Default 7 seconds.</summary>
    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(7);

    /// <inheritdoc cref="ReplicaHostOptions.StateCheckInterval"/>
    public TimeSpan StateCheckInterval { get; set; } = TimeSpan.FromSeconds(10);

    /// <inheritdoc cref="ReplicaHostOptions.StateComparison"/>
    public StateComparison StateComparison { get; set; }

    /// <inheritdoc cref="ReplicaHostOptions.HoldsActivation"/>
    public bool HoldsActivation { get; set; }

    /// <inheritdoc cref="ReplicaHostOptions.VerifiesReplay"/>
    public bool VerifiesReplay { get; set; } = true;

    /// <inheritdoc cref="ReplicaHostOptions.IsolatesFailures"/>
    public bool IsolatesFailures { get; set; }

    /// <summary>
    /// Where the cluster archives its state and log, so that any point in time can be restored. It is the same for all members: a shared directory, or
    /// <c>s3://BUCKET/FOLDER</c> with the package <c>Veche.Archive.S3</c>. Default null: there is no archive.
    /// </summary>
    public string? Archive { get; set; }

    /// <summary>How often new entries go into the archive. Default 5 seconds; from 100 milliseconds to less than a day.</summary>
    public TimeSpan ArchiveInterval { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>How far back the archive keeps every point in time. Default 0: for ever.</summary>
    public TimeSpan ArchiveRetention { get; set; }

    /// <summary>A file with 32 bytes in Base64, with which the archive is encrypted. Default null: it is not encrypted.</summary>
    public string? ArchiveKeyFile { get; set; }

    /// <summary>Tests write bases more often.</summary>
    internal ArchivePolicy ArchivePolicy { get; set; } = new();

    /// <summary>Sets options that configuration cannot express, such as the snapshot interval. Changes are applied in order.</summary>
    public ReplicaSettings Change(Func<ReplicaHostOptions, ReplicaHostOptions> change)
    {
        ArgumentNullException.ThrowIfNull(change);
        Func<ReplicaHostOptions, ReplicaHostOptions> before = _change;
        _change = options => change(before(options));
        return this;
    }

    /// <exception cref="ArgumentException">Names the invalid setting and its valid values.</exception>
    internal ReplicaHostOptions ToOptions()
    {
        AutopilotOptions? autopilot = Autopilot.IsOn ? Autopilot.ToOptions(this) : null;
        Check(Members.Count > 0 || autopilot is not null, $"{nameof(Members)} is empty. Name all members, such as {nameof(Members)}:1 = 10.0.0.1:7000.");
        var members = new Dictionary<MemberId, DnsEndPoint>();
        foreach ((string number, string address) in Members)
        {
            Check(
                ulong.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out ulong id) && id > 0,
                $"{nameof(Members)} has the member '{number}'. Members are numbered from 1.");
            members[new MemberId(id)] = ParseAddress(address, $"{nameof(Members)}:{number}");
        }

        var self = new MemberId(Id);
        if (autopilot is not null)
        {
            members[self] = ParseAddress(autopilot.Address, nameof(Autopilot));
        }

        Check(members.ContainsKey(self), $"{nameof(Id)} is {Id}, and {nameof(Members)} has {string.Join(", ", Members.Keys.Order(StringComparer.Ordinal))}. Set {nameof(Id)} to the one that runs here.");
        Check(ClusterId > 0, $"{nameof(ClusterId)} is not set. Choose any number but 0, the same for all members.");
        Check(
            InMemory || !string.IsNullOrWhiteSpace(DataDirectory),
            $"{nameof(DataDirectory)} is not set. Name a directory that survives a restart, or set {nameof(InMemory)} for tests.");
        Check(!InMemory || DataDirectory is null, $"{nameof(DataDirectory)} and {nameof(InMemory)} are both set. Keep one of them.");
        Check(
            RequestTimeout > TimeSpan.Zero && RequestTimeout <= TimeSpan.FromHours(1), $"{nameof(RequestTimeout)} is {RequestTimeout}; it goes up to an hour.");
        Check(
            ElectionTimeout >= TimeSpan.FromMilliseconds(HeartbeatsPerElectionTimeout) && ElectionTimeout <= TimeSpan.FromMinutes(10),
            $"{nameof(ElectionTimeout)} is {ElectionTimeout}; it goes from 10 milliseconds to 10 minutes.");
        Check(
            StateCheckInterval >= TimeSpan.Zero && StateCheckInterval <= TimeSpan.FromDays(365),
            $"{nameof(StateCheckInterval)} is {StateCheckInterval}; it goes from 0, for never, to a year.");
        Check(Enum.IsDefined(StateComparison), $"{nameof(StateComparison)} is {StateComparison}; there are {string.Join(", ", Enum.GetNames<StateComparison>())}.");
        int electionTimeoutMs = (int)ElectionTimeout.TotalMilliseconds;
        ReplicaHostOptions options = _change(new ReplicaHostOptions
        {
            Id = self,
            ClusterId = ClusterId,
            InitialMembers = members,
            Listen = [ListenAt(Listen is null ? members[self] : ParseAddress(Listen, nameof(Listen)))],
            DataDirectory = DataDirectory,
            Join = Join,
            Tls = Tls.ToOptions(),
            ElectionTimeoutMs = electionTimeoutMs,
            HeartbeatIntervalMs = electionTimeoutMs / HeartbeatsPerElectionTimeout,
            RequestTimeoutMs = (int)RequestTimeout.TotalMilliseconds,
            HoldsActivation = HoldsActivation,
            VerifiesReplay = VerifiesReplay,
            IsolatesFailures = IsolatesFailures,
            StateCheckInterval = StateCheckInterval,
            StateComparison = StateComparison,
        });
        Check(
            autopilot is null || Autopilot.AllowsUnauthenticatedPeers || options.Tls is { AllowsMembersWithoutCertificate: false },
            $"{nameof(Autopilot)} needs mutual TLS, or any process at a seed could join. "
                + $"Set {nameof(ReplicaHostOptions.Tls)}, or {nameof(Autopilot)}:{nameof(Autopilot.AllowsUnauthenticatedPeers)}.");
        IPEndPoint? open = options.Listen.FirstOrDefault(static endpoint => !IPAddress.IsLoopback(endpoint.Address));
        Check(
            open is null || options.Tls is not null || AllowsUnauthenticatedPeers || Autopilot.AllowsUnauthenticatedPeers,
            $"The member would listen at {open} without TLS, where any process that reaches it could read and change the data. "
                + $"Set {nameof(Tls)}, or on a trusted network {nameof(AllowsUnauthenticatedPeers)}.");
        CheckArchive(options);
        return options;
    }

    private void CheckArchive(ReplicaHostOptions options)
    {
        Check(Archive?.Trim() is not "", $"{nameof(Archive)} is empty. Name a directory or s3://BUCKET/FOLDER, or remove the setting.");
        string? problem = Archive is null ? null : ArchiveLocation.ProblemOf(Archive);
        Check(problem is null, $"{nameof(Archive)} {problem}.");
        Check(
            Archive is not null || (ArchiveKeyFile is null && ArchiveRetention == TimeSpan.Zero),
            $"{nameof(ArchiveKeyFile)} and {nameof(ArchiveRetention)} need {nameof(Archive)}, or nothing is archived.");
        Check(
            ArchiveInterval is { TotalMilliseconds: >= 100, TotalDays: < 1 },
            $"{nameof(ArchiveInterval)} is {ArchiveInterval}; it goes from 00:00:00.1 to less than a day. A bare number means days.");
        Check(ArchiveRetention >= TimeSpan.Zero, $"{nameof(ArchiveRetention)} is {ArchiveRetention}. Write a week as 7.00:00:00, and for ever as 0.");
        Check(Archive is null || !options.LogIsRead, $"{nameof(Archive)} and {nameof(options.LogIsRead)} both hold the log back. Keep one of them.");
    }

    private static IPEndPoint ListenAt(DnsEndPoint address) => new(
        IPAddress.TryParse(address.Host, out IPAddress? ip) ? ip
            : address.Host.Equals("localhost", StringComparison.OrdinalIgnoreCase) ? IPAddress.Loopback
            : Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any,
        address.Port);

    internal static DnsEndPoint ParseAddress(string address, string setting)
    {
        int colon = address.LastIndexOf(':');
        bool hasHost = colon > 0 && address.AsSpan(0, colon).IndexOfAny("/@ ") < 0;
        return hasHost && ushort.TryParse(address.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) && port > 0
            ? new DnsEndPoint(address[..colon].Trim('[', ']'), port)
            : throw new ArgumentException($"{setting} is '{address}'. It wants a host and a port, such as 10.0.0.1:7000.");
    }

    internal static void Check(bool holds, string otherwise)
    {
        if (!holds)
        {
            throw new ArgumentException(otherwise);
        }
    }
}
