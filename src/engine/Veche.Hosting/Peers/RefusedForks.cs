using Veche.Raft;

namespace Veche.Hosting.Peers;

/// <summary>The peers that may have another history, because one side has refused the other's id. A client often cannot ask them, so this side tells an operator.</summary>
internal sealed class RefusedForks
{
    private const int MaxPeers = 16;
    private const int MaxSummaryLength = 1000;
    private const long KeptNs = 24 * 3600 * 1_000_000_000L;

    private readonly OrderedDictionary<MemberId, (string Text, long AtNs)> _peers = [];

    /// <summary>Returns what to log; null when that peer is known.</summary>
    public string? Add(MemberId peer, string summary, long nowNs)
    {
        string text = $"member {peer}, which has {string.Concat(summary.Take(MaxSummaryLength).Where(static one => !char.IsControl(one)))}";
        lock (_peers)
        {
            bool isKnown = _peers.Remove(peer);
            if (_peers.Count == MaxPeers)
            {
                _peers.RemoveAt(0);
            }

            _peers.Add(peer, (text, nowNs));
            return isKnown ? null : text;
        }
    }

    public string[] At(long nowNs)
    {
        lock (_peers)
        {
            return [.. _peers.Values.Where(peer => nowNs - peer.AtNs < KeptNs).Select(static peer => peer.Text)];
        }
    }
}
