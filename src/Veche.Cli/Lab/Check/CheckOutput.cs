using System.Globalization;
using Veche.Lab.Assessing;
using Veche.Lab.Configuration;
using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Comparing;
using Veche.Lab.Systems;

namespace Veche.Cli.Lab.Check;

/// <summary>Prints the answer of <c>veche lab check</c> on one screen.</summary>
internal static class CheckOutput
{
    private const int MaxListed = 5;

    public static void Write(TextWriter output, CheckAnswer answer)
    {
        output.WriteLine($"{Subject(answer)}, in {answer.Runs} runs of a model{WhyNot(answer)}");
        foreach (IGrouping<string, string> same in answer.Verdicts.GroupBy(Verdict, static verdict => verdict.Data))
        {
            output.WriteWrapped($"{string.Join(", ", same)} data: {same.Key}", "  ");
        }

        WriteFirst(output, answer.Unknown, "Unknown: ");
        output.WriteLine();
        WriteRow("when (the likeliest first)", "acknowledged writes", "writes stop", "reads");
        foreach (FailureAnswer failure in answer.Failures)
        {
            string lost = $"LOST {failure.LostWrites} of {failure.AcknowledgedWrites}";
            WriteRow(failure.Text, failure.LosesWrites switch { true => lost, false => "kept", null => "unknown" }, failure.WritesStop, failure.Reads);
        }

        output.WriteLine("(disposable data must survive the first row, normal all but the last two, critical all)");
        output.WriteLine();
        if (answer.Replay is { } replay)
        {
            foreach (FailureAnswer failure in answer.Failures.Where(one => one.Replay == replay || one is { Name: "sequence", Replay: not null }))
            {
                output.WriteWrapped($"when {failure.Text}: {failure.Faults}", "Faults:  ");
            }

            WriteCure(output, answer);
            output.WriteCommand(replay, "Replay:  ");
            output.WriteLine();
        }

        WriteBasis(output, answer);

        void WriteRow(string when, string writes, string stop, string reads) => output.WriteLine($"{when,-39}{writes,-21}{stop,-24}{reads}");
    }

    /// <summary>What a client waits for.</summary>
    public static string Waits(double roundTrips, double disks) => $"{Count(roundTrips, "round trip")} and {Count(disks, "disk")}";

    public static string Subject(CheckAnswer answer) =>
        $"{Catalogue.Find(answer.System).Title}, {Count(answer.Servers, answer.System == "kafka" ? "replica" : "server")}";

    public static string Verdict(VerdictAnswer verdict) => (verdict.LosesWrites, verdict.StaysDown) switch
    {
        (false, false) => "holds",
        (true, true) => "can lose acknowledged writes; can also stay down",
        (true, _) => "can lose acknowledged writes",
        (false, true) => "keeps acknowledged writes, but can stay down",
        (false, null) => "keeps acknowledged writes; unknown whether it can stay down",
        (null, true) => "unknown whether it loses writes; can stay down",
        (null, _) => "unknown",
    };

    /// <summary>The likeliest reason why normal data is not safe; null if none is known.</summary>
    private static string? WhyNot(CheckAnswer answer)
    {
        return When("loses writes", static failure => failure.LosesWrites) ?? When("stays down", static failure => failure.StaysDown);

        string? When(string what, Func<FailureAnswer, bool?> happens) => answer.Failures
            .Where(failure => failure.Data != Failure.Critical.Name && happens(failure) == true)
            .Select(failure => $": {what} when {failure.Text}")
            .FirstOrDefault();
    }

    private static void WriteCure(TextWriter output, CheckAnswer answer)
    {
        if (answer.Cure is not { } cure)
        {
            string data = answer.Failures.First(failure => failure.Replay == answer.Replay).Data;
            output.WriteLine($"Change:  for {data} data, none of the usual changes helps");
            return;
        }

        string label = "Change:";
        if (cure.Servers != answer.Servers)
        {
            output.WriteLine($"{label,-9}this needs at least {cure.Servers} servers");
            label = string.Empty;
        }

        foreach (IGrouping<string, Edit> place in cure.Edits.GroupBy(static edit => edit.Where))
        {
            output.WriteWrapped($"in {place.Key}:", $"{label,-9}");
            output.WriteLine(string.Join(output.NewLine, place.Select(static edit => $"           {edit.Text}")));
            label = string.Empty;
        }

        string?[] outcome =
        [
            When("still loses writes", static failure => failure.LosesWrites == true),
            When("can stay down", static failure => failure.StaysDown == true),
            cure.Failures.Any(static failure => failure is { LosesWrites: null } or { LosesWrites: false, StaysDown: null })
                ? "what is unknown stays so"
                : null,
        ];
        string? kept = cure.Failures.All(static failure => failure.LosesWrites == false) ? $"keeps acknowledged writes of {cure.Failures[^1].Data} data" : null;
        output.WriteWrapped(string.Join("; ", outcome.Prepend(kept).OfType<string>()), "Then:    ");
        if (cure.Cost is { } cost)
        {
            string before = cure.CostBefore is not { } old ? string.Empty : Waits(old) == Waits(cost) ? ", as now" : $" (now {Waits(old)})";
            output.WriteWrapped($"a write waits for {Waits(cost)}{before}", "Cost:    ");
        }

        string? When(string what, Func<FailureAnswer, bool> happens) =>
            cure.Failures.Any(happens) ? $"{what} when {string.Join(", or ", cure.Failures.Where(happens).Select(static failure => failure.Text))}" : null;
    }

    private static void WriteBasis(TextWriter output, CheckAnswer answer)
    {
        IEnumerable<string> files = answer.Used.GroupBy(static used => used.File).Select(static file =>
            $"{file.Key}: {string.Join(", ", file.OrderBy(static used => used.Line).Select(Cite))}");
        output.WriteWrapped($"{string.Join("; ", files.DefaultIfEmpty("only defaults"))}; {Count(answer.Ignored, "setting")} without a bearing", "Used:    ");
        output.WriteWrapped(string.Join("; ", answer.Assumed.DefaultIfEmpty("the model's defaults")), "Assumed: ");
        WriteFirst(output, answer.Notes, "Note:    ");
    }

    private static void WriteFirst(TextWriter output, string[] texts, string label)
    {
        foreach (string text in texts.Take(MaxListed))
        {
            output.WriteWrapped(text, label);
        }

        if (texts.Length > MaxListed)
        {
            output.WriteLine($"{label}{texts.Length - MaxListed} more, which --json lists");
        }
    }

    private static string Cite(UsedSetting used) => $"{used.WrittenAs}={used.Value}{(used.Line is { } line ? $" (line {line})" : null)}";

    private static string Waits(Cost cost) => Waits(cost.RoundTrips, cost.DisksAwaited);

    private static string Count(double number, string noun) => string.Create(CultureInfo.InvariantCulture, $"{number:0.#} {noun}{(number == 1 ? null : "s")}");
}
