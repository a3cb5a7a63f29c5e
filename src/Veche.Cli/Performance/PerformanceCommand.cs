using System.CommandLine;
using Veche.Cli.Client;
using Veche.Remote;

namespace Veche.Cli.Performance;

/// <summary><c>veche check perf</c>.</summary>
internal static class PerformanceCommand
{
    public static Command Create()
    {
        var load = new Option<string>("--load")
        {
            Description = string.Join(
                ";\n", Workload.All.Select(static one => $"{one.Key}: {one.Value.Clients} clients, {one.Value.WritesPerSecond} writes a second"))
                + ".",
            DefaultValueFactory = static _ => "s"
        };
        load.AcceptOnlyFromAmong([.. Workload.All.Keys]);
        var keys = new OwnKeys("/etcdctl-check-perf/");
        var duration = new Option<string>("--duration") { Description = "How long to write.", DefaultValueFactory = static _ => "60s" };
        var command = new Command("perf", "Write to a cluster for a minute, and report whether it keeps up. Exits with status 1 if not.") { load, duration };
        foreach (Option option in keys.Options)
        {
            command.Add(option);
        }

        return command.Does(async (context, cancellationToken) =>
        {
            TimeSpan time = Timeouts.Parse(context.Parsed.GetRequiredValue(duration), duration.Name);
            Workload workload = Workload.All[context.Parsed.GetRequiredValue(load)];
            PerformanceResult result = await keys.UseAsync(
                context,
                prefix =>
                {
                    context.Error.WriteLine($"{workload.Clients} clients write {workload.WritesPerSecond} times a second, for {time.TotalSeconds:0.#} s");
                    return new PerformanceRun(context.Connection.Settings, workload.Clients, prefix).MeasureAsync(workload, time, cancellationToken);
                },
                cancellationToken).ConfigureAwait(false);
            Tell(context.Output, result);
            return result.IsPassed ? ExitCode.Done : ExitCode.Refused;
        });
    }

    private static void Tell(Output output, PerformanceResult result)
    {
        switch (output.Format)
        {
            case OutputFormat.Json:
                output.WriteJson(
                    new PerformanceShape(
                        result.IsPassed,
                        Math.Round(result.WritesPerSecond, 1),
                        Math.Round(result.SlowestSeconds * 1000, 3),
                        Math.Round(result.DeviationSeconds * 1000, 3),
                        result.Failed),
                    OutputJson.Lines.PerformanceShape);
                break;
            case OutputFormat.Table:
                output.WriteTable(["", "finding"], result.Findings.Select(static finding => (string[])[Word(finding.Passed), finding.Text]));
                break;
            default:
                foreach ((bool passed, string text) in result.Findings)
                {
                    output.WriteLine($"{Word(passed)}: {text}");
                }

                output.WriteLine(Word(result.IsPassed));
                break;
        }
    }

    private static string Word(bool passed) => passed ? "PASS" : "FAIL";
}

/// <summary>What was measured, as JSON.</summary>
internal sealed record PerformanceShape(bool Passed, double WritesPerSecond, double SlowestMs, double DeviationMs, int Failed);
