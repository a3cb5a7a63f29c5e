using Veche.Raft;
using Veche.Replica.Peers;
using Veche.Simulation.Members;

namespace Veche.Simulation.Autopilot;

/// <summary>How one process reaches its peers: by the real address book and handshake, so another id or cluster at an address gets nothing.</summary>
internal sealed class Connections(Fleet fleet, Machine self)
{
    private readonly AddressBook<string> _book = new(member => [fleet.MachineOf(member).Address]);
    private readonly Dictionary<MemberId, (MemberHost Host, int Incarnation)> _open = [];

    /// <summary>Null when no process accepts a connection for that member.</summary>
    public MemberHost? To(MemberId member)
    {
        if (_open.TryGetValue(member, out (MemberHost Host, int Incarnation) open) && open.Host.IsRunning && open.Host.Incarnation == open.Incarnation)
        {
            return open.Host;
        }

        return _book.CandidatesOf(member).Select(address => Dial(member, address)).FirstOrDefault(static host => host is not null);
    }

    private MemberHost? Dial(MemberId member, string address)
    {
        Machine? listener = fleet.Machines.Find(machine => machine.Host.IsRunning && machine.Address == address);
        if (listener is null || fleet.World.Network.Between(self.Host.Number, listener.Host.Number).Blocks > 0)
        {
            return null;
        }

        var hello = new Handshake(Handshake.CurrentVersion, ConnectionPurpose.Messages, self.Host.ClusterId, self.Host.Id, member, self.Host.Id.Value);
        if (hello.Judge(listener.Host.ClusterId, listener.Host.Id, static (_, _) => HandshakeStatus.Welcome) != HandshakeStatus.Welcome)
        {
            return null;
        }

        listener.Connections._book.Advertised(self.Host.Id, [self.Address]);
        _open[member] = (listener.Host, listener.Host.Incarnation);
        return listener.Host;
    }
}
