using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Peers;
using Veche.Simulation.Members;

namespace Veche.Simulation.Autopilot;

/// <summary>How a running member reaches its peers: by the real address book, handshake and <see cref="PeerIdentities"/>.</summary>
internal sealed class Connections
{
    private readonly Fleet _fleet;
    private readonly Machine _self;
    private readonly Dictionary<MemberId, (MemberHost Host, int Incarnation)> _open = [];
    private (Configuration?, bool) _followed;

    public Connections(Fleet fleet, Machine self, RaftStart start)
    {
        _fleet = fleet;
        _self = self;
        IReadOnlyList<MemberAddress> known = [new(Host.Id, self.Address), .. self.State.Members];
        Book = new(id => known.Where(one => one.Id == id).Select(static one => one.Address).Append(Host.Core.Configuration.AddressOf(id)).OfType<string>());
        Identities = PeerFile.Open(Host.Disk, Host.Id, start);
    }

    public AddressBook<string> Book { get; }

    public PeerIdentities Identities { get; }

    private MemberHost Host => _self.Host;

    private bool HasEntries => Host.Core.LastPosition.Index > 0;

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
    public MemberHost? To(MemberId member)
    {
        if (_open.TryGetValue(member, out (MemberHost Host, int Incarnation) open) && open.Host.IsRunning && open.Host.Incarnation == open.Incarnation)
        {
            return open.Host;
        }

        return Book.CandidatesOf(member).Select(address => Dial(member, address)).FirstOrDefault(static host => host is not null);
    }

    private MemberHost? Dial(MemberId member, string address)
    {
        Machine? listener = _fleet.Machines.Find(machine => machine.Host.IsRunning && machine.Address == address);
        if (listener is null || _fleet.World.Network.Between(Host.Number, listener.Host.Number).Blocks > 0 || (_fleet.RefusesRemoved && Identities.IsRemoved(member)))
        {
            return null;
        }

        var hello = new Handshake(Handshake.CurrentVersion, ConnectionPurpose.Messages, Host.ClusterId, Host.Id, member, _self.Directory.Incarnation);
        HandshakeStatus answer = hello.Judge(listener.Host.ClusterId, listener.Host.Id, listener.Connections.Admit);
        if (answer is HandshakeStatus.Removed or HandshakeStatus.LostItsDisk)
        {
            _self.Expel(answer == HandshakeStatus.Removed ? Expulsion.Removed : Expulsion.LostEntries);
        }

        if (answer != HandshakeStatus.Welcome || !listener.Connections.Greet(this))
        {
            return null;
        }

        _open[member] = (listener.Host, listener.Host.Incarnation);
        return listener.Host;
    }

    private HandshakeStatus Admit(MemberId caller, ulong incarnation) =>
        _fleet.RefusesRemoved && Identities.IsRemoved(caller) ? HandshakeStatus.Removed : Identities.Admit(caller, incarnation);

    private bool Greet(Connections caller)
    {
        GreetingVerdict verdict = Identities.Greet(caller.Host.Id, caller.Identities.Tell(caller.HasEntries), HasEntries, Host.LocalNow);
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

    private void Save() => _self.TryWrite(() => PeerFile.Save(Host.Disk, Identities));
}
