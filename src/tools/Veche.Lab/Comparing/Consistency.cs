using Veche.Lab.Incidents;
using Veche.Lab.Scripts;

namespace Veche.Lab.Comparing;

/// <summary>What readers can rely on, from the weakest to the strongest.</summary>
internal enum Consistency
{
    /// <summary>What was acknowledged is there in the end; until then a read may show anything that was written.</summary>
    Eventual,

    /// <summary>A client sees what it has written and read itself.</summary>
    Session,

    /// <summary>And all that those knew whose writes it has seen.</summary>
    Causal,

    /// <summary>Linearizable.</summary>
    Strong,
}

/// <summary>How much it matters that data are kept: under which faults a promise has to hold.</summary>
/// <param name="Name">As people call it.</param>
/// <param name="Faults">The faults: drawn ones, the two that the search enumerates, and the scripts of lessons and incidents.</param>
/// <param name="Meaning">The same in words.</param>
internal sealed record DataKind(string Name, IReadOnlyList<string> Faults, string Meaning)
{
    private static readonly string[] Slow = ["none", "slow", .. ScriptsFor("disposable")];
    private static readonly string[] Single =
    [
        .. Slow, "dies", "dies-after-ack", "reboot-after-ack", "cut", "crash", "pause", "skew", "site", "site-cut", .. ScriptsFor("normal"),
        Sweep.Splits, Sweep.OneMachine, "flapping", "crashes", "restarts",
    ];

    /// <summary>From the most important to the least. Each has the faults of those after it.</summary>
    public static IReadOnlyList<DataKind> All { get; } =
    [
        new(
            "critical",
            [.. Single, "dark", "dark-after-ack", "rolling", "storm", "empty-disk", .. ScriptsFor("critical"), "combined"],
            "also when several faults overlap, and in a total power loss"),
        new("normal", Single, "also in any partition, and when one machine at a time fails, in one way or several"),
        new("disposable", Slow, "while links and disks may be slow by up to 400 ms, but nothing fails"),
    ];

    private static IEnumerable<string> ScriptsFor(string kind) =>
        FaultCatalogue.Scripted.Where(incident => KindOf(incident) == kind).Select(static incident => incident.Name);

    /// <summary>By how much its script breaks. Two steps may hit two machines; <see cref="Sweep"/> has the sequences that hit one.</summary>
    private static string KindOf(Incident incident)
    {
        Step[] faults = [.. incident.Experiment(incident.Bad, 1).Script.Steps
            .Select(static step => step.What)
            .Where(static step => step.IsFault || step is Step.ShiftClock)];
        return faults switch
        {
            [] => "disposable",
            [Step.Kill { Whom.IsSeveral: true } or Step.PowerOff { Whom.IsSeveral: true } or Step.Pause { Whom.IsSeveral: true }] => "critical",
            [_] => "normal",
            _ => faults.All(static step => step is Step.Cut) ? "normal" : "critical",
        };
    }
}
