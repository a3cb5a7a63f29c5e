using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Postgres;

/// <summary>Patroni tells its server what to be, and which standbys are synchronous.</summary>
/// <param name="IsPrimary">It takes writes.</param>
/// <param name="Primary">Whom it follows otherwise; -1 for nobody.</param>
/// <param name="Timeline">The new timeline of a promotion.</param>
/// <param name="SynchronousStandbys">synchronous_standby_names, by address.</param>
/// <param name="NeedsStandby">Commits wait even when there is none.</param>
internal sealed record Configure(bool IsPrimary, int Primary, long Timeline, IReadOnlyList<int> SynchronousStandbys, bool NeedsStandby) : Message
{
    /// <summary>How many of the synchronous standbys a commit waits for.</summary>
    public int Required { get; init; } = 1;

    public override TraceMessage Kind => TraceMessage.Heartbeat;

    public override string Text =>
        IsPrimary ? $"primary in timeline {Timeline}, synchronous: {string.Join(' ', SynchronousStandbys.Select(static standby => standby + 1))}"
        : Primary < 0 ? "read-only"
        : $"follow server {Primary + 1}";
}

/// <summary>What a server is. Standbys are those that follow it now, with what they have flushed; for the synchronous ones its commits wait.</summary>
internal sealed record ServerStatus(bool IsPrimary, long Timeline, int End, IReadOnlyList<KeyValuePair<int, int>> Standbys, IReadOnlyList<int> Synchronous)
    : Message
{
    public override TraceMessage Kind => TraceMessage.Heartbeat;

    public override string Text => $"{(IsPrimary ? "primary" : "standby")}, timeline {Timeline}, log to {End}";
}

/// <summary>An agent asks another how its server is; from a primary without the coordination service it is also a sign that it goes on.</summary>
internal sealed record HowIsIt(bool IsFailsafe) : Message
{
    public override TraceMessage Kind => IsFailsafe ? TraceMessage.Heartbeat : TraceMessage.Vote;

    public override string Text => IsFailsafe ? "POST /failsafe" : "GET /patroni";
}

/// <summary>The answer.</summary>
internal sealed record ItIs(ServerStatus? Status, bool IsFailsafe) : Message
{
    public override TraceMessage Kind => IsFailsafe ? TraceMessage.Heartbeat : TraceMessage.Vote;

    public override string Text => Status?.Text ?? "no server";
}

/// <summary>Patroni lives; with zero the watchdog may sleep.</summary>
internal sealed record Pat(long WithinMs) : Message
{
    public override TraceMessage Kind => TraceMessage.Heartbeat;

    public override string Text => WithinMs == 0 ? "watchdog off" : "watchdog on";
}
