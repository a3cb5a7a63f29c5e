using Veche.Cli.Lab.Check;
using Veche.Lab.Comparing;

namespace Veche.Cli.Lab;

/// <summary>The answer of <c>veche lab choose --only</c>: a setting for each kind of data, and what each setting risks.</summary>
internal static class PlainAdvice
{
    public static void Write(TextWriter output, AdviceRow[] rows)
    {
        foreach (DataKind data in DataKind.All.Reverse())
        {
            AdviceRow? cheapest = AdviceRow.Holding(rows, data, Consistency.Eventual).FirstOrDefault();
            AdviceRow row = cheapest ?? AdviceRow.Best(rows, data);
            string waits = CheckOutput.Waits(row.Number("round trips"), row.Number("disks awaited"));
            output.WriteWrapped($"For {data.Name} data{(cheapest is null ? " no setting holds. The safest is" : ", use")}: {row.Compared.Label}");
            output.WriteWrapped($"{(data == DataKind.All[^1] ? "While nothing fails it" : "It")} {Outcome(row, data)}. A write waits for {waits}.", "  ");
            if (AdviceRow.Holding(rows, AdviceRow.FaultsFor(data, Consistency.Strong), Consistency.Strong).FirstOrDefault() is { } fresh && fresh != row)
            {
                output.WriteWrapped($"For reads that are never stale: {fresh.Compared.Label}", "  ");
            }
        }

        output.WriteLine();
        foreach (AdviceRow row in rows)
        {
            DataKind data = DataKind.All.LastOrDefault(kind => row.For(kind) is null) ?? DataKind.All[0];
            output.WriteWrapped($"{row.Compared.Label} ({row.Compared.Variation.Title})");
            output.WriteWrapped($"Under the faults of {data.Name} data it {Outcome(row, data)}.", "  ");
            if (row.Breaks.Any())
            {
                output.WriteCommand(row.WorstFor(data).Command, "    ");
            }
        }

        output.WriteLine();
        output.WriteWrapped($"Writes must be kept {string.Join("; ", DataKind.All.Reverse().Select(static data => $"{data.Meaning} ({data.Name})"))}.");
        output.WriteLine("Runs of models are evidence, not proof. 'veche lab check' tells what each failure does.");
    }

    private static string Outcome(AdviceRow row, DataKind data) => row.For(data) is null
        ? row.Loses ? "can lose acknowledged writes" : "can stay down until an operator acts; no run before that one lost a write"
        : $"keeps acknowledged writes (not broken in {row.RunsFor(data)} runs), and reads "
            + (row.For(AdviceRow.FaultsFor(data, Consistency.Strong)) == Consistency.Strong ? "are fresh" : "can be stale");
}
