using Veche.Raft;

namespace Veche.Replica;

/// <summary>What members tell each other when they connect.</summary>
internal sealed partial class Replica
{
    /// <summary>A release that adds something that the other members must know raises it by one.</summary>
    internal const int FeatureLevel = 7;

    /// <summary>A member below this level is refused.</summary>
    internal const int OldestFeatureLevel = 7;

    private readonly Dictionary<MemberId, int> _electionTimeoutsMs = [];

    private void OnGreeted(ReplicaInput.Greeted greeted)
    {
        _electionTimeoutsMs[greeted.Member] = greeted.ElectionTimeoutMs;

        // The longest never falls: the greeting of a process that has ended may be read after that of its successor.
        _core.PeerTimeouts = (_electionTimeoutsMs.Values.Min(), Math.Max(_core.PeerTimeouts.LongestMs, greeted.ElectionTimeoutMs));
        _health.Connected(greeted.Member, _nowNs);
    }
}
