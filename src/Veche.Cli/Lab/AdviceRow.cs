using System.Globalization;
using Veche.Lab.Comparing;

namespace Veche.Cli.Lab;

/// <summary>
/// What the search found for a setting, as a row of docs/results/laboratory-advice.tsv. That file is built into the program, so the published answer and
/// a new search are ranked and printed by the same code.
/// </summary>
internal sealed record AdviceRow(ComparedSystem Compared, string[] Cells)
{
    public static readonly string[] CostColumns = ["messages", "round trips", "disks awaited"];

    public static readonly string[] Columns =
    [
        "setting", .. DataKind.All.Select(static data => $"{data.Name} data"), .. CostColumns, "syncs in series", "writes lost", "runs", "what breaks it",
    ];

    private static readonly DataKind Critical = DataKind.All[0], Normal = DataKind.All[1], Disposable = DataKind.All[2];

    /// <summary>Each leaves less than the one before.</summary>
    public IEnumerable<(string Finding, string Command)> Breaks =>
        from found in this["what breaks it"].Split("; ")
        let parts = found.Split(": ", 2)
        where parts.Length > 1
        select ($"{parts[0]}:", parts[1]);

    public string[] MarkdownCells =>
    [
        $"`{Cells[0]}`",
        .. Cells[1..^1],
        string.Join("<br>", Breaks.Select(static found => $"{found.Finding} `{found.Command}`").DefaultIfEmpty(Cells[^1])),
    ];

    private (double, double, double, double) Cost => (Number("round trips"), Number("syncs in series"), Number("disks awaited"), Number("messages"));

    /// <summary>False also for a setting that is broken only because it stops answering.</summary>
    public bool Loses => this["what breaks it"].Contains("loses", StringComparison.Ordinal);

    /// <summary>The search goes from mild faults to hard ones, so the setting that lasted longer is the safer. 0 for one that holds for normal data.</summary>
    private int RunsUntilBroken => For(Normal) is null ? int.Parse(RunsFor(Normal), CultureInfo.InvariantCulture) : 0;

    /// <summary>Greater is safer. Keeping writes counts before what reads show.</summary>
    private (Consistency?, bool, bool, double, Consistency?, Consistency?, int) Safety =>
        (For(Critical), For(Normal) is not null, !Loses, -Number("writes lost"), For(Normal), For(Disposable), RunsUntilBroken);

    public string this[string column] => Cells[Array.IndexOf(Columns, column)];

    public static AdviceRow Of(ChoiceRow row) => new(
        row.Compared,
        [
            row.Compared.Label,
            .. DataKind.All.Select(data => Name(row.For(data)) + (data == Disposable && row.For(data) != row.For(Normal) ? " while nothing fails" : null)),
            .. ((double[])[row.Cost.Messages, row.Cost.RoundTrips, row.Cost.DisksAwaited, row.Cost.SyncsInSeries, row.LostWrites])
                .Select(static number => number.ToString("0.#", CultureInfo.InvariantCulture)),
            string.Join(", ", DataKind.All.Select(row.RunsFor)),
            string.Join("; ", row.Counterexamples
                .Select(static found => $"from {found.Data.Name} data up, {found.Finding}: {found.Experiment.Command}")
                .DefaultIfEmpty($"not broken in {row.RunsFor(Critical)} runs of these faults")),
        ]);

    /// <summary>Null unless the file has all of these settings for their topology.</summary>
    public static AdviceRow[]? Published(IReadOnlyList<ComparedSystem> settings)
    {
        using var file = new StreamReader(typeof(AdviceRow).Assembly.GetManifestResourceStream("lab/advice")!);
        AdviceRow[] rows =
        [
            .. from setting in settings
               where setting.Topology.DataCentres == 1
               join cells in file.ReadToEnd().TrimEnd().Split('\n').Select(static line => line.Split('\t'))
                   on ($"{setting.Topology.Servers}", setting.Label) equals (cells[0], cells[1])
               select new AdviceRow(setting, cells[1..][..Columns.Length]),
        ];
        return rows.Length == settings.Count ? rows : null;
    }

    /// <summary>The faults under which a need has to be met. Disposable data may be lost, but a promise about reads has to outlast a fault.</summary>
    public static DataKind FaultsFor(DataKind data, Consistency level) => data == Disposable && level > Consistency.Eventual ? Normal : data;

    /// <summary>The settings that hold, the cheapest first, and of those that cost the same the safer.</summary>
    public static IEnumerable<AdviceRow> Holding(AdviceRow[] rows, DataKind data, Consistency level) =>
        rows.Where(row => row.For(data) >= level).OrderBy(static row => row.Cost).ThenByDescending(static row => row.Safety);

    /// <summary>The safest setting, for where none holds.</summary>
    public static AdviceRow Best(AdviceRow[] rows, DataKind data) =>
        rows.OrderByDescending(row => (row.For(data), row.Safety)).ThenBy(static row => row.Cost).First();

    public static string Name(Consistency? level) => level?.ToString().ToLowerInvariant() ?? "broken";

    public string RunsFor(DataKind data) => this["runs"].Split(", ")[DataKind.All.TakeWhile(kind => kind != data).Count()];

    /// <summary>The worst that the faults of these data did to it.</summary>
    public (string Finding, string Command) WorstFor(DataKind data) => Breaks.Last(found =>
        DataKind.All.SkipWhile(kind => kind != data).Any(kind => found.Finding.StartsWith($"from {kind.Name} ", StringComparison.Ordinal)));

    public Consistency? For(DataKind data) => Enum.TryParse(this[$"{data.Name} data"].Split(' ')[0], ignoreCase: true, out Consistency level) ? level : null;

    public double Number(string column) => double.Parse(this[column], CultureInfo.InvariantCulture);
}
