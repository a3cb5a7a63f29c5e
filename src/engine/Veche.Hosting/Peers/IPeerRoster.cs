using System.Net;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Peers;

namespace Veche.Hosting.Peers;

/// <summary>Keeps the members' addresses and identities. Thread-safe. A roster implements those notifications that it learns from.</summary>
internal interface IPeerRoster
{
    /// <summary>What the operator reads when the others know this member with another log.</summary>
    string LostLogMessage { get; }

    /// <summary>Where a member, this one included, may be listening; best first.</summary>
    IEnumerable<DnsEndPoint> AddressesOf(MemberId member);

    /// <summary>True when a member has left for good.</summary>
    bool IsRemoved(MemberId member);

    /// <summary>Whether to connect to a member.</summary>
    bool MayDial(MemberId member);

    /// <summary>Whether a peer that connects may send.</summary>
    HandshakeStatus Admit(MemberId member, ulong incarnation);

    /// <summary>Adds to a change what the rosters of all members need to know of it, given where each member was last found.</summary>
    ConfigurationChange Complete(ConfigurationChange change, Func<MemberId, DnsEndPoint?> addressOf);

    /// <summary>Replicates a change that has only addresses. Called at the leader.</summary>
    Task StoreAddressesAsync(IReplicaHost host, ConfigurationChange change, CancellationToken cancellationToken);

    /// <summary>The log is open, and the state machine is inside it. No peer has connected yet.</summary>
    void Recover(WriteAheadLog log, RaftStart start);

    /// <summary>The replica has issued a write. Called by the loop.</summary>
    void Observe(LogWrite write) { }

    /// <summary>The configuration in force has changed, or was committed.</summary>
    void Follow(Configuration configuration, bool isCommitted) { }

    /// <summary>Called by the sweep, for a roster that has to ask the others whether this member was removed.</summary>
    void Sweep(RemovalWatch removal) { }

    /// <summary>What this member's greeting says, beyond what is replicated.</summary>
    IReadOnlyList<PeerIdentity> Tell(bool hasEntries) => [];

    /// <summary>A peer's greeting has come.</summary>
    GreetingVerdict Greet(MemberId from, IReadOnlyList<PeerIdentity> told, bool hasEntries) => GreetingVerdict.Accepted;

    /// <summary>False when a peer that is not admitted yet is known with another log.</summary>
    bool Matches(MemberId member, ulong incarnation) => true;
}
