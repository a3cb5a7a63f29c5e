using System.CommandLine;
using Veche.Lab.Configuration;
using Veche.Lab;
using Veche.Lab.Comparing;
using Veche.Lab.Incidents;
using Veche.Remote;

namespace Veche.Cli.Lab;

/// <summary><c>veche lab choose</c>: the cheapest settings that a search could not break, and the command that breaks each of the others.</summary>
internal static class ChooseCommand
{
    /// <summary>So many settings are named for a need.</summary>
    private const int Named = 3;

    private const int MaxDepth = 4;

    private static readonly string[] Columns = ["consistency", "setting, the cheapest first", "not broken in", .. AdviceRow.CostColumns];

    public static Command Create()
    {
        var seeds = new Option<string>("--seeds")
        {
            Description = "Search with these seeds for each drawn fault, such as 1..20.",
            DefaultValueFactory = static _ => $"1..{Search.DefaultLastSeed}",
        };
        var depth = new Option<int>("--depth")
        {
            Description = $"Maximum single-machine faults in a sequence, 1 to {MaxDepth}. Each additional one takes about ten times as long.",
            DefaultValueFactory = static _ => Search.DefaultDepth,
        };
        var search = new Option<bool>("--search") { Description = "Search now, which takes minutes, instead of answering from the published result." };
        var only = new Option<string?>("--only") { Description = "Only these systems, separated by commas." };
        Argument<string[]> files = LabOptions.FilesArgument();
        Option<string[]> set = RunCommand.SetOption();
        set.Description = "Also search these settings of the one system in --only; may be given several times.";
        var markdown = new Option<bool>("--markdown") { Description = "Print tables in Markdown." };
        var command = new Command("choose", "Recommend the cheapest settings that a search could not break, for critical, normal and disposable data.")
        {
            files, search, seeds, depth, only, set, markdown
        };
        var shared = new LabOptions(command);
        command.Does((parsed, cancellationToken) =>
        {
            ulong[] chosen = LabOptions.Seeds(parsed.GetRequiredValue(seeds));
            var own = new SetupReader(parsed.GetValue(only), parsed.GetValue(files) ?? [], parsed.GetRequiredValue(set), shared.GivenServers(parsed))
            {
                HowToName = "with --only",
            };
            IReadOnlyList<ComparedSystem> compared = Candidates(parsed, shared, own);
            int bound = parsed.GetValue(depth) is >= 1 and <= MaxDepth and int given ? given : throw new LabException($"--depth is 1 to {MaxDepth}");
            bool searches = parsed.GetValue(search) || parsed.GetResult(seeds) is { Implicit: false } || parsed.GetResult(depth) is { Implicit: false };
            AdviceRow[]? rows = searches ? null : AdviceRow.Published(compared);
            if (!searches)
            {
                parsed.InvocationConfiguration.Error.WriteLine(rows is null
                    ? "No result is published for these servers or settings. Searching takes minutes; --only narrows it."
                    : "This is the published result; --search repeats the search.");
            }

            rows ??= [.. shared.InParallel(parsed, "settings", compared, TrySearch, cancellationToken).OfType<AdviceRow>()];
            if (rows.Length == 0)
            {
                return ExitCode.Usage;
            }

            TextWriter output = parsed.InvocationConfiguration.Output;
            if (parsed.GetValue(markdown))
            {
                WriteMarkdown(output, rows);
            }
            else if (own is not { System: null, Files: [] })
            {
                PlainAdvice.Write(output, rows);
            }
            else
            {
                WritePlain(output, rows, bound);
            }

            return rows.Length == compared.Count ? ExitCode.Done : ExitCode.Usage;

            // A setting that cannot be searched is left out, and does not cost the minutes that the others took.
            AdviceRow? TrySearch(ComparedSystem row)
            {
                try
                {
                    return (searches ? null : AdviceRow.Published([row])?[0]) ?? AdviceRow.Of(Search.Run(row, chosen, bound, cancellationToken));
                }
                catch (LabException exception)
                {
                    parsed.InvocationConfiguration.Error.WriteLine($"veche lab: {row.Label} is left out: {exception.Message}");
                    return null;
                }
            }
        });
        return command;
    }

    /// <summary>Adds the user's settings to the candidates, unless they are among them.</summary>
    private static IReadOnlyList<ComparedSystem> Candidates(ParseResult parsed, LabOptions shared, SetupReader own)
    {
        if (own is { Files: [], Sets: [] })
        {
            return shared.Rows(parsed, own.System, detectionMs: null);
        }

        Setup setup = own is { System: null, Files: [_, ..] } ? own.Read()
            : LabOptions.Systems(own.System).ToArray() is [var system] ? (own with { System = system.Name }).Read()
            : throw new LabException("--set needs one system in --only, and so do files");
        ComparedSystem row = shared.Row(parsed, setup);
        setup.WriteNotes(parsed.InvocationConfiguration.Error);
        IReadOnlyList<ComparedSystem> usual = ComparedSystem.Rows([setup.System], null, row.Topology with { Servers = Math.Max(3, setup.Servers) });
        if (setup.IsInDoubt)
        {
            parsed.InvocationConfiguration.Error.WriteLine("Your set-up is left out, because a part of it is unknown; 'veche lab check' judges the rest.");
            return usual;
        }

        return [.. usual.Select(known => (known.Label, known.Topology) == (row.Label, row.Topology) ? row : known).Union([row])];
    }

