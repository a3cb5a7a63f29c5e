namespace Veche.Hosting;

/// <summary>A histogram of durations whose bucket bounds double. The default is from 1 ms to 8.192 s, as in etcd's disk metrics.</summary>
/// <param name="firstBoundNs">Upper bound of the first bucket, in nanoseconds.</param>
/// <param name="buckets">How many finite buckets there are.</param>
public sealed class DurationHistogram(long firstBoundNs, int buckets)
{
    /// <summary>Number of finite buckets by default.</summary>
    public const int BucketCount = 14;

    private const long FirstBoundNs = 1_000_000;
    private readonly long[] _counts = new long[buckets + 1];
    private long _totalNs;

    /// <summary>Creates a histogram with the default buckets.</summary>
    public DurationHistogram()
        : this(FirstBoundNs, BucketCount)
    {
    }

    /// <summary>Number of finite buckets.</summary>
    public int Buckets => buckets;

    /// <summary>Upper bound of a default bucket in seconds.</summary>
    public static double UpperBoundSeconds(int bucket) => 0.001 * (1L << bucket);

    /// <summary>Upper bound of a bucket in seconds.</summary>
    public double BoundSeconds(int bucket) => (firstBoundNs << bucket) / 1e9;

    /// <summary>Observations in a bucket; the last, at <see cref="Buckets"/>, holds all longer ones.</summary>
    public long CountOf(int bucket) => Interlocked.Read(ref _counts[bucket]);

    /// <summary>The number of observations.</summary>
    public long Count => Enumerable.Range(0, buckets + 1).Sum(CountOf);

    /// <summary>Sum of all observations in seconds.</summary>
    public double SumSeconds => Interlocked.Read(ref _totalNs) / 1e9;

    /// <summary>Records a duration. Thread-safe.</summary>
    public void Observe(long nanoseconds)
    {
        int bucket = 0;
        while (bucket < buckets && nanoseconds > firstBoundNs << bucket)
        {
            bucket++;
        }

        Interlocked.Increment(ref _counts[bucket]);
        Interlocked.Add(ref _totalNs, nanoseconds);
    }
}
