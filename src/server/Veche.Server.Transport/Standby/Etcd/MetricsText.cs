using System.Globalization;

namespace Veche.Server.Standby.Etcd;

/// <summary>Reads Prometheus' text format, as far as etcd's own metrics use it.</summary>
internal static class MetricsText
{
    /// <summary>Each series of a metric: its labels with their braces, or nothing, and its value.</summary>
    public static IEnumerable<(string Labels, double Value)> Series(string text, string metric)
    {
        foreach (string line in text.Split('\n'))
        {
            int end = line.LastIndexOf(' ');
            if (end >= metric.Length && line.StartsWith(metric, StringComparison.Ordinal) && line[metric.Length] is ' ' or '{'
                && double.TryParse(line.AsSpan(end + 1), NumberStyles.Float, CultureInfo.InvariantCulture, out double value))
            {
                yield return (line[metric.Length..end], value);
            }
        }
    }
}
