namespace Veche.Server.Admission;

/// <summary>How many writes a member has completed in each of the last seconds, and whether they waited too long. Thread-safe, without a lock.</summary>
/// <param name="boundMs">What is too long.</param>
internal sealed class CompletionRate(int boundMs)
{
    private const int KeptSeconds = 16;
    private const int MinSlowSeconds = 3;

    private readonly long[] _second = new long[KeptSeconds];
    private readonly long[] _count = new long[KeptSeconds];
    private long _quickestMs = long.MaxValue;
    private int _slowSeconds;
    private volatile bool _isBehind;

    /// <summary>
    /// Even the quickest write of three seconds took longer than the bound, which a burst or an election does not cause. Admitted writes then wait about as
    /// long as the bound, so this lasts until one takes less than a quarter of it.
    /// </summary>
    public bool IsBehind => _isBehind;

    public void Completed(long tookMs, long nowMs)
    {
        long second = (nowMs / 1000) + 1;
        int place = (int)(second % KeptSeconds);
        long before = Volatile.Read(ref _second[place]);

        // The first write of a second clears its place and judges the last second. A write that ends at the same moment may count for either.
        if (before != second && Interlocked.CompareExchange(ref _second[place], second, before) == before)
        {
            Volatile.Write(ref _count[place], 0);
            long lastMs = Interlocked.Exchange(ref _quickestMs, long.MaxValue);
            _slowSeconds = lastMs != long.MaxValue && lastMs > boundMs ? _slowSeconds + 1 : 0;
            _isBehind = _slowSeconds >= MinSlowSeconds || (_isBehind && lastMs >= boundMs / 4);
        }

        Interlocked.Increment(ref _count[place]);
        for (long quickestMs = Volatile.Read(ref _quickestMs); tookMs < quickestMs; quickestMs = Volatile.Read(ref _quickestMs))
        {
            Interlocked.CompareExchange(ref _quickestMs, tookMs, quickestMs);
        }
    }

    /// <summary>
    /// The most writes in one of the last whole seconds, so that a moment without a leader does not look like a slow cluster. While writes wait, only the
    /// last three seconds count: they show what the cluster can do now.
    /// </summary>
    public long Best(long nowMs)
    {
        long second = (nowMs / 1000) + 1;
        long first = second - (IsBehind ? MinSlowSeconds : 10);
        return Enumerable.Range(0, KeptSeconds).Max(place => _second[place] < second && _second[place] >= first ? Volatile.Read(ref _count[place]) : 0);
    }
}
