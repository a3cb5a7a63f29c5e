using System.Collections.Concurrent;
using System.Globalization;
using System.Text;

namespace Veche.Server.Monitoring;

/// <summary>One series or, with label names, one series for each combination of their values. Any thread may update a series, without a lock.</summary>
internal abstract class Metric<TSelf>
    where TSelf : Metric<TSelf>
{
    private ConcurrentDictionary<string, TSelf>? _series;

    public string[] LabelNames { private get; init; } = [];

    private ConcurrentDictionary<string, TSelf> Series => LazyInitializer.EnsureInitialized(ref _series, static () => new(StringComparer.Ordinal));

    /// <summary>Finds or adds a series. That allocates, so a hot path keeps the result.</summary>
    public TSelf WithLabels(params string[] values)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(values.Length, LabelNames.Length);
        string labels = string.Join(',', LabelNames.Zip(values, static (name, value) => $"{name}=\"{Escape(value)}\""));
        return Series.GetOrAdd(labels, static (_, metric) => metric.NewSeries(), this);
    }

    public void RemoveAllSeries() => Series.Clear();

    public void AppendTo(StringBuilder text, string name)
    {
        if (LabelNames.Length == 0)
        {
            AppendSamples(text, name, string.Empty);
            return;
        }

        foreach ((string labels, TSelf series) in Series.ToArray().OrderBy(static pair => pair.Key, StringComparer.Ordinal))
        {
            series.AppendSamples(text, name, labels);
        }
    }

    protected abstract TSelf NewSeries();

    protected abstract void AppendSamples(StringBuilder text, string name, string labels);

    protected static void AppendSample(StringBuilder text, string name, string labels, double value)
    {
        text.Append(name);
        if (labels.Length > 0)
        {
            text.Append('{').Append(labels).Append('}');
        }

        text.Append(' ').Append(Format(value)).Append('\n');
    }

    protected static string Format(double value) => value switch
    {
        double.PositiveInfinity => "+Inf",
        double.NegativeInfinity => "-Inf",
        _ => value.ToString("g", CultureInfo.InvariantCulture),
    };

    protected static void Add(ref double total, double amount)
    {
        double seen;
        do
        {
            seen = Volatile.Read(ref total);
        }
        while (!Interlocked.CompareExchange(ref total, seen + amount, seen).Equals(seen));
    }

    private static string Escape(string value) => new StringBuilder(value).Replace("\\", "\\\\").Replace("\"", "\\\"").Replace("\n", "\\n").ToString();
}
