namespace Veche.Lab.Comparing;

/// <summary>What a setting can be chosen for, measured.</summary>
/// <param name="Compared">The system and how it is set.</param>
/// <param name="Keys">What each fault did to keys that are written once, by its name.</param>
/// <param name="Registers">What it did to registers; empty for a system without them.</param>
/// <param name="Cost">What a write costs.</param>
internal sealed record ChoiceRow(
    ComparedSystem Compared, IReadOnlyDictionary<string, FaultSummary> Keys, IReadOnlyDictionary<string, FaultSummary> Registers, Cost Cost)
{
    /// <summary>The runs that refute it, in the order in which they were found. Each leaves less than the one before.</summary>
    public IReadOnlyList<Counterexample> Counterexamples { get; init; } = [];

    /// <summary>Acknowledged writes lost in one run each of dies, cut and dark. It says which of two broken settings is the safer.</summary>
    public int LostWrites { get; init; }

    /// <summary>
    /// The strongest consistency that no run broke under the faults that matter for these data; null when acknowledged writes were
    /// lost, or could not be read any more.
    /// </summary>
    public Consistency? For(DataKind data)
    {
        Consistency?[] levels = [.. Summaries(data).Select(static summary => summary.Unbroken)];
        return levels.Contains(null) ? null : levels.Min();
    }

    /// <summary>How many runs there were under the faults that matter for these data.</summary>
    public int RunsFor(DataKind data) => Summaries(data).Sum(static summary => summary.Runs);

    private IEnumerable<FaultSummary> Summaries(DataKind data) =>
        Keys.Concat(Registers).Where(found => data.Faults.Contains(found.Key)).Select(static found => found.Value);
}

/// <summary>A run that breaks a promise.</summary>
/// <param name="Data">The least important kind of data whose faults include this one. It refutes the setting for the more important kinds too.</param>
/// <param name="Summary">What the run found.</param>
/// <param name="Experiment">The run; its <see cref="Experiment.Command"/> repeats it.</param>
internal sealed record Counterexample(DataKind Data, FaultSummary Summary, Experiment Experiment)
{
    /// <summary>The worst of what it found, in a few words.</summary>
    public string Finding => Describe(Summary);

    internal static string Describe(FaultSummary found) => found switch
    {
        { RunsWithLoss: > 0 } => "loses acknowledged writes",
        { RunsUnanswered: > 0 } => "never answers again",
        { RunsUnreadable: > 0 } => "acknowledged writes stay unreadable",
        { RunsForgotten: > 0 } => "a client misses what it wrote or read",
        { RunsUndone: > 0 } => "dirty read",
        { RunsUncaused: > 0 } => "not causally consistent",
        { RunsStale: > 0 } => "stale read",
        _ => "not linearizable",
    };
}
