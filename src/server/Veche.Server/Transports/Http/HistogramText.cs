using System.Globalization;
using System.Text;
using Veche.Hosting;

namespace Veche.Server.Http;

/// <summary>Puts what the member counts into buckets of its own, without a library on its hot path, into the format that is scraped.</summary>
internal static class HistogramText
{
    /// <summary>A histogram without labels.</summary>
    public static void Append(StringBuilder text, string name, string help, DurationHistogram histogram)
    {
        AppendHead(text, name, help, "histogram");
        AppendSeries(text, name, string.Empty, histogram);
    }

    /// <summary>What a metric is.</summary>
    public static void AppendHead(StringBuilder text, string name, string help, string type) =>
        text.Append(CultureInfo.InvariantCulture, $"# HELP {name} {help}\n# TYPE {name} {type}\n");

    /// <summary>The lines of one histogram.</summary>
    /// <param name="text">Where.</param>
    /// <param name="name">Of the metric.</param>
    /// <param name="label">Such as <c>To="1a2b"</c>; empty for none.</param>
    /// <param name="histogram">What was counted.</param>
    public static void AppendSeries(StringBuilder text, string name, string label, DurationHistogram histogram)
    {
        string first = label.Length > 0 ? label + "," : string.Empty;
        string all = label.Length > 0 ? $"{{{label}}}" : string.Empty;
        long count = 0;
        for (int bucket = 0; bucket < histogram.Buckets; bucket++)
        {
            count += histogram.CountOf(bucket);
            text.Append(CultureInfo.InvariantCulture, $"{name}_bucket{{{first}le=\"{histogram.BoundSeconds(bucket)}\"}} {count}\n");
        }

        count += histogram.CountOf(histogram.Buckets);
        text.Append(CultureInfo.InvariantCulture, $"{name}_bucket{{{first}le=\"+Inf\"}} {count}\n");
        text.Append(CultureInfo.InvariantCulture, $"{name}_sum{all} {histogram.SumSeconds}\n{name}_count{all} {count}\n");
    }
}
