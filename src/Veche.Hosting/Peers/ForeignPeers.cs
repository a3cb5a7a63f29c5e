using Veche.Raft;

namespace Veche.Hosting.Peers;

/// <summary>The peers with other founders that have connected lately. Thread-safe.</summary>
internal sealed class ForeignPeers
{
    /// <summary>A peer that is refused connects again much sooner.</summary>
    private const long RememberedNs = 10_000_000_000;

    private const int MaxCount = 100;

    private readonly Lock _lock = new();
    private readonly Dictionary<MemberId, long> _seenNs = [];

    /// <summary>Notes a refusal. Tells whether it is news, and whether such peers outnumber the other voters of this member's own configuration.</summary>
    public (bool IsNew, bool Outnumber) Refused(MemberId peer, Configuration own)
    {
        long nowNs = MonotonicClock.Read();
        lock (_lock)
        {
            _seenNs.Where(seen => nowNs - seen.Value > RememberedNs).ToList().ForEach(seen => _seenNs.Remove(seen.Key));
            bool isNew = _seenNs.Count < MaxCount && _seenNs.TryAdd(peer, nowNs);
            if (_seenNs.ContainsKey(peer))
            {
                _seenNs[peer] = nowNs;
            }

            return (isNew, _seenNs.Count > own.Voters.Count(voter => !_seenNs.ContainsKey(voter)));
        }
    }
}
