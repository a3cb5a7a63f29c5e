using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Zab;

/// <summary>Whom a server would follow: the later epoch, then the longer log, then the higher server wins.</summary>
internal readonly record struct Vote(long Epoch, int End, int Server) : IComparable<Vote>
{
    public int CompareTo(Vote other) => (Epoch, End, Server).CompareTo((other.Epoch, other.End, other.Server));
}

/// <summary>A vote in a round of the election, or from one who has a leader already.</summary>
internal sealed record Notification(long Round, Vote Vote, bool IsLooking) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text =>
        $"notification, round {Round}: server {Vote.Server + 1}, epoch {Vote.Epoch}, log to {Vote.End}{(IsLooking ? string.Empty : ", it leads")}";
}

internal sealed record FollowerInfo(long AcceptedEpoch) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => $"FOLLOWERINFO, accepted epoch {AcceptedEpoch}";
}

internal sealed record LeaderInfo(long Epoch) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => $"LEADERINFO, epoch {Epoch}";
}

internal sealed record AckEpoch(long CurrentEpoch, long LastEpoch, int End) : Message
{
    public override TraceMessage Kind => TraceMessage.Vote;

    public override string Text => $"ACKEPOCH, current epoch {CurrentEpoch}, last {LastEpoch}:{End}";
}

/// <summary>DIFF from a position on, or with TRUNC or SNAP all of it; then NEWLEADER.</summary>
internal sealed record NewLeader(long Epoch, int From, IReadOnlyList<LogRecord> Records, bool IsWhole) : Message
{
    public override TraceMessage Kind => TraceMessage.Snapshot;

    public override string Text => $"{(IsWhole ? "SNAP" : "DIFF")} of {Records.Count} records from {From}, NEWLEADER {Epoch}";
}

internal sealed record AckNewLeader(long Epoch, int End) : Message
{
    public override TraceMessage Kind => TraceMessage.Snapshot;

    public override string Text => $"ACK of NEWLEADER {Epoch}";
}

internal sealed record UpToDate(long Epoch, int Committed) : Message
{
    public override TraceMessage Kind => TraceMessage.Snapshot;

    public override string Text => $"UPTODATE, committed {Committed}";
}

/// <summary>A record for the log; its origin is the server whose client wants it.</summary>
internal sealed record Proposal(long Epoch, int Position, LogRecord Record, int Origin, long Request) : Message
{
    public override TraceMessage Kind => TraceMessage.Append;

    public override string Text => $"PROPOSAL {Epoch}:{Position}";
}

internal sealed record Ack(long Epoch, int End) : Message
{
    public override TraceMessage Kind => TraceMessage.Append;

    public override string Text => $"ACK {Epoch}:{End}";
}

internal sealed record Committed(long Epoch, int End) : Message
{
    public override TraceMessage Kind => TraceMessage.Append;

    public override string Text => $"COMMIT {Epoch}:{End}";
}

internal sealed record Ping(long Epoch) : Message
{
    public override TraceMessage Kind => TraceMessage.Heartbeat;

    public override string Text => $"ping, epoch {Epoch}";
}

/// <summary>A follower passes on what its client wants to write.</summary>
internal sealed record Forward(long Request, LogRecord Record) : Message
{
    public override TraceMessage Kind => TraceMessage.Forward;

    public override string Text => $"REQUEST {Record.Key}";
}

/// <summary>A follower asks how far the leader has committed; the answer comes behind everything that was sent before.</summary>
internal sealed record SyncRequest(long Request) : Message
{
    public override TraceMessage Kind => TraceMessage.Read;

    public override string Text => "SYNC";
}

internal sealed record SyncAnswer(long Request, int Committed) : Message
{
    public override TraceMessage Kind => TraceMessage.Read;

    public override string Text => $"SYNC, committed {Committed}";
}
