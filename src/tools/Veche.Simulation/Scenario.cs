using Veche.Simulation.Tracing;

namespace Veche.Simulation;

/// <summary>A world of <c>veche sim</c>: it runs by a plan, and has a result.</summary>
internal abstract class Scenario(SimulationPlan plan, ulong salt, int places, TraceRecorder? trace)
    : SimulatedWorld(plan.Seed ^ salt, plan.Network, places, trace)
{
    public SimulationPlan Plan => plan;

    public override int RecoveryMs => plan.RecoveryMs;

    /// <summary>Why no progress was demanded; null when it was.</summary>
    public string? Unrecoverable { get; set; }

    public SimulationResult ResultOf(Action run)
    {
        Violation? violation = Violation.Of(run, () => NowNs);
        Summarize();
        if (Unrecoverable is not null)
        {
            Count(Excuses.NoLiveness);
        }

        if (violation is not null)
        {
            Trace?.Violated(violation);
        }

        var counts = new SortedDictionary<string, long>(Counts.ToDictionary(), StringComparer.Ordinal) { ["messages"] = Delivery.Messages };
        return new SimulationResult(plan, violation, Unrecoverable, EventHash, Events, NowNs, counts);
    }

    /// <summary>Completes the counts and the trace, also after a violation.</summary>
    protected virtual void Summarize() => Count("operations done", 0);
}
