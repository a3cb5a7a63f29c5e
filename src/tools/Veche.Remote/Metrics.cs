using System.Globalization;

namespace Veche.Remote;

/// <summary>What a member says in Prometheus' text form.</summary>
internal sealed class Metrics
{
    private readonly Dictionary<string, List<(string Labels, double Value)>> _samples = [];

    private Metrics()
    {
    }

    /// <summary>Lines that are no samples are passed over.</summary>
    public static Metrics Parse(string text)
    {
        var metrics = new Metrics();
        foreach (string line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            int end = line.LastIndexOf(' ');
            if (line[0] == '#' || end < 0 || !double.TryParse(line.AsSpan(end + 1), NumberStyles.Float, CultureInfo.InvariantCulture, out double value))
            {
                continue;
            }

            int brace = line.IndexOf('{', StringComparison.Ordinal);
            string name = line[..(brace < 0 ? end : brace)];
            if (!metrics._samples.TryGetValue(name, out List<(string, double)>? samples))
            {
                metrics._samples[name] = samples = [];
            }

            samples.Add((brace < 0 ? string.Empty : line[brace..end], value));
        }

        return metrics;
    }

    /// <summary>The sum over all labels, or over those in which something stands; null when there is no such metric.</summary>
    public double? Sum(string name, params string[] labels)
    {
        double[] values = [.. Of(name)
            .Where(sample => labels.Length == 0 || Array.Exists(labels, label => sample.Labels.Contains(label, StringComparison.Ordinal)))
            .Select(static sample => sample.Value)];
        return values.Length == 0 ? null : values.Sum();
    }

    /// <summary>
    /// The bound that so much of all that a histogram has counted is below; null when it has counted nothing. Infinity when it is above the last bound.
    /// </summary>
    /// <param name="name">Without <c>_bucket</c>.</param>
    /// <param name="share">0.99 for the slowest in a hundred.</param>
    /// <param name="label">Only the series that have it, such as <c>To="b"</c>.</param>
    public double? Quantile(string name, double share, string label = "")
    {
        (double Bound, double Count)[] buckets = [.. Of(name + "_bucket")
            .Where(sample => sample.Labels.Contains(label, StringComparison.Ordinal))
            .GroupBy(static sample => BoundOf(sample.Labels), static sample => sample.Value)
            .Select(static bucket => (bucket.Key, bucket.Sum()))
            .OrderBy(static bucket => bucket.Key)];
        return buckets.Length == 0 || buckets[^1].Count <= 0 ? null : buckets.First(bucket => bucket.Count >= share * buckets[^1].Count).Bound;
    }

    private static double BoundOf(string labels)
    {
        const string Start = "le=\"";
        int at = labels.IndexOf(Start, StringComparison.Ordinal) + Start.Length;
        string bound = at < Start.Length ? "+Inf" : labels[at..labels.IndexOf('"', at)];
        return bound == "+Inf" ? double.PositiveInfinity : double.Parse(bound, NumberStyles.Float, CultureInfo.InvariantCulture);
    }

    private List<(string Labels, double Value)> Of(string name) => _samples.GetValueOrDefault(name) ?? [];
}
