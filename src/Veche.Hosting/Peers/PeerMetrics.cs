using Veche.Raft;

namespace Veche.Hosting;

/// <summary>What went to and came from one other member. May be read from any thread.</summary>
public sealed class PeerMetrics(MemberId peer)
{
    private long _sentBytes;
    private long _receivedBytes;
    private long _dropped;
    private long _lateHeartbeats;
    private (long Term, long AtNs) _lastHeartbeat;

    /// <summary>The member that these metrics are about.</summary>
    public MemberId Peer => peer;

    /// <summary>Bytes sent to it.</summary>
    public long SentBytes => Interlocked.Read(ref _sentBytes);

    /// <summary>Bytes received from it.</summary>
    public long ReceivedBytes => Interlocked.Read(ref _receivedBytes);

    /// <summary>Messages for it that were dropped, because there was no connection or it ended before they were sent.</summary>
    public long DroppedMessages => Interlocked.Read(ref _dropped);

    /// <summary>Heartbeats that left more than two intervals after the one before: the leader is overloaded.</summary>
    public long LateHeartbeats => Interlocked.Read(ref _lateHeartbeats);

    /// <summary>Snapshots sent to it.</summary>
    public TransferMetrics SnapshotsSent { get; } = new();

    /// <summary>Snapshots received from it.</summary>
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
