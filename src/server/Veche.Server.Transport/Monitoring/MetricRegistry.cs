using System.Text;

namespace Veche.Server.Monitoring;

/// <summary>
/// The metrics of one member or proxy, in Prometheus' text format 0.0.4. No library does this here: prometheus-net is not maintained, and OpenTelemetry's
/// exporter for that format has no stable release.
/// </summary>
internal sealed class MetricRegistry
{
    private readonly Lock _gate = new();
    private readonly OrderedDictionary<string, Action<StringBuilder>> _writers = new(StringComparer.Ordinal);
    private Action? _beforeCollect;

    public Counter CreateCounter(string name, string help, params string[] labels) => Add(name, help, "counter", new Counter { LabelNames = labels });

    public Gauge CreateGauge(string name, string help, params string[] labels) => Add(name, help, "gauge", new Gauge { LabelNames = labels });

    public Histogram CreateHistogram(string name, string help, double[] upperBounds, params string[] labels) =>
        Add(name, help, "histogram", new Histogram(upperBounds) { LabelNames = labels });

    /// <summary>The callback runs before each scrape, and never for two at once.</summary>
    public void AddBeforeCollectCallback(Action callback)
    {
        lock (_gate)
        {
            _beforeCollect += callback;
        }
    }

    public StringBuilder Collect()
    {
        var text = new StringBuilder();
        lock (_gate)
        {
            _beforeCollect?.Invoke();
            foreach (Action<StringBuilder> write in _writers.Values)
            {
                write(text);
            }
        }

        return text;
    }

    private T Add<T>(string name, string help, string type, T metric)
        where T : Metric<T>
    {
        string head = $"# HELP {name} {help}\n# TYPE {name} {type}\n";
        lock (_gate)
        {
            _writers.Add(name, text => metric.AppendTo(text.Append(head), name));
        }

        return metric;
    }
}
