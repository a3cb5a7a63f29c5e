using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Coordination;

/// <summary>A key must have been written last at this revision; 0 for a key that is not there.</summary>
internal sealed record Condition(string Key, long Revision);

/// <summary>A key gets a value, or with null goes. One that belongs to a session goes with it.</summary>
internal sealed record Change(string Key, string? Value, bool IsOfSession = false);

/// <summary>A change that happened.</summary>
internal sealed record Happened(long Revision, string Key, string? Value);

/// <summary>All of the changes, if all of the conditions hold; else none.</summary>
internal sealed record Commit(long Id, long Session, IReadOnlyList<Condition> If, IReadOnlyList<Change> Then) : Message
{
    public override TraceMessage Kind => TraceMessage.Lease;

    public override string Text => $"change {string.Join(", ", Then.Select(static change => change.Key))}";
}

/// <summary>What became of a commit.</summary>
internal sealed record Committed(long Id, bool Succeeded) : Message
{
    public override TraceMessage Kind => TraceMessage.Lease;

    public override string Text => Succeeded ? "changed" : "not changed: a condition does not hold";
}

/// <summary>A session lives, and has heard of everything through this revision.</summary>
internal sealed record KeepAlive(long Session, long TimeToLiveMs, long Seen) : Message
{
    public override TraceMessage Kind => TraceMessage.Heartbeat;

    public override string Text => "keep the session alive";
}

/// <summary>What has changed since.</summary>
internal sealed record News(IReadOnlyList<Happened> Changes, bool IsAnswer) : Message
{
    public override TraceMessage Kind => Changes.Count > 0 ? TraceMessage.Lease : TraceMessage.Heartbeat;

    public override string Text =>
        Changes.Count == 0 ? "nothing new" : string.Join(", ", Changes.Select(static change => $"{change.Key} = {change.Value ?? "gone"}"));
}
