using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Peers;
using Veche.Simulation.Members;
using Veche.Store.Members;

namespace Veche.Simulation.Autopilot;

/// <summary>How a running member reaches its peers: by the real address book, handshake and <see cref="PeerIdentities"/>.</summary>
internal sealed class Connections
{
    private readonly Fleet _fleet;
    private readonly Machine _self;
    private readonly Dictionary<MemberId, (MemberHost Host, int Incarnation, long SinceNs)> _open = [];
    private (Configuration?, bool) _followed;

    public Connections(Fleet fleet, Machine self, RaftStart start)
    {
        _fleet = fleet;
        _self = self;
        IReadOnlyList<MemberAddress> known = [new(Host.Id, self.Address), .. self.State.Members, .. fleet.HasAutopilot ? [] : Flagged()];
        Book = new(id => known.Where(one => one.Id == id).Select(static one => one.Address).Append(Host.Core.Configuration.AddressOf(id)).OfType<string>());
        Identities = PeerFile.Open(Host.LogDisk, Host.Id, start);
    }

    public AddressBook<string> Book { get; }

    public PeerIdentities Identities { get; }

    private MemberHost Host => _self.Host;

    /// <summary>A server has this in place of <see cref="Identities"/>.</summary>
    private MemberRoster? Roster => _self.Server?.Roster;

    private bool HasEntries => Host.Core.LastPosition.Index > 0;

    public bool IsRemoved(MemberId member) => Roster?.IsRemoved(member) ?? Identities.IsRemoved(member);

    public string AddressOf(MemberId member) => Host.Core.Configuration.AddressOf(member) ?? Book.CandidatesOf(member).FirstOrDefault($"member {member}");

    public void FollowConfiguration()
    {
        (Configuration Members, bool IsCommitted) now = (Host.Core.Configuration, Host.Core.ConfigurationIndex <= Host.Core.CommitIndex);
        if (!ReferenceEquals(now.Members, _followed.Item1) || now.IsCommitted != _followed.Item2)
        {
            _followed = now;
            Identities.Follow(now.Members, now.IsCommitted);
            Save();
        }
    }

    /// <summary>Null when no process accepts a connection for that member.</summary>
    public MemberHost? To(MemberId member) =>
        IsOpen(member) ? _open[member].Host : Book.CandidatesOf(member).Select(address => Dial(member, address)).FirstOrDefault(static host => host is not null);

    public long? ConnectedSinceNs(MemberId member) => IsOpen(member) ? _open[member].SinceNs : null;

    private bool IsOpen(MemberId member) => _open.GetValueOrDefault(member) is ({ IsRunning: true } peer, var incarnation, _) && peer.Incarnation == incarnation
        && ((Machine)peer.Supervisor!).Server?.Roster.IsRemoved(Host.Id) != true;

    /// <summary>An operator who moves a directory without autopilot also names its new address in the flags.</summary>
    private IEnumerable<MemberAddress> Flagged() =>
        _fleet.Machines.Where(one => one.Identity is { } log && log.MemberId != Host.Id).Select(static one => new MemberAddress(one.Identity!.Value.MemberId, one.Address));

    private MemberHost? Dial(MemberId member, string address)
    {
        Machine? listener = _fleet.Machines.Find(machine => machine.Host.IsRunning && machine.Address == address);
        if (listener is null || _fleet.World.Network.Between(Host.Number, listener.Host.Number).Blocks > 0 || Refuses(member))
        {
            return null;
        }

        var hello = new Handshake(Handshake.CurrentVersion, ConnectionPurpose.Messages, Host.ClusterId, Host.Id, member, Host.Opened.Incarnation.Value);
        HandshakeStatus answer = hello.Judge(listener.Host.ClusterId, listener.Host.Id, listener.Connections.Admit);
        if (answer is HandshakeStatus.Removed or HandshakeStatus.LostItsDisk)
        {
            _self.RefusedBy(listener, answer == HandshakeStatus.Removed ? Expulsion.Removed : Expulsion.LostEntries);
        }

        if (answer != HandshakeStatus.Welcome || !listener.Connections.Greet(this))
        {
            return null;
        }

        _open[member] = (listener.Host, listener.Host.Incarnation, Host.LocalNow);
        return listener.Host;
    }

    private HandshakeStatus Admit(MemberId caller, ulong incarnation) =>
        Refuses(caller) ? HandshakeStatus.Removed : Roster?.Admit(caller, incarnation) ?? Identities.Admit(caller, incarnation);

    private bool Refuses(MemberId member) => (_fleet.RefusesRemoved || Roster is not null) && IsRemoved(member);

    private bool Greet(Connections caller)
    {
        GreetingVerdict verdict = Roster is null
            ? Identities.Greet(caller.Host.Id, caller.Identities.Tell(caller.HasEntries), HasEntries, Host.LocalNow)
            : GreetingVerdict.Accepted;
        Save();
        _fleet.World.Count("peers with other founders", verdict == GreetingVerdict.Accepted ? 0 : 1);
        if (verdict == GreetingVerdict.Accepted)
        {
            Book.Advertised(caller.Host.Id, caller.Book.CandidatesOf(caller.Host.Id));
        }
        else if (verdict == GreetingVerdict.Outnumbered)
        {
            _self.Expel(Expulsion.LostEntries);
        }

        return verdict == GreetingVerdict.Accepted;
    }

    private void Save() => Host.TryWrite(() => PeerFile.Save(Host.Opened.Disk, Identities));
}
