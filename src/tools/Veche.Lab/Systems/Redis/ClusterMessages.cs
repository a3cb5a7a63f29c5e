using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Redis;

/// <summary>What a node makes of the shard's master.</summary>
internal enum Health
{
    Ok,

    /// <summary>PFAIL: this node does not hear it.</summary>
    Suspected,

    /// <summary>FAIL: nor does a majority of the masters.</summary>
    Failed,
}

/// <summary>What a node keeps in nodes.conf.</summary>
internal sealed record ClusterConfiguration(int Master, long ConfigEpoch, long CurrentEpoch, long LastVoteEpoch);

/// <summary>PING and PONG on the cluster bus, and the FAIL message.</summary>
internal sealed record Gossip(ClusterConfiguration View, Health Health, int Offset) : Message
{
    public override TraceMessage Kind => TraceMessage.Heartbeat;

    public override string Text => $"PING: master is server {View.Master + 1} ({Health}), config epoch {View.ConfigEpoch}";
}

internal sealed record FailoverAuthRequest(long Epoch, long ConfigEpoch) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => $"FAILOVER_AUTH_REQUEST, epoch {Epoch}";
}

internal sealed record FailoverAuthAck(long Epoch) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => $"FAILOVER_AUTH_ACK, epoch {Epoch}";
}
