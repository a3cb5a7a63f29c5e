using Veche.Lab.Clients;
using Veche.Lab.Verdicts;
using Veche.Lab.Worlds;

namespace Veche.Lab.Assessing;

/// <summary>How long writes stop, from the mildest to the worst.</summary>
internal enum Stop
{
    No,
    Temporarily,
    AMinuteOrMore,

    /// <summary>Also after the final repair, which replaces no machine.</summary>
    UntilOperatorActs,
}

/// <summary>The worst that readers saw.</summary>
internal enum Reads
{
    Fresh,
    Unordered,
    Stale,
    Dirty,

    /// <summary>Acknowledged writes exist, but cannot be read after the final repair.</summary>
    Blocked,
}

/// <summary>What an assessment keeps of one run.</summary>
internal sealed record Trial(Experiment Experiment, bool Loses, Stop Stop, double OutageMs, Reads Reads)
{
    /// <summary>A lasting fault takes a minute. An outage of nearly that length has not ended by itself.</summary>
    private const int LastingMs = 55_000;

    /// <summary>Longer than a client waits for an answer.</summary>
    private const long ProbeNs = 6_000_000_000;

    public int Lost { get; init; }

    public int Acknowledged { get; init; }

    /// <summary>False for a run that left out a step or acknowledged no write.</summary>
    public bool IsEvidence { get; init; }

    /// <summary>The clients stopped during an outage, so it was longer than measured.</summary>
    public bool IsOutageOpen { get; init; }

    public bool IsOrderUndecided { get; init; }

    /// <summary>Why the run did not finish; null if it did.</summary>
    public string? Error { get; init; }

    public bool StaysDown => Stop == Stop.UntilOperatorActs || Reads == Reads.Blocked;

    public static Trial Run(Experiment experiment)
    {
        try
        {
            (ExperimentResult run, LabWorld world) = experiment.RunToEnd(null);
            double outageMs = run.Outages.Select(static outage => outage.LengthMs).DefaultIfEmpty().Max();
            return new Trial(experiment, run.Findings.Lost.Count > 0, StopOf(run, world, outageMs), outageMs, ReadsOf(run))
            {
                Lost = run.Findings.Lost.Count,
                Acknowledged = run.Acknowledged,
                IsEvidence = run.Acknowledged > 0 && !run.Warnings.Any(static warning => warning.IsSkipped),
                IsOutageOpen = run.Outages is [.., { HasEnded: false, LengthMs: >= Outage.MinMs }] && experiment.Script.HasClients,
                IsOrderUndecided = run.Findings.Undecided.Count > 0,
            };
        }
        catch (LabException exception)
        {
            return new Trial(experiment, false, Stop.No, 0, Reads.Fresh) { Error = exception.Message };
        }
    }

    /// <summary>Without background clients, a refused request says nothing about the length of an outage.</summary>
    private static Stop StopOf(ExperimentResult run, LabWorld world, double outageMs) =>
        !run.Experiment.Script.HasClients ? Stop.No
        : run.Outages is [.., { HasEnded: false }] && !TakesWrites(run.Experiment, world) ? Stop.UntilOperatorActs
        : outageMs >= LastingMs ? Stop.AMinuteOrMore
        : outageMs >= Outage.MinMs ? Stop.Temporarily
        : Stop.No;

    /// <summary>A client moves on from a silent server, so these writes reach every one.</summary>
    private static bool TakesWrites(Experiment experiment, LabWorld world)
    {
        bool isDone = false;
        for (int probe = 0; probe <= experiment.Servers && !isDone; probe++)
        {
            world.Clients[0].Do(new Operation(Origin.Script, RequestKind.Write, $"probe-{probe}", "1"), answer => isDone |= answer.Kind == AnswerKind.Done);
            experiment.Guarded(() => world.RunUntil(world.NowNs + ProbeNs, () => isDone));
        }

        return isDone;
    }

    private static Reads ReadsOf(ExperimentResult run) => run.Findings switch
    {
        var found when !run.IsAnswered || found.Unreadable.Count > 0 => Reads.Blocked,
        { Undone.Count: > 0 } => Reads.Dirty,
        { Stale.Count: > 0 } or { Forgotten.Count: > 0 } or { Uncaused.Count: > 0 } or { Lost.Count: > 0 } => Reads.Stale,
        { Disordered.Count: > 0 } => Reads.Unordered,
        _ => Reads.Fresh,
    };
}
