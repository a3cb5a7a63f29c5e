using System.Net;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Peers;

namespace Veche.Hosting.Peers;

/// <summary>For a state machine that keeps the members' addresses and identities itself. It sees the log, because it needs them before they are applied.</summary>
internal interface IPeerRoster
{
    /// <summary>The log is open, and the state machine is inside it. No peer has connected yet.</summary>
    void Recover(WriteAheadLog log, RaftStart start);

    /// <summary>The replica has issued a write. Called by the loop.</summary>
    void Observe(LogWrite write);

    /// <summary>Where a member, this one included, may be listening; best first.</summary>
    IEnumerable<DnsEndPoint> AddressesOf(MemberId member);

    /// <summary>True when a member has left for good.</summary>
    bool IsRemoved(MemberId member);

    /// <summary>Whether a peer that connects may send.</summary>
    HandshakeStatus Admit(MemberId member, ulong incarnation);
}
