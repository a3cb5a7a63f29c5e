using Veche.Log;

namespace Veche.Hosting;

/// <summary>
/// Reads the log back, a little every second, so that damage is found while the others still have what is damaged here, and not when it is needed.
/// The sweep begins each piece, and a thread of the pool reads it; there is never more than one.
/// </summary>
internal sealed class LogScrubber(WriteAheadLog wal, int bytesPerSecond, ReplicaMetrics metrics, Lifetime life)
{
    private const long IntervalNs = 1_000_000_000;

    private long _through;
    private long _nextAtNs;
    private int _isReading;

    public void Sweep()
    {
        long nowNs = MonotonicClock.Read();
        if (bytesPerSecond > 0 && nowNs >= Volatile.Read(ref _nextAtNs) && Interlocked.Exchange(ref _isReading, 1) == 0)
        {
            Volatile.Write(ref _nextAtNs, nowNs + IntervalNs);
            ThreadPool.UnsafeQueueUserWorkItem(static scrubber => scrubber.ReadNext(), this, preferLocal: false);
        }
    }

    private void ReadNext()
    {
        try
        {
            long first = Math.Max(_through, wal.Base.Index) + 1;
            int count = wal.Verify(first, bytesPerSecond, out long bytes);

            // At the end it begins again.
            _through = count > 0 ? first + count - 1 : 0;
            metrics.Scrubbed(bytes);
        }
#pragma warning disable CA1031 // A log that cannot be read back ends the member; started again, it repairs itself.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            if (!life.IsStopping)
            {
                life.Fail(exception);
            }
        }

        Volatile.Write(ref _isReading, 0);
    }
}
