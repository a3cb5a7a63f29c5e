using Veche.Lab.Configuration;
using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Assessing;
using Veche.Lab.Comparing;
using Veche.Lab.Scripts;

namespace Veche.Cli.Lab.Check;

/// <summary>The answer of <c>veche lab check</c>, as JSON has it. A finding that is null is unknown.</summary>
internal sealed record CheckAnswer(
    string System,
    int Servers,
    int Runs,
    VerdictAnswer[] Verdicts,
    FailureAnswer[] Failures,
    CureAnswer? Cure,
    string? Replay,
    IReadOnlyList<UsedSetting> Used,
    int Ignored,
    string[] Assumed,
    string[] Notes,
    string[] Unknown)
{
    public static CheckAnswer Of(Setup setup, Assessment found, Assessment? cured) => new(
        setup.System.Name,
        setup.Servers,
        found.Runs,
        [.. DataKind.All.Reverse().Where(data => found.Effects.Any(effect => effect.Failure.Data == data))
            .Select(data => new VerdictAnswer(data.Name, found.Holds(data), found.Loses(data), found.StaysDown(data)))],
        FailureAnswer.Of(found),
        cured is null ? null : CureAnswer.Of(setup, found.Setup, cured),
        found.Worst?.Witness?.Command,
        setup.Used,
        setup.Ignored,
        [.. setup.Assumed.Distinct()],
        [
            .. setup.Notes,
            .. setup.System.Interactions(setup.Settings, setup.Servers).Concat(setup.Settings.Inert).Select(static interaction => interaction.Note),
        ],
        [
            .. setup.Guesses.Where(_ => found.DependsOnGuess).Select(static guess => guess.Text)
                .Concat(setup.Gaps.Select(static gap => gap.Text))
                .Concat(found.Effects.Select(static effect => effect.Trouble).OfType<string>())
                .Distinct(),
        ]);
}

/// <summary>The verdict for a kind of data.</summary>
internal sealed record VerdictAnswer(string Data, bool? Holds, bool? LosesWrites, bool? StaysDown);

/// <summary>What a kind of failure does.</summary>
internal sealed record FailureAnswer(
    string Name, string Text, string Data, int Runs,
    bool? LosesWrites, bool? StaysDown, string WritesStop, double? LongestOutageMs, string Reads, string? Replay)
{
    /// <summary>What happens in the run of <see cref="Replay"/>.</summary>
    public string? Faults { get; init; }

    /// <summary>In that run.</summary>
    public int? LostWrites { get; init; }

    /// <summary>In that run.</summary>
    public int? AcknowledgedWrites { get; init; }

    public static FailureAnswer[] Of(Assessment found) =>
    [
        .. found.Effects.Select(effect => new FailureAnswer(
            effect.Failure.Name,
            effect.Failure.TextFor(found.Setup),
            effect.Failure.Data.Name,
            effect.Trials.Count,
            effect.Loses,
            effect.StaysDown,
            StopOf(effect),
            effect.Stop is null ? null : Math.Round(effect.OutageMs),
            effect.Reads?.ToString().ToLowerInvariant() ?? "unknown",
            effect.Witness?.Command)
        {
            Faults = effect.Witness is { } witness ? WordsOf(witness.Script) : null,
            LostWrites = effect.WorstTrial?.Lost,
            AcknowledgedWrites = effect.WorstTrial?.Acknowledged,
        }),
    ];

    private static string WordsOf(Script script) => Script.Faults.FirstOrDefault(fault => fault.Key == script.Name).Value
        ?? string.Join(", ", script.Lines.Select(static line => line.Text).Where(static step => !step.StartsWith("clients", StringComparison.Ordinal)));

    private static string StopOf(Effect effect) => effect.Stop switch
    {
        Stop.No => effect.IsPartial ? "not seen" : "no",
        Stop.Temporarily =>
            effect.IsOutageOpen ? $"{Math.Max(1, (int)(effect.OutageMs / 1000))} s or more" : $"up to {(int)Math.Ceiling(effect.OutageMs / 1000)} s",
        Stop.AMinuteOrMore => "a minute or more",
        Stop.UntilOperatorActs => "until an operator acts",
        _ => "unknown",
    };
}

/// <summary>A change, what a write costs before and after it, and what the failures that were tried do then.</summary>
internal sealed record CureAnswer(Edit[] Edits, int Servers, Cost? CostBefore, Cost? Cost, FailureAnswer[] Failures)
{
    public static CureAnswer Of(Setup setup, ComparedSystem before, Assessment cured) => new(
        [
            .. from setting in setup.System.Settings
               let value = cured.Setup.Settings.TextOf(setting)
               where value != before.Settings.TextOf(setting)
               select setup.Spell(setting.Name, value),
        ],
        cured.Setup.Topology.Servers,
        CostOf(before),
        CostOf(cured.Setup),
        FailureAnswer.Of(cured));

    /// <summary>Null if no write was acknowledged.</summary>
    private static Cost? CostOf(ComparedSystem row) =>
        CostMeter.Measure(row) is var cost && double.IsFinite(cost.RoundTrips + cost.SyncsInSeries) ? cost : null;
}
