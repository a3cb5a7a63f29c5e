using System.CommandLine;
using Spectre.Console;
using Veche.Cli.Client;
using Veche.Remote;

namespace Veche.Cli.Doctor;

/// <summary><c>veche doctor</c>: what an experienced operator would look at, in one go.</summary>
internal static class DoctorCommand
{
    private static readonly string[] Columns = ["", "check", "finding", "what to do"];

    public static Command Create() =>
        new Command("doctor", "Check a cluster for problems and risks, and say what to do about each. Exits with status 1 if something is wrong.")
            .Does(RunAsync, OutputFormat.Table);

    private static async Task<int> RunAsync(ClientContext context, CancellationToken cancellationToken)
    {
        using var examination = new Examination(context.Connection.Settings);
        Patient patient = await examination.RunAsync(cancellationToken).ConfigureAwait(false);
        if (patient.Answering.Count == 0)
        {
            throw Advice.NobodyAnswers(patient.Members
                .GroupBy(static member => member.Status.Endpoint)
                .ToDictionary(static group => group.Key, static group => group.First().Status.Error ?? "no answer"));
        }

        Finding[] findings = [.. Checkup.Of(patient)];
        switch (context.Output.Format)
        {
            case OutputFormat.Json:
                context.Output.WriteJson(findings, OutputJson.Lines.FindingArray);
                break;
            case OutputFormat.Plain:
                foreach (Finding finding in findings)
                {
                    context.Output.WriteLine(
                        $"{Word(finding.Verdict)}: {finding.Subject}: {finding.Why}{(finding.Advice is null ? string.Empty : $"; {finding.Advice}")}");
                }

                break;
            default:
                // Worst first, otherwise in the order in which they were looked at.
                context.Output.Write(FittingTable.Of(
                    Columns,
                    findings.OrderByDescending(static finding => finding.Verdict)
                        .Select(static finding =>
                            (string[])[
                                $"[{Colour(finding.Verdict)}]{Word(finding.Verdict)}[/]",
                                finding.Subject,
                                Markup.Escape(finding.Why),
                                Markup.Escape(finding.Advice ?? string.Empty)]),
                    [],
                    context.Output.Width));
                context.Output.WriteLine(string.Join(
                    ", ",
                    findings.GroupBy(static finding => finding.Verdict)
                        .OrderByDescending(static group => group.Key)
                        .Select(static group => $"{group.Count()} {Word(group.Key)}")));
                break;
        }

        return findings.Any(static finding => finding.Verdict == Verdict.Wrong) ? ExitCode.Refused : ExitCode.Done;
    }

    private static string Word(Verdict verdict) => verdict switch
    {
        Verdict.Fine => "fine",
        Verdict.Unknown => "unknown",
        Verdict.Look => "look at it",
        _ => "wrong",
    };

    private static string Colour(Verdict verdict) => verdict switch
    {
        Verdict.Fine => "green",
        Verdict.Unknown => "grey",
        Verdict.Look => "yellow",
        _ => "red",
    };
}
