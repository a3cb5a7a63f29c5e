using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Cassandra;

/// <summary>A value with the time by which it wins or loses, and what settles a tie.</summary>
internal sealed record Cell(string Key, string Value, long TimeUs)
{
    /// <summary>The later one wins; at the same time the greater value.</summary>
    public static Cell? Newer(Cell? one, Cell? other) =>
        one is null ? other : other is null ? one : (one.TimeUs, one.Value).CompareTo((other.TimeUs, other.Value)) >= 0 ? one : other;
}

/// <summary>A coordinator writes to a replica; also for hints and repairs.</summary>
internal sealed record Mutation(long Id, IReadOnlyList<Cell> Cells) : Message
{
    public override TraceMessage Kind => TraceMessage.Append;

    public override string Text => $"mutation {string.Join(", ", Cells.Take(3).Select(static cell => cell.Key))}";
}

internal sealed record MutationDone(long Id) : Message
{
    public override TraceMessage Kind => TraceMessage.Append;

    public override string Text => "written";
}

/// <summary>A coordinator reads a key, or with null everything, from a replica.</summary>
internal sealed record ReadCommand(long Id, string? Key) : Message
{
    public override TraceMessage Kind => TraceMessage.Read;

    public override string Text => $"read {Key ?? "all"}";
}

internal sealed record ReadDone(long Id, IReadOnlyList<Cell> Cells) : Message
{
    public override TraceMessage Kind => TraceMessage.Read;

    public override string Text => Cells.Count == 0 ? "nothing" : $"{Cells.Count} cells";
}

/// <summary>First step of a lightweight transaction.</summary>
internal sealed record PaxosPrepare(long Id, string Key, long Ballot) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => $"prepare {Key}, ballot {Ballot}";
}

/// <summary>The answer, with what was accepted there and not committed yet, and what is there now.</summary>
internal sealed record PaxosPromise(long Id, long Ballot, bool IsGranted, long Promised, long AcceptedBallot, Cell? Accepted, Cell? Now) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => IsGranted ? "promised" : "a later ballot was promised";
}

/// <summary>Second step: accept this cell, or with null that nothing changes.</summary>
internal sealed record PaxosPropose(long Id, string Key, long Ballot, Cell? Cell) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => $"propose {Key}, ballot {Ballot}{(Cell is null ? ", no change" : string.Empty)}";
}

internal sealed record PaxosAccepted(long Id, long Ballot, bool IsGranted, long Promised) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => IsGranted ? "accepted" : "a later ballot was promised";
}
