using System.Diagnostics;
using System.Text;

namespace Veche.Server.Monitoring;

/// <summary>Counts observations in buckets. The bounds ascend, and each belongs to its bucket.</summary>
internal sealed class Histogram(double[] upperBounds) : Metric<Histogram>
{
    private readonly long[] _counts = new long[upperBounds.Length + 1];
    private double _sum;

    public static double[] Doubling(double first, int count) => [.. Enumerable.Range(0, count).Select(step => Math.ScaleB(first, step))];

    public void Observe(double value)
    {
        int bucket = 0;
        while (bucket < upperBounds.Length && value > upperBounds[bucket])
        {
            bucket++;
        }

        Interlocked.Increment(ref _counts[bucket]);
        Add(ref _sum, value);
    }

    /// <summary>Observes the seconds until the result is disposed.</summary>
    public IDisposable NewTimer() => new Timing(this, Stopwatch.GetTimestamp());

    protected override Histogram NewSeries() => new(upperBounds);

    protected override void AppendSamples(StringBuilder text, string name, string labels)
    {
        string bucketName = name + "_bucket";
        string separator = labels.Length > 0 ? "," : string.Empty;
        long count = 0;
        for (int bucket = 0; bucket < _counts.Length; bucket++)
        {
            count += Volatile.Read(ref _counts[bucket]);
            double bound = bucket < upperBounds.Length ? upperBounds[bucket] : double.PositiveInfinity;
            AppendSample(text, bucketName, $"{labels}{separator}le=\"{Format(bound)}\"", count);
        }

        AppendSample(text, name + "_sum", labels, Volatile.Read(ref _sum));
        AppendSample(text, name + "_count", labels, count);
    }

    private sealed class Timing(Histogram histogram, long startedAt) : IDisposable
    {
        public void Dispose() => histogram.Observe(Stopwatch.GetElapsedTime(startedAt).TotalSeconds);
    }
}
