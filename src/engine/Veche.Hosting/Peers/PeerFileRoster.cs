using System.Net;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Peers;
using Veche.Replica.Recovery;

namespace Veche.Hosting.Peers;

/// <summary>For a state machine that knows nothing of members: identities are in the <see cref="PeerFile"/>, and addresses in each configuration entry.</summary>
internal sealed class PeerFileRoster(ReplicaHostOptions options, IDisk disk, HostLog hostLog) : IPeerRoster
{
    private readonly Lock _lock = new();
    private PeerIdentities _identities = new(options.Id, []);
    private bool _wasForced;
    private volatile Configuration _configuration = Configuration.Empty;

    public string LostLogMessage =>
        $"the other members know member {options.Id.Value} with another log: its data directory was lost, replaced or emptied, or is an older copy. "
        + "It has forgotten its votes and acknowledgements, so they do not admit it. Start it on its own directory. If that is lost, start a member with "
        + "a new id and Join, and call ReplaceMemberAsync. After a restore, this also means that this member was not restored from the same backup.";

    /// <summary>Only the log names the cluster that a forced start continues.</summary>
    public static IPeerRoster Open(ReplicaHostOptions options, IDisk disk, HostLog log) =>
        options.ForceNewCluster && !ForcedCluster.IsUsedUp(disk, null, options.Id) && !disk.List().Any(RestoredFounders.IsOfAMember)
            ? throw new InvalidDataException(
                "the data directory has no log, so this member cannot continue the cluster. Use a member that has its data, or restore a backup.")
            : new PeerFileRoster(options, disk, log);

    public void Recover(WriteAheadLog log, RaftStart start)
    {
        _identities = PeerFile.Open(disk, options.Id, start);
        _wasForced = ForcedCluster.LastTerm(disk) > 0;
    }

    /// <summary>The settings come first: an operator moves a member by editing them.</summary>
    public IEnumerable<DnsEndPoint> AddressesOf(MemberId member) =>
        new[] { options.InitialMembers.GetValueOrDefault(member), PeerAddresses.Parse(_configuration.AddressOf(member) ?? string.Empty) }.OfType<DnsEndPoint>();

    public bool IsRemoved(MemberId member) => Step(() => _identities.IsRemoved(member));

    /// <summary>A removed member learns of that from the answers to its <see cref="RemovalWatch"/>.</summary>
    public bool MayDial(MemberId member) => true;

    public void Sweep(RemovalWatch removal) => removal.Sweep();

    public bool Matches(MemberId member, ulong incarnation) => Step(() => _identities.Matches(member, incarnation));

    public HandshakeStatus Admit(MemberId member, ulong incarnation) => options.Judge?.Invoke(member, incarnation) switch
    {
        // Members that a forced start has removed may have a leader of their own, and then they do not ask.
        null when _wasForced && IsRemoved(member) => HandshakeStatus.Removed,
        null => Step(() => _identities.Admit(member, incarnation)),
        PeerVerdict.Removed => HandshakeStatus.Removed,
        PeerVerdict.LostItsDisk => HandshakeStatus.LostItsDisk,
        _ => HandshakeStatus.Welcome,
    };

    public IReadOnlyList<PeerIdentity> Tell(bool hasEntries) => Step(() => _identities.Tell(hasEntries));

    public GreetingVerdict Greet(MemberId from, IReadOnlyList<PeerIdentity> told, bool hasEntries) =>
        Step(() => _identities.Greet(from, told, hasEntries, MonotonicClock.Read()));

    public void Follow(Configuration configuration, bool isCommitted) => Step(() =>
    {
        // A forced configuration counts before the first election. Otherwise an old member could connect in between, and would never be refused.
        _identities.Follow(configuration, isCommitted || (_wasForced && configuration.AllMembers is [var only] && only == options.Id));
        return _configuration = configuration;
    });

    /// <summary>Addresses that the caller gave stay.</summary>
    public ConfigurationChange Complete(ConfigurationChange change, Func<MemberId, DnsEndPoint?> addressOf)
    {
        var addresses = new Dictionary<MemberId, string>(change.Addresses);
        foreach (MemberId member in _configuration.AllMembers.Concat(change.Operations.Select(static operation => operation.Member)))
        {
            if (addressOf(member) is { } address && PeerAddresses.Format(address) is { } text)
            {
                addresses.TryAdd(member, text);
            }
        }

        return change with { Addresses = addresses };
    }

    public Task StoreAddressesAsync(IReplicaHost host, ConfigurationChange change, CancellationToken cancellationToken) =>
        host.ChangeConfigurationAsync(change, cancellationToken);

    /// <summary>Saves before it returns, so a peer's incarnation is durable before its first vote or acknowledgement arrives.</summary>
    private T Step<T>(Func<T> step)
    {
        using Lock.Scope alone = _lock.EnterScope();
        T result = step();
        try
        {
            PeerFile.Save(disk, _identities);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            hostLog.IdentitiesNotSaved(exception.Message);
        }

        return result;
    }
}
