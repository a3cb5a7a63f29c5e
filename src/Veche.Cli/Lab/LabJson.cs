using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Veche.Cli.Lab.Check;
using Veche.Lab;
using Veche.Lab.Comparing;
using Veche.Lab.Scripts;
using Veche.Lab.Verdicts;

namespace Veche.Cli.Lab;

/// <summary>A row of the comparison as JSON.</summary>
internal sealed record RowShape(
    string System, string Setting, IReadOnlyDictionary<string, string> Changed, IReadOnlyDictionary<string, FaultShape> Faults, Cost Cost)
{
    public static RowShape Of(ComparisonRow row) => new(
        row.Compared.System.Name,
        row.Compared.Variation.Title,
        row.Compared.Settings.Given,
        row.Faults.ToDictionary(static fault => fault.Key, static fault => FaultShape.Of(fault.Value)),
        row.Cost);
}

/// <summary>What a fault did.</summary>
internal sealed record FaultShape(
    int Runs,
    int RunsWithLoss,
    int LostWrites,
    int RunsUndone,
    int RunsStale,
    int RunsUnanswered,
    double? FailoverMs,
    double? LongestFailoverMs,
    double OldLeadersSideWroteMs,
    double OthersWroteMs,
    int RunsUnreadable)
{
    public static FaultShape Of(FaultSummary fault) => new(
        fault.Runs,
        fault.RunsWithLoss,
        fault.LostWrites,
        fault.RunsUndone,
        fault.RunsStale,
        fault.RunsUnanswered,
        fault.FailoverMs?.Middle,
        fault.FailoverMs?.Longest,
        fault.AloneMs,
        fault.OthersMs,
        fault.RunsUnreadable);
}

/// <summary>A system with its settings as JSON.</summary>
internal sealed record SystemShape(
    string Name, string Title, string Scope, IReadOnlyList<string> Processes, IReadOnlyList<SettingShape> Settings, IReadOnlyList<VariationShape> Rows);

/// <summary>One of its rows in the comparison.</summary>
internal sealed record VariationShape(string Setting, IReadOnlyDictionary<string, string> Changed);

/// <summary>A setting of it.</summary>
internal sealed record SettingShape(string Name, string Default, string Unit, string Values, string Meaning);

/// <summary>A run as JSON.</summary>
internal sealed record RunShape(
    ulong Seed,
    int Acknowledged,
    IReadOnlyList<string> Lost,
    IReadOnlyList<string> Undone,
    IReadOnlyList<string> Stale,
    bool AnswersInTheEnd,
    double LongestPauseMs,
    double? FailoverMs,
    string EventHash,
    IReadOnlyList<AnswerShape> Answers,
    IReadOnlyList<string> Unreadable,
    IReadOnlyList<string> NotLinearizable,
    IReadOnlyList<StepWarning> Warnings,
    FinalRepair Repair,
    IReadOnlyDictionary<string, string> Changed,
    long? FaultNs,
    double OldLeadersSideWroteMs,
    double OthersWroteMs,
    IReadOnlyList<Outage> Outages,
    int Leaders)
{
    public static RunShape Of(ExperimentResult result) => new(
        result.Experiment.Seed,
        result.Acknowledged,
        result.Findings.Lost,
        result.Findings.Undone,
        result.Findings.Stale,
        result.IsAnswered,
        result.Service.LongestPauseMs,
        result.Service.FailoverMs,
        result.EventHash.ToString("x16", System.Globalization.CultureInfo.InvariantCulture),
        [.. result.Answers.Select(static answer =>
            new AnswerShape(answer.Question, answer.Server, answer.AskedNs / 1e9, answer.AnsweredNs / 1e9, answer.Text, answer.Number))],
        result.Findings.Unreadable,
        [.. result.Findings.Disordered.Keys],
        result.Warnings,
        result.Repair,
        result.Experiment.Settings.Given,
        result.FaultNs,
        result.Service.AloneMs,
        result.Service.OthersMs,
        result.Outages,
        result.Leaders);
}

/// <summary>What a client of a script was told.</summary>
internal sealed record AnswerShape(string Question, string Server, double AskedS, double AnsweredS, string Answer, int Number);

/// <summary>How the laboratory's answers become JSON, without reflection.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(CheckAnswer))]
[JsonSerializable(typeof(Finding[]))]
[JsonSerializable(typeof(RowShape[]))]
[JsonSerializable(typeof(SystemShape[]))]
[JsonSerializable(typeof(RunShape[]))]
internal sealed partial class LabJson : JsonSerializerContext
{
    /// <summary>For people to read.</summary>
    public static LabJson Indented { get; } = new(new JsonSerializerOptions(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping
    });
}
