using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Redis;

/// <summary>A Sentinel asks whether a server lives.</summary>
internal sealed record Ping : Message
{
    public override TraceMessage Kind => TraceMessage.Heartbeat;

    public override string Text => "PING, INFO";
}

/// <summary>It does, and this is what it is.</summary>
internal sealed record Pong(bool IsMaster, int Master, int Offset) : Message
{
    public override TraceMessage Kind => TraceMessage.Heartbeat;

    public override string Text => IsMaster ? $"master, offset {Offset}" : $"replica, offset {Offset}";
}

/// <summary>REPLICAOF; with -1 NO ONE.</summary>
internal sealed record ReplicaOf(int Master, long Epoch) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => Master < 0 ? "REPLICAOF NO ONE" : $"REPLICAOF server {Master + 1}";
}

/// <summary>A Sentinel tells the others which master it goes by; the one with the highest epoch counts.</summary>
internal sealed record Hello(long CurrentEpoch, int Master, long ConfigurationEpoch) : Message
{
    public override TraceMessage Kind => TraceMessage.Heartbeat;

    public override string Text => $"master is server {Master + 1}, configuration epoch {ConfigurationEpoch}";
}

/// <summary>SENTINEL is-master-down-by-addr; with a candidate it asks for a vote, too.</summary>
internal sealed record IsMasterDown(int Master, long Epoch, bool WantsVote) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => WantsVote ? $"is the master down? Vote for me in epoch {Epoch}" : "is the master down?";
}

/// <summary>The answer.</summary>
internal sealed record MasterDownReply(bool IsDown, int Vote, long VoteEpoch) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => $"{(IsDown ? "it is down" : "it is not")}; vote in epoch {VoteEpoch}: {Vote}";
}
