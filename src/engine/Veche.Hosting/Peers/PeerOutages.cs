using System.Collections.Concurrent;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Veche.Raft;

namespace Veche.Hosting.Peers;

/// <summary>
/// Decides how a failed dial is logged. A peer that is away for a moment is ordinary: members start one after another, and restart for upgrades. So an
/// outage is information at first, and a warning once it has lasted a minute. A peer that answers and refuses is a warning at once.
/// </summary>
internal sealed class PeerOutages
{
    private const long WarnAfterNs = 60_000_000_000;

    private readonly ConcurrentDictionary<MemberId, Outage> _outages = [];

    /// <summary>Null when the same was logged before, so that a dead peer is not reported every second.</summary>
    public LogLevel? LevelOf(MemberId peer, Exception failure, long nowNs)
    {
        Outage? before = _outages.GetValueOrDefault(peer);
        long sinceNs = before?.SinceNs ?? nowNs;
        bool isOrdinary = failure is SocketException or (IOException and not PeerRefusedException) && nowNs - sinceNs < WarnAfterNs;
        var outage = new Outage(sinceNs, failure.Message, isOrdinary ? LogLevel.Information : LogLevel.Warning);
        _outages[peer] = outage;
        return outage == before ? null : outage.Level;
    }

    public void End(MemberId peer) => _outages.TryRemove(peer, out _);

    private sealed record Outage(long SinceNs, string Reason, LogLevel Level);
}
