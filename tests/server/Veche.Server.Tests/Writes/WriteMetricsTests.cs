using System.Globalization;
using System.Text;
using Veche.Hosting;
using Veche.Server.Writes;
using Veche.Store.Writing;

namespace Veche.Server.Tests.Writes;

/// <summary>Alerts on lost writes rest on these series. The model is one counter for each.</summary>
public sealed class WriteMetricsTests
{
    private static readonly (string Concern, string Label)[] Kinds =
    [
        ("none", "none"), ("leader", "leader"), ("leader+fsync", "leader+fsync"), ("majority-memory", "majority-memory"), ("2", "number"),
        ("majority", "majority"), ("zones:2", "zones"), ("any:1(a)", "any"), ("all", "all"),
    ];

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    [InlineData(500)]
    public void Every_write_and_rollback_counts_in_its_own_series(int writes)
    {
        var random = new Random(writes);
        var metrics = new WriteMetrics();
        Dictionary<string, double> expected = Kinds.ToDictionary(static kind => Lost(kind.Label), static _ => 0.0);
        void Add(string series, double amount) => expected[series] = expected.GetValueOrDefault(series) + amount;
        for (int i = 0; i < writes; i++)
        {
            (string text, string level) = random.GetItems(Kinds, 1)[0];
            WriteConcern concern = WriteConcern.Parse(text) with { Applied = random.Next(2) == 0 };
            string label = $"concern=\"{level}{(concern.Applied ? "+applied" : "")}\"";
            var outcome = (WriteOutcome)random.Next(3);
            double seconds = random.GetItems([0, 0.375, 3, 100_000], 1)[0];
            metrics.Ended(concern, outcome, TimeSpan.FromSeconds(seconds));
            Add($"veche_writes_total{{{label},outcome=\"{outcome.ToString().ToLowerInvariant()}\"}}", 1);
            if (outcome != WriteOutcome.Refused)
            {
                Add($"veche_write_seconds_count{{{label}}}", 1);
                Add($"veche_write_seconds_sum{{{label}}}", seconds);
                Add($"veche_write_seconds_bucket{{{label},le=\"+Inf\"}}", 1);
                foreach (double bound in Enumerable.Range(0, DurationHistogram.BucketCount).Select(DurationHistogram.UpperBoundSeconds))
                {
                    Add(FormattableString.Invariant($"veche_write_seconds_bucket{{{label},le=\"{bound}\"}}"), seconds <= bound ? 1 : 0);
                }
            }

            (string acknowledged, bool isLost) = (random.GetItems(["yes", "no", "unknown"], 1)[0], random.Next(2) == 0);
            metrics.RolledBack(concern.Level, acknowledged, isLost);
            Add($"veche_writes_rolled_back_total{{concern=\"{level}\",acknowledged=\"{acknowledged}\"}}", 1);
            Add(Lost(level), isLost && acknowledged == "yes" ? 1 : 0);
        }

        Assert.Equal(Kinds.Sum(kind => expected[Lost(kind.Label)]), metrics.Lost);
        var page = new StringBuilder();
        metrics.Append(page, refusedAfterNone: 7);
        Add(Lost("none"), 7);

        string[][] lines = [.. page.ToString().TrimEnd().Split('\n').Select(static line => line.Split(' '))];
        Assert.Equal(expected, lines.Where(static line => line[0] != "#")
            .ToDictionary(static line => line[0], static line => double.Parse(line[1], CultureInfo.InvariantCulture)));
        Assert.All(expected.Keys, series => Assert.Contains(lines, line => line[1] == "TYPE" && series.StartsWith(line[2], StringComparison.Ordinal)));
    }

    private static string Lost(string label) => $"veche_acknowledged_writes_lost_total{{concern=\"{label}\"}}";
}
