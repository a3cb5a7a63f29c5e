using System.Text;

namespace Veche.Server.Monitoring;

/// <summary>A total that only grows.</summary>
internal sealed class Counter : Metric<Counter>
{
    private double _value;

    public double Value => Volatile.Read(ref _value);

    public void Inc(double amount = 1) => Add(ref _value, amount);

    /// <summary>Copies a total that is counted elsewhere. Only for a scrape's callback, which is then the one writer.</summary>
    public void IncTo(double total) => Volatile.Write(ref _value, Math.Max(Value, total));

    protected override Counter NewSeries() => new();

    protected override void AppendSamples(StringBuilder text, string name, string labels) => AppendSample(text, name, labels, Value);
}
