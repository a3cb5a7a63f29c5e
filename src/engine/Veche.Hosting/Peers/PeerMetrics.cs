using Veche.Raft;

namespace Veche.Hosting;

/// <summary>Traffic counters for one peer. May be read from any thread.</summary>
public sealed class PeerMetrics(MemberId peer)
{
    private long _sentBytes;
    private long _receivedBytes;
    private long _dropped;
    private long _lateHeartbeats;
    private (long Term, long AtNs) _lastHeartbeat;

    /// <summary>The member that these metrics are about.</summary>
    public MemberId Peer => peer;

    /// <summary>Bytes sent to the peer.</summary>
    public long SentBytes => Interlocked.Read(ref _sentBytes);

    /// <summary>Bytes received from the peer.</summary>
    public long ReceivedBytes => Interlocked.Read(ref _receivedBytes);

    /// <summary>Messages to the peer that were dropped, because there was no connection or it closed before they were sent.</summary>
    public long DroppedMessages => Interlocked.Read(ref _dropped);

    /// <summary>Heartbeats that left more than two intervals after the one before: the leader is overloaded.</summary>
    public long LateHeartbeats => Interlocked.Read(ref _lateHeartbeats);

    /// <summary>Snapshots sent to the peer.</summary>
    public TransferMetrics SnapshotsSent { get; } = new();

    /// <summary>Snapshots received from the peer.</summary>
    public TransferMetrics SnapshotsReceived { get; } = new();

    /// <summary>Called by the loop alone.</summary>
    internal void HeartbeatSent(long term, long nowNs, long intervalNs)
    {
        if (_lastHeartbeat.Term == term && nowNs - _lastHeartbeat.AtNs > 2 * intervalNs)
        {
            Interlocked.Increment(ref _lateHeartbeats);
        }

        _lastHeartbeat = (term, nowNs);
    }

    internal void Sent(int bytes) => Interlocked.Add(ref _sentBytes, bytes);

    internal void Received(int bytes) => Interlocked.Add(ref _receivedBytes, bytes);

    internal void Dropped() => Interlocked.Increment(ref _dropped);
}
