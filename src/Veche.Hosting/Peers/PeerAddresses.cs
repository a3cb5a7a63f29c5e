using System.Globalization;
using System.Net;
using System.Text;
using Veche.Raft;
using Veche.Replica.Peers;

namespace Veche.Hosting.Peers;

/// <summary>
/// Where this host looks for members. With a <see cref="IPeerRoster"/> the state machine keeps the addresses. Otherwise each configuration entry carries them.
/// </summary>
internal sealed class PeerAddresses
{
    private const string SocketFilePrefix = "unix://";

    private readonly ReplicaHostOptions _options;
    private volatile Configuration _configuration;

    public PeerAddresses(ReplicaHostOptions options, Configuration configuration)
    {
        _options = options;
        _configuration = configuration;
        Book = new AddressBook<DnsEndPoint>(options.Roster is { } roster ? roster.AddressesOf : Configured);
    }

    public AddressBook<DnsEndPoint> Book { get; }

    /// <summary>The configuration in force.</summary>
    public Configuration Configuration
    {
        get => _configuration;
        set => _configuration = value;
    }

    /// <summary>A member's address in this host's settings; null when they have none.</summary>
    public string? InSettings(MemberId member) => _options.InitialMembers.TryGetValue(member, out DnsEndPoint? address) ? Format(address) : null;

    /// <summary>Null when it is too long to be stored or sent.</summary>
    public static string? Format(DnsEndPoint address) =>
        SocketFileEndPoint.NameOf(address) is var text && Encoding.UTF8.GetByteCount(text) <= Configuration.MaxAddressBytes ? text : null;

    /// <summary>Null when it is no address.</summary>
    public static DnsEndPoint? Parse(string text)
    {
        if (text.StartsWith(SocketFilePrefix, StringComparison.Ordinal))
        {
            return text.Length > SocketFilePrefix.Length ? new SocketFileEndPoint(text[SocketFilePrefix.Length..]) : null;
        }

        int colon = text.LastIndexOf(':');
        return colon > 0 && ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) && port > 0
            ? new DnsEndPoint(text[..colon], port)
            : null;
    }

    /// <summary>Adds the address of each member to a change, so that it is as durable as the change. Addresses that the caller gave stay.</summary>
    /// <param name="change">What the caller asks for.</param>
    /// <param name="connectedAt">The address at which a member last answered, if any.</param>
    public ConfigurationChange AddTo(ConfigurationChange change, Func<MemberId, DnsEndPoint?> connectedAt)
    {
        if (_options.Roster is not null)
        {
            return change;
        }

        var addresses = new Dictionary<MemberId, string>(change.Addresses);
        foreach (MemberId member in Configuration.AllMembers.Concat(change.Operations.Select(static operation => operation.Member)))
        {
            if ((connectedAt(member) ?? Book.CandidatesOf(member).FirstOrDefault()) is { } address && Format(address) is { } text)
            {
                addresses.TryAdd(member, text);
            }
        }

        return change with { Addresses = addresses };
    }

    /// <summary>The settings come first: an operator moves a member by editing them.</summary>
    private IEnumerable<DnsEndPoint> Configured(MemberId member)
    {
        if (_options.InitialMembers.TryGetValue(member, out DnsEndPoint? initial))
        {
            yield return initial;
        }

        if (Configuration.AddressOf(member) is { } text && Parse(text) is { } logged)
        {
            yield return logged;
        }
    }
}
