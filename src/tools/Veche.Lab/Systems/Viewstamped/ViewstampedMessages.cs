using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Viewstamped;

/// <summary>An operation, and through where the primary has committed.</summary>
internal sealed record Prepare(long View, int From, IReadOnlyList<LogRecord> Operations, int Committed) : Message
{
    public override TraceMessage Kind => TraceMessage.Append;

    public override string Text => $"PREPARE, view {View}, operations {From}..{From + Operations.Count}, committed {Committed}";
}

internal sealed record PrepareOk(long View, int End) : Message
{
    public override TraceMessage Kind => TraceMessage.Append;

    public override string Text => $"PREPAREOK, view {View}, through {End}";
}

internal sealed record CommitNumber(long View, int End, int Committed) : Message
{
    public override TraceMessage Kind => TraceMessage.Heartbeat;

    public override string Text => $"COMMIT, view {View}, committed {Committed}";
}

internal sealed record StartViewChange(long View) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => $"STARTVIEWCHANGE {View}";
}

internal sealed record DoViewChange(long View, IReadOnlyList<LogRecord> Log, long LastNormal, int Committed) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => $"DOVIEWCHANGE {View}, last normal view {LastNormal}, {Log.Count} operations, committed {Committed}";
}

internal sealed record StartView(long View, IReadOnlyList<LogRecord> Log, int Committed) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => $"STARTVIEW {View}, {Log.Count} operations, committed {Committed}";
}

internal sealed record Recovery(long Nonce, long Promised) : Message
{
    public override TraceMessage Kind => TraceMessage.Snapshot;

    public override string Text => "RECOVERY";
}

/// <summary>Only the primary sends its log.</summary>
internal sealed record RecoveryResponse(long View, long Nonce, IReadOnlyList<LogRecord>? Log, int Committed) : Message
{
    public override TraceMessage Kind => TraceMessage.Snapshot;

    public override string Text => $"RECOVERYRESPONSE, view {View}{(Log is null ? string.Empty : $", {Log.Count} operations")}";
}

internal sealed record GetState(long View, int From) : Message
{
    public override TraceMessage Kind => TraceMessage.Snapshot;

    public override string Text => $"GETSTATE, view {View}, from {From}";
}

internal sealed record NewState(long View, int From, IReadOnlyList<LogRecord> Log, int Committed) : Message
{
    public override TraceMessage Kind => TraceMessage.Snapshot;

    public override string Text => $"NEWSTATE, view {View}, operations {From}..{From + Log.Count}, committed {Committed}";
}
