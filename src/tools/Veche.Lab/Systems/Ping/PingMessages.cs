using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Ping;

/// <summary>A manager's sign of life, with what its database is.</summary>
internal sealed record Alive(bool IsPrimary, long Epoch, int End) : Message
{
    public override TraceMessage Kind => TraceMessage.Heartbeat;

    public override string Text => $"ping, {(IsPrimary ? "primary" : "backup")}, epoch {Epoch}";
}

/// <summary>A manager tells its database what to be.</summary>
internal sealed record Become(bool IsPrimary, int Primary, long Epoch) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => IsPrimary ? $"be primary in epoch {Epoch}" : Primary < 0 ? "take no writes" : $"follow {Primary + 1}";
}

/// <summary>A database tells its manager what it is.</summary>
internal sealed record Status(bool IsPrimary, long Epoch, int End) : Message
{
    public override TraceMessage Kind => TraceMessage.Heartbeat;

    public override string Text => $"{(IsPrimary ? "primary" : "backup")}, epoch {Epoch}, {End} records";
}

/// <summary>Shoot the other node in the head.</summary>
internal sealed record Shoot : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => "take its power";
}

/// <summary>The machine has no power any more.</summary>
internal sealed record Shot : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => "its power is off";
}
