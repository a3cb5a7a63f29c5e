namespace Veche.Raft;

/// <summary>The times that depend on the other members' election timeouts. See docs/design/reads.md#leases.</summary>
internal sealed partial class RaftCore
{
    /// <summary>The range of the other members' election timeouts. A member's timeout must be in it before its first message arrives.</summary>
    internal (int ShortestMs, int LongestMs) PeerTimeouts
    {
        get => _own.PeerTimeouts;
        set => _own.PeerTimeouts = value;
    }

    /// <summary>Every follower gets five heartbeats within its election timeout.</summary>
    private long HeartbeatIntervalNs => Math.Min(_options.HeartbeatIntervalMs, PeerTimeouts.ShortestMs / 5) * 1_000_000L;

    /// <summary>A candidate votes for itself, which a promised lease forbids too.</summary>
    private long EarliestCampaignNs => Math.Max(_own.NowNs + ElectionTimeoutNs, _own.PromisedUntilNs);

    private long OwnLeaseNs => LeaseNs(_options.ElectionTimeoutMs);

    /// <summary>The lease of a leader with this election timeout, before the drift bound is subtracted.</summary>
    private long LeaseNs(int electionTimeoutMs) => Math.Min(electionTimeoutMs, _options.MaxLeaseMs) * 1_000_000L;
}