    private static void WriteMarkdown(TextWriter output, AdviceRow[] rows)
    {
        LabTable.Write(
            output,
            isMarkdown: true,
            ["data", .. Columns, "then"],
            from data in DataKind.All
            from need in Recommended(rows, data, "`").GroupBy(static cells => cells[0])
            select (string[])[data.Name, .. need.First(), string.Join(", ", need.Skip(1).Select(static cells => cells[1]))]);
        output.WriteLine();
        foreach ((string text, string command) in Shortfalls(rows))
        {
            output.WriteLine($"{text} `{command}`");
            output.WriteLine();
        }

        LabTable.Write(
            output,
            isMarkdown: true,
            [.. AdviceRow.Columns, "checked"],
            rows.Select(static row => (string[])[.. row.MarkdownCells, CheckedRows.MarkOf(row.Compared)]));
    }

    private static void WritePlain(TextWriter output, AdviceRow[] rows, int depth)
    {
        LabTable.Write(
            output,
            isMarkdown: false,
            Columns,
            DataKind.All.SelectMany(data =>
                Recommended(rows, data, string.Empty).Prepend([$"{data.Name} data: {data.Meaning}"])));
        output.WriteLine();
        foreach ((string text, string command) in Shortfalls(rows))
        {
            output.WriteWrapped(text);
            output.WriteCommand(command, "    ");
            output.WriteLine();
        }

        output.WriteLine("What breaks each setting:");
        foreach (AdviceRow row in rows)
        {
            output.WriteLine();
            output.WriteWrapped($"{row.Compared.Label} ({row.Compared.Variation.Title})");
            output.WriteWrapped(string.Join(", ", DataKind.All.Select(data => $"{data.Name}: {row[$"{data.Name} data"]}")), "  ");
            foreach ((string finding, string command) in row.Breaks)
            {
                output.WriteWrapped(finding, "  ");
                output.WriteCommand(command, "    ");
            }

            if (!row.Breaks.Any())
            {
                output.WriteWrapped(row["what breaks it"], "  ");
            }
        }

        output.WriteLine();
        Array.ForEach(Legend(rows[0].Compared.Topology, depth), line => output.WriteWrapped(line, "- "));
    }

    private static string[] Legend(Topology topology, int depth) =>
    [
        "strong: linearizable. causal: a client sees what the writers of its reads had seen, and no dirty reads. session: a client sees its own writes and reads. eventual: no acknowledged write is lost. broken: not even that.",
        .. DataKind.All.Reverse().Select(data =>
            $"{data.Name} data: not broken in N runs of these faults: {string.Join(", ", FaultCatalogue.Drawn(data, topology.DataCentres))}, and the scripts of lessons and incidents whose faults are no worse."),
        $"Normal and critical data also meet every way to split the machines, and every sequence of up to {depth} faults of one machine.",
        "Session, causal and strong reads have to outlast a fault, so for these disposable data get the settings of normal data.",
        "The first table names up to three settings for a need; of those that cost the same, the safer comes first.",
        "The search runs on models only. A search that finds nothing is no proof; more --seeds and --depth search further.",
    ];

    private static IEnumerable<string[]> Recommended(AdviceRow[] rows, DataKind data, string quote) =>
        from level in Enum.GetValues<Consistency>().Reverse()
        let faults = AdviceRow.FaultsFor(data, level)
        from holding in AdviceRow.Holding(rows, faults, level).Take(Named).DefaultIfEmpty()
        let row = holding ?? AdviceRow.Best(rows, faults)
        select (string[])
        [
            AdviceRow.Name(level),
            $"{(holding is null ? $"none; best available ({AdviceRow.Name(row.For(faults))}): " : null)}{quote}{row.Compared.Label}{quote}",
            holding is null ? string.Empty : $"{row.RunsFor(faults)} runs",
            .. AdviceRow.CostColumns.Select(column => row[column]),
        ];

    /// <summary>What breaks the best available setting, for each kind of data with a need that none meets.</summary>
    private static IEnumerable<(string Text, string Command)> Shortfalls(AdviceRow[] rows) =>
        from data in DataKind.All.Select(static data => AdviceRow.FaultsFor(data, Consistency.Strong)).Distinct()
        where !AdviceRow.Holding(rows, data, Consistency.Strong).Any()
        let best = AdviceRow.Best(rows, data)
        let worst = best.WorstFor(data)
        select ($"The best available for {data.Name} data is {best.Compared.Label} ({AdviceRow.Name(best.For(data))}); {worst.Finding}", worst.Command);
}
