using Veche.Hosting.Threads;

namespace Veche.Server.Limits;

/// <summary>
/// Keeps reads of many keys from taking the whole thread pool, which has one thread for each core and also serves puts and keep-alives. A scan runs on its
/// caller's thread only while that leaves the pool a thread; otherwise on one of these. They belong to the process, as the pool does.
/// </summary>
internal static class ScanThreads
{
    /// <summary>Enough for the scans of four connections.</summary>
    public static readonly int MaxThreads = 4 * ScanQueue.MaxRunning;

    private static readonly TimeSpan MaxIdleTime = TimeSpan.FromSeconds(20);
    private static readonly Queue<Task> LongScans = new();
    private static readonly Queue<Task> ShortScans = new();
    private static readonly SemaphoreSlim Arrivals = new(0);
    private static readonly Lock CountsLock = new();
    private static int _inline;
    private static int _threads;
    private static int _unfinished;
    private static bool _wasLong;

    /// <param name="scan">What to run.</param>
    /// <param name="isLong">Long and short scans take turns, so a crowd of long ones holds up no short one.</param>
    public static ValueTask<T> RunAsync<T>(Func<T> scan, bool isLong)
    {
        try
        {
            if (Interlocked.Increment(ref _inline) < Environment.ProcessorCount)
            {
                return new(scan());
            }
        }
        finally
        {
            Interlocked.Decrement(ref _inline);
        }

        var task = new Task<T>(scan, TaskCreationOptions.RunContinuationsAsynchronously);
        Add(task, isLong ? LongScans : ShortScans);
        return new(task);
    }

    private static void Add(Task scan, Queue<Task> waiting)
    {
        lock (CountsLock)
        {
            waiting.Enqueue(scan);
            Arrivals.Release();
            if (_threads < Math.Min(++_unfinished, MaxThreads))
            {
                _threads++;
                _ = LongWork.RunAsync(Work);
            }
        }
    }

    private static void Work()
    {
        while (true)
        {
            bool hasRun = TryRunNext();
            lock (CountsLock)
            {
                if (hasRun)
                {
                    _unfinished--;
                }
                else if (LongScans.Count + ShortScans.Count == 0)
                {
                    _threads--;
                    return;
                }
            }
        }
    }

    private static bool TryRunNext()
    {
        if (!Arrivals.Wait(MaxIdleTime))
        {
            return false;
        }

        Task scan;
        lock (CountsLock)
        {
            _wasLong = ShortScans.Count == 0 || (!_wasLong && LongScans.Count > 0);
            scan = (_wasLong ? LongScans : ShortScans).Dequeue();
        }

        scan.RunSynchronously(TaskScheduler.Default);
        return true;
    }
}
