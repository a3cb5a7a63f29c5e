using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.ClickHouse;

/// <summary>A replica fetches a part from another.</summary>
internal sealed record FetchPart(string Key) : Message
{
    public override TraceMessage Kind => TraceMessage.Append;

    public override string Text => $"fetch part {Key}";
}

/// <summary>A part; null when the replica does not have it. Also as it is kept on disk.</summary>
internal sealed record Part(string Key, string? Value) : Message
{
    public override TraceMessage Kind => TraceMessage.Append;

    public override string Text => Value is null ? $"no part {Key}" : $"part {Key}";
}
