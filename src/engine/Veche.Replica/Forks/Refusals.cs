using Veche.Raft;
using Veche.Replica.Autopilot;

namespace Veche.Replica.Forks;

/// <summary>
/// Decides whether a member stops when a peer refuses its id. The peer may be of another history, such as the one before a restore, so its word alone stops no
/// majority, unless an operator has forced that peer to replace them. A refused member keeps dialing, and so asks again and again.
/// </summary>
/// <param name="electionTimeoutNs">Of this member.</param>
/// <param name="connectedSinceNs">When a peer has accepted the connection that is open. That ends an earlier refusal: the peer may have been restored since.</param>
internal sealed class Refusals(long electionTimeoutNs, Func<MemberId, long?> connectedSinceNs)
{
    private readonly Dictionary<MemberId, long> _refusedAtNs = [];
    private long? _ledAtNs;

    /// <param name="own">This member.</param>
    /// <param name="peer">Refuses it now.</param>
    /// <param name="committed">The peer's history.</param>
    /// <param name="hasLeader">The peer knows a leader, or does not say.</param>
    /// <param name="nowNs">On a monotonic clock.</param>
    /// <param name="forcedTerm">Of the peer's last forced start; 0 for none.</param>
    public bool Stops(MemberView own, MemberId peer, History committed, bool hasLeader, long nowNs, long forcedTerm = 0)
    {
        // Longer than an election, and than the pause between two dials.
        bool IsRecent(long? atNs) => nowNs - atNs < Math.Max(10 * electionTimeoutNs, 5_000_000_000);
        bool Refuses(MemberId member) => _refusedAtNs.TryGetValue(member, out long atNs) && IsRecent(atNs) && !(connectedSinceNs(member) > atNs);

        _refusedAtNs[peer] = nowNs;
        bool isLed = !own.Leader.IsNone && !Refuses(own.Leader);
        _ledAtNs = isLed ? nowNs : _ledAtNs;

        // A refusal may come from an old copy of a member that accepts this one. A leader that has really lost its quorum steps down.
        bool isOutvoted = !isLed && own.Configuration.IsLost(Refuses);
        bool isNewcomer = hasLeader && !IsRecent(_ledAtNs);
        var log = new History(own.Lineage, own.LastIndex);
        return committed.Contains(log) || committed.Supersedes(log, forcedTerm) || isOutvoted || isNewcomer;
    }
}
