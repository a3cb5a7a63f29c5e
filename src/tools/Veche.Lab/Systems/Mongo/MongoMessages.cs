using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Mongo;

/// <summary>Names an oplog entry: the term in which it was written, and how many entries there are through it. The later term is the later entry.</summary>
internal readonly record struct OpTime(long Term, int Index) : IComparable<OpTime>
{
    public static bool operator <(OpTime left, OpTime right) => left.CompareTo(right) < 0;

    public static bool operator >(OpTime left, OpTime right) => left.CompareTo(right) > 0;

    public static bool operator <=(OpTime left, OpTime right) => left.CompareTo(right) <= 0;

    public static bool operator >=(OpTime left, OpTime right) => left.CompareTo(right) >= 0;

    public static OpTime Max(OpTime one, OpTime other) => one > other ? one : other;

    public int CompareTo(OpTime other) => Term != other.Term ? Term.CompareTo(other.Term) : Index.CompareTo(other.Index);

    public override string ToString() => $"{Term}:{Index}";
}

/// <summary>How far a member is: in memory, and in its journal.</summary>
internal readonly record struct Position(OpTime Applied, OpTime Durable);

/// <summary>replSetHeartbeat, or the reply to it.</summary>
internal sealed record MemberStatus(bool IsQuestion, long Term, bool IsPrimary, OpTime Last, OpTime Committed) : Message
{
    public override TraceMessage Kind => TraceMessage.Heartbeat;

    public override string Text => $"heartbeat, term {Term}, {(IsPrimary ? "primary" : "secondary")}, oplog to {Last}";
}

/// <summary>find or getMore on the oplog, from the member's own last entry on. The sync source must have that entry too.</summary>
internal sealed record FetchOplog(OpTime Last) : Message
{
    public override TraceMessage Kind => TraceMessage.Heartbeat;

    public override string Text => $"fetch the oplog from {Last}";
}

/// <summary>A batch of entries that follow <paramref name="After"/>, with the sync source's term and commit point.</summary>
internal sealed record Oplog(long Term, OpTime After, IReadOnlyList<LogRecord> Entries, OpTime Committed, bool IsPrimary) : Message
{
    public override TraceMessage Kind => Entries.Count > 0 ? TraceMessage.Append : TraceMessage.Heartbeat;

    public override string Text => $"oplog {After.Index}..{After.Index + Entries.Count}, committed {Committed}";
}

/// <summary>The entry that was asked from is not in the sync source's oplog. Their common point is <paramref name="Common"/> or earlier.</summary>
internal sealed record Diverged(OpTime Asked, OpTime Common) : Message
{
    public override TraceMessage Kind => TraceMessage.Append;

    public override string Text => $"term {Common.Term} ends at {Common.Index} here";
}

/// <summary>replSetUpdatePosition: the positions of the sender and of the members that sync from it, passed up to the primary.</summary>
internal sealed record UpdatePosition(long Term, IReadOnlyList<KeyValuePair<int, Position>> Positions) : Message
{
    public override TraceMessage Kind => TraceMessage.Append;

    public override string Text =>
        $"positions {string.Join(", ", Positions.Select(static member => $"{member.Key + 1}: {member.Value.Applied.Index}/{member.Value.Durable.Index}"))}";
}

/// <summary>replSetRequestVotes.</summary>
internal sealed record RequestVotes(bool IsDryRun, long Term, OpTime Last) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => $"{(IsDryRun ? "dry run" : "request for votes")}, term {Term}, oplog to {Last}";
}

internal sealed record VoteReply(bool IsDryRun, long Term, bool IsGranted) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => $"{(IsDryRun ? "dry run" : "vote")} {(IsGranted ? "granted" : "refused")}, term {Term}";
}
