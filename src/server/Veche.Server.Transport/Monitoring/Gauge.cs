using System.Text;

namespace Veche.Server.Monitoring;

/// <summary>A value that goes up and down.</summary>
internal sealed class Gauge : Metric<Gauge>
{
    private double _value;
    private volatile bool _isKnown = true;

    public double Value => Volatile.Read(ref _value);

    /// <summary>Null leaves the sample out.</summary>
    public void Set(double? value)
    {
        Volatile.Write(ref _value, value ?? 0);
        _isKnown = value.HasValue;
    }

    public void Inc() => Add(ref _value, 1);

    public void Dec() => Add(ref _value, -1);

    protected override Gauge NewSeries() => new();

    protected override void AppendSamples(StringBuilder text, string name, string labels)
    {
        if (_isKnown)
        {
            AppendSample(text, name, labels, Value);
        }
    }
}
