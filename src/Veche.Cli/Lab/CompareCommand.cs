using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Veche.Lab.Comparing;
using Veche.Remote;
namespace Veche.Cli.Lab;

/// <summary><c>veche lab</c> without more: the comparison.</summary>
internal static class CompareCommand
{
    private const long SameDetectionMs = 1000;

    private static readonly string[] Faults = ["dies", "dark", "cut"];
    private static readonly string[] SiteFaults = ["site", "site-cut"];

    private static readonly string[] Legend =
    [
        "lost: acknowledged writes that are gone after the final repair (the median of the runs that lost any); \"no\" means in none of these runs.",
        "leader dies: its links lag by up to 50 ms, then its machine loses power or its disk. total power loss: all machines at once.",
        "partition: the leader is cut off for a minute. data centre down, cut off: the same two for the leader's data centre.",
        "reads: a dirty read shows a value that is gone later; a stale read misses a write that was acknowledged or read before it.",
        "failover: from the leader's death to the first write that is acknowledged and kept; median and maximum.",
        "messages, round trips, disks awaited: what one write waits for in a healthy cluster. write latency: how long that takes.",
        "\"3, 2 in series\": the write waits for three disks, and for two syncs one after the other.",
        "Every figure comes from a model; --markdown says which rows were checked against the real system.",
        "Each run has a single fault. 'veche lab choose' also tries slow links, storms and combined faults.",
    ];

    public static Command Fill(Command command)
    {
        var quick = new Option<bool>("--quick") { Description = "Two seeds instead of twenty." };
        var seeds = new Option<string?>("--seeds") { Description = "Which seeds, such as 1..50 (default: 1..20; with --quick 1..2)." };
        var only = new Option<string?>("--only") { Description = "Only these systems, separated by commas." };
        var detection = new Option<string>("--detection")
        {
            Description = "Failure detection time. default: each system's own; same: about a second for all.",
            DefaultValueFactory = static _ => "default"
        };
        detection.AcceptOnlyFromAmong("default", "same");
        var json = new Option<bool>("--json") { Description = "Print JSON." };
        var markdown = new Option<bool>("--markdown") { Description = "Print a table in Markdown." };
        foreach (Option option in new Option[] { quick, seeds, only, detection, json, markdown })
        {
            command.Options.Add(option);
        }

        var shared = new LabOptions(command);
        command.Does((parsed, cancellationToken) =>
        {
            ulong[] chosen = LabOptions.Seeds(parsed.GetValue(seeds) ?? (parsed.GetValue(quick) ? "1..2" : "1..20"));
            IReadOnlyList<ComparedSystem> compared = shared.Rows(parsed, parsed.GetValue(only), parsed.GetValue(detection) == "same" ? SameDetectionMs : null);
            ComparisonRow[] rows = shared.InParallel(parsed, "settings", compared, row => Measure(row, chosen, cancellationToken), cancellationToken);
            TextWriter output = parsed.InvocationConfiguration.Output;
            if (parsed.GetValue(json))
            {
                output.WriteLine(JsonSerializer.Serialize(rows.Select(RowShape.Of).ToArray(), LabJson.Indented.RowShapeArray));
            }
            else
            {
                Write(output, rows, parsed.GetValue(markdown), hasDefaultTimes: parsed.GetValue(detection) == "default");
            }

            return ExitCode.Done;
        });
        return command;
    }

    private static ComparisonRow Measure(ComparedSystem row, ulong[] seeds, CancellationToken cancellationToken)
    {
        string[] faults = row.Topology.DataCentres > 1 ? [.. Faults, .. SiteFaults] : Faults;
        return new ComparisonRow(row, faults.ToDictionary(static fault => fault, Summary), CostMeter.Measure(row));

        FaultSummary Summary(string fault) => FaultSummary.Of([.. seeds.Select(seed =>
        {
            cancellationToken.ThrowIfCancellationRequested();
            return row.Under(fault, seed).Run();
        })]);
    }

    private static void Write(TextWriter output, ComparisonRow[] rows, bool isMarkdown, bool hasDefaultTimes)
    {
        bool hasSites = rows[0].Compared.Topology.DataCentres > 1;
        string[] columns = [.. ComparisonRow.Columns, .. hasSites ? (string[])["lost: data centre down", "lost: data centre cut off", "write latency"] : []];
        string[][] cells = [.. rows.Select(row => (string[])[.. row.Cells, .. hasSites ? SiteCells(row) : []])];
        if (isMarkdown)
        {
            IEnumerable<string> marks = rows.Select(row => hasDefaultTimes ? CheckedRows.MarkOf(row.Compared) : CheckedRows.ModelledOnly);
            LabTable.Write(output, isMarkdown, [.. columns, "checked"], cells.Zip(marks, static (row, mark) => (string[])[.. row, mark]));
            return;
        }

        // Too wide for one table: what is lost, what it costs, and data centres.
        foreach (Range part in ((Range[])[2..6, 6..11, 11..]).Take(hasSites ? 3 : 2))
        {
            LabTable.Write(
                output,
                isMarkdown,
                [columns[1], .. columns[part]],
                cells.GroupBy(static row => row[0]).SelectMany(system => system.Select(row => (string[])[row[1], .. row[part]]).Prepend([system.Key])));
            output.WriteLine();
        }

        Array.ForEach(Legend, line => output.WriteWrapped(line, "- "));
    }

    private static string[] SiteCells(ComparisonRow row) =>
        [.. SiteFaults.Select(row.Lost), string.Create(CultureInfo.InvariantCulture, $"{CostMeter.LatencyMs(row.Compared):0} ms")];
}
