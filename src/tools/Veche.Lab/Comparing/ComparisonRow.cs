using System.Globalization;

namespace Veche.Lab.Comparing;

/// <summary>A row of the comparison, measured.</summary>
/// <param name="Compared">The system and how it is set.</param>
/// <param name="Faults">What each fault did, by its name.</param>
/// <param name="Cost">What a write costs.</param>
internal sealed record ComparisonRow(ComparedSystem Compared, IReadOnlyDictionary<string, FaultSummary> Faults, Cost Cost)
{
    /// <summary>Whoever wrote for less than that after a cut only had answers on their way.</summary>
    private const double AtOnceMs = 500;

    /// <summary>Whoever wrote for longer than that wrote until the end of it.</summary>
    private const double ToTheEndMs = 58_000;

    /// <summary>The heads of the columns.</summary>
    public static IReadOnlyList<string> Columns { get; } =
        [
            "system", "setting", "lost: leader dies", "lost: total power loss", "lost: partition", "reads", "who can write in a partition", "failover",
            "messages", "round trips", "disks awaited"
        ];

    /// <summary>The cells, in words.</summary>
    public IReadOnlyList<string> Cells =>
    [
        Compared.System.Title,
        Compared.Variation.Title,
        Lost("dies"),
        Lost("dark"),
        Lost("cut"),
        Reads,
        Writers,
        Failover,
        Number(Cost.Messages),
        Number(Cost.RoundTrips),
        Cost.SyncsInSeries > 1.4
            ? string.Create(CultureInfo.InvariantCulture, $"{Cost.DisksAwaited}, {Cost.SyncsInSeries:0} in series")
            : Number(Cost.DisksAwaited),
    ];

    private string Reads
    {
        get
        {
            int undone = Faults.Where(static fault => fault.Key != "dark").Sum(static fault => fault.Value.RunsUndone);
            int undoneByPowerLoss = Faults.GetValueOrDefault("dark")?.RunsUndone ?? 0;
            bool isStale = Faults.Values.Any(static fault => fault.RunsStale > 0);
            return undone > 0 ? isStale ? "dirty, stale" : "dirty"
                : undoneByPowerLoss > 0 ? isStale ? "stale; dirty after power loss" : "dirty after power loss"
                : isStale ? "stale"
                : "none stale";
        }
    }

    private string Writers => Faults.GetValueOrDefault("cut") is not { } cut ? string.Empty : (Side(cut.AloneMs), Side(cut.OthersMs)) switch
    {
        ("", "") => "neither side",
        ("", "always") => "the majority",
        ("", { } others) => $"the majority, {others}",
        ("always", "always") => "both sides",
        ("always", "") => "the old leader's side",
        ({ } alone, "") => $"the old leader's side, {alone}",
        ({ } alone, _) => $"both sides, the old leader's {alone}",
    };

    private string Failover => Faults.GetValueOrDefault("dies")?.FailoverMs is not { } failover ? "never"
        : failover.Longest < AtOnceMs ? "none needed"
        : string.Create(CultureInfo.InvariantCulture, $"{failover.Middle / 1000:0.0} s, at most {failover.Longest / 1000:0.0}");

    private static string Side(double ms) =>
        ms < AtOnceMs ? string.Empty : ms > ToTheEndMs ? "always" : string.Create(CultureInfo.InvariantCulture, $"for {ms / 1000:0} s");

    private static string Number(double value) => value.ToString("0.#", CultureInfo.InvariantCulture);

    /// <summary>What a fault lost, in words; empty for a fault that was not run.</summary>
    public string Lost(string fault) => Faults.GetValueOrDefault(fault) is not { } summary ? string.Empty
        : summary.RunsUnanswered == summary.Runs ? "never answers again"
        : summary is { RunsWithLoss: 0, RunsUnanswered: > 0 } ? $"no answer in {summary.RunsUnanswered} of {summary.Runs} runs"
        : summary is { RunsWithLoss: 0, RunsUnreadable: > 0 } ? $"unreadable in {summary.RunsUnreadable} of {summary.Runs} runs"
        : summary.RunsWithLoss == 0 ? "no"
        : summary.RunsWithLoss == summary.Runs ? string.Create(CultureInfo.InvariantCulture, $"yes, {Writes(summary.LostWrites)}")
        : string.Create(CultureInfo.InvariantCulture, $"in {summary.RunsWithLoss} of {summary.Runs} runs, {Writes(summary.LostWrites)}");

    private static string Writes(long count) => count == 1 ? "1 write" : string.Create(CultureInfo.InvariantCulture, $"{count} writes");
}
