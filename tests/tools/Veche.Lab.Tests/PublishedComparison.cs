using Veche.Lab.Comparing;

namespace Veche.Lab.Tests;

/// <summary>The rows of <c>docs/results/laboratory.tsv</c>.</summary>
internal static class PublishedComparison
{
    private static readonly List<Dictionary<string, string>> Rows = Read();

    /// <summary>The cells of a setting by their column, once for each <c>--detection</c>.</summary>
    public static IEnumerable<Dictionary<string, string>> RowsOf(ComparedSystem row) =>
        Rows.Where(cells => cells["system"] == row.System.Title && cells["setting"] == row.Variation.Title);

    private static List<Dictionary<string, string>> Read()
    {
        using var file = new StreamReader(typeof(PublishedComparison).Assembly.GetManifestResourceStream("comparison.tsv")!);
        string[][] lines = [.. file.ReadToEnd().TrimEnd().Split('\n').Select(static line => line.Split('\t'))];
        return [.. lines.Skip(1).Select(cells => lines[0].Zip(cells).ToDictionary())];
    }
}
