using Veche.Lab.Incidents;
using Veche.Lab.Settings;
using Veche.Lab.Systems;

namespace Veche.Lab.Comparing;

/// <summary>A system as it is set in one row of the comparison.</summary>
/// <param name="System">The system.</param>
/// <param name="Variation">How it is set.</param>
/// <param name="Settings">All of its settings.</param>
internal sealed record ComparedSystem(LabSystem System, Variation Variation, SettingValues Settings)
{
    /// <summary>Its servers and data centres.</summary>
    public Topology Topology { get; init; } = new();

    /// <summary>The system and what differs from its defaults, as on the command line.</summary>
    public string Label => $"{System.Name} {Settings}".TrimEnd();

    /// <summary>The rows of some systems.</summary>
    /// <param name="systems">Which systems.</param>
    /// <param name="detectionMs">With the same time for all in which a failure is noticed; null leaves the official defaults.</param>
    public static IReadOnlyList<ComparedSystem> Rows(IEnumerable<LabSystem> systems, long? detectionMs) => Rows(systems, detectionMs, new Topology());

    /// <summary>The same on other servers.</summary>
    public static IReadOnlyList<ComparedSystem> Rows(IEnumerable<LabSystem> systems, long? detectionMs, Topology topology) =>
    [
        .. from system in systems
           from variation in system.Variations.Concat(topology.DataCentres > 1 ? system.DataCentreVariations : [])
           let timeouts = detectionMs is { } ms ? system.DetectingAfter(ms) : new Dictionary<string, string>()
           select new ComparedSystem(system, variation, system.With(variation.Changes).With(timeouts)) { Topology = topology },
    ];

    /// <summary>An experiment of this row.</summary>
    /// <exception cref="LabException">There is no such fault, or it does not fit the system.</exception>
    public Experiment Under(string fault, ulong seed) => new()
    {
        System = System,
        Settings = Settings,
        Script = FaultCatalogue.Find(fault, seed, System, Topology.Servers, Topology.DataCentres),
        Seed = seed,
        Servers = Topology.Servers,
        DataCentres = Topology.DataCentres,
        RoundTripMs = Topology.RoundTripMs,
    };
}

/// <summary>Where a system runs.</summary>
/// <param name="Servers">Machines with a server.</param>
/// <param name="DataCentres">How many data centres they are dealt out to, in turn.</param>
/// <param name="RoundTripMs">The round trip between two of these.</param>
internal sealed record Topology(int Servers = 3, int DataCentres = 1, int RoundTripMs = Experiment.DefaultRoundTripMs);

/// <summary>What a fault did to a system, over all seeds.</summary>
/// <param name="Runs">How many seeds there were.</param>
/// <param name="RunsWithLoss">In how many of them acknowledged writes were lost.</param>
/// <param name="LostWrites">How many writes in the middle one of these.</param>
/// <param name="RunsUndone">In how many a value that was read is gone.</param>
/// <param name="RunsStale">In how many a read was stale.</param>
/// <param name="RunsUnanswered">In how many the system never answered again.</param>
/// <param name="FailoverMs">Time to the first successful write after the fault: middle and longest; null when there was none.</param>
/// <param name="AloneMs">How long clients beside the old leader could still write, in the middle run.</param>
/// <param name="OthersMs">How long the others could.</param>
internal sealed record FaultSummary(
    int Runs,
    int RunsWithLoss,
    int LostWrites,
    int RunsUndone,
    int RunsStale,
    int RunsUnanswered,
    (double Middle, double Longest)? FailoverMs,
    double AloneMs,
    double OthersMs)
{
    /// <summary>In how many runs a client missed what it had written or read itself.</summary>
    public int RunsForgotten { get; init; }

    /// <summary>In how many a client missed what it should have known through others.</summary>
    public int RunsUncaused { get; init; }

    /// <summary>In how many what clients were told about a register fits no order.</summary>
    public int RunsDisordered { get; init; }

    /// <summary>In how many acknowledged writes are still on a server, but cannot be read.</summary>
    public int RunsUnreadable { get; init; }

    /// <summary>The strongest consistency that none of the runs broke; null when writes were lost or cannot be read any more.</summary>
    public Consistency? Unbroken =>
        RunsWithLoss + RunsUnanswered + RunsUnreadable > 0 ? null
        : RunsForgotten > 0 ? Consistency.Eventual
        : RunsUncaused + RunsUndone > 0 ? Consistency.Session
        : RunsStale + RunsDisordered > 0 ? Consistency.Causal
        : Consistency.Strong;

    /// <summary>Sums up the runs of one fault.</summary>
    public static FaultSummary Of(IReadOnlyCollection<ExperimentResult> results)
    {
        double[] failovers = [.. results
            .Where(static result => result.Service.FailoverMs is not null)
            .Select(static result => result.Service.FailoverMs!.Value)
            .Order()];
        return new FaultSummary(
            results.Count,
            results.Count(static result => result.Findings.Lost.Count > 0),
            (int)Middle(results.Where(static result => result.Findings.Lost.Count > 0).Select(static result => (double)result.Findings.Lost.Count)),
            results.Count(static result => result.Findings.Undone.Count > 0),
            results.Count(static result => result.Findings.Stale.Count > 0),
            results.Count(static result => !result.IsAnswered),
            failovers.Length == 0 ? null : (failovers[failovers.Length / 2], failovers[^1]),
            Middle(results.Select(static result => result.Service.AloneMs)),
            Middle(results.Select(static result => result.Service.OthersMs)))
        {
            RunsUnreadable = results.Count(static result => result.Findings.Unreadable.Count > 0),
            RunsForgotten = results.Count(static result => result.Findings.Forgotten.Count > 0),
            RunsUncaused = results.Count(static result => result.Findings.Uncaused.Count > 0),
            RunsDisordered = results.Count(static result => result.Findings.Disordered.Count > 0),
        };
    }

    private static double Middle(IEnumerable<double> values)
    {
        double[] ordered = [.. values.Order()];
        return ordered.Length == 0 ? 0 : ordered[ordered.Length / 2];
    }
}
