using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Riak;

/// <summary>A vnode's copy of a key. Also a record of the journal, where <see cref="RiakObject.Empty"/> means that it was handed off.</summary>
internal sealed record Stored(int Partition, string Key, RiakObject Object);

/// <summary>Erlang's net tick.</summary>
internal sealed record NetTick : Message
{
    public override TraceMessage Kind => TraceMessage.Heartbeat;

    public override string Text => "net tick";
}

/// <summary>Asks a vnode for a key, or with null a node for all that it has.</summary>
internal sealed record Get(long Id, int Partition, string? Key) : Message
{
    public override TraceMessage Kind => TraceMessage.Read;

    public override string Text => $"get {Key ?? "all"}";
}

/// <summary>A write, a read repair or a handoff.</summary>
internal sealed record Put(long Id, IReadOnlyList<Stored> Copies) : Message
{
    public override TraceMessage Kind => TraceMessage.Append;

    public override string Text => $"put {string.Join(", ", Copies.Take(3).Select(static copy => copy.Key))}";
}

/// <summary>A vnode's answer to either.</summary>
internal sealed record VnodeReply(long Id, int Partition, IReadOnlyList<Stored> Copies) : Message
{
    public override TraceMessage Kind => Copies.Count > 0 ? TraceMessage.Read : TraceMessage.Append;

    public override string Text => $"partition {Partition}: {(Copies.Count > 0 ? $"{Copies.Count} objects" : "done")}";
}
