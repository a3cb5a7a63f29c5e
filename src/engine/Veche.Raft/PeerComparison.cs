namespace Veche.Raft;

/// <summary>How a member compares with the others. It decides who should lead and how long an election may take, so safety does not depend on it.</summary>
/// <param name="Slower">In these it is persistently much slower than a quorum of the others.</param>
/// <param name="Shared">In these no other voter is much faster, so a hand-over would gain nothing.</param>
/// <param name="BetterConnected">A healthy member that may lead and reaches more voters than this one, or none.</param>
/// <param name="ElectionNs">How long a quorum's disks and links need for one election.</param>
/// <param name="HasSteadyPeer">Another member that may lead has been healthy for a while.</param>
internal readonly record struct PeerComparison(Ailments Slower, Ailments Shared, MemberId BetterConnected, long ElectionNs, bool HasSteadyPeer);
