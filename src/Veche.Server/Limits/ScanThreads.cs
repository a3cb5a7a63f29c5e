using System.Collections.Concurrent;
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
    private static readonly BlockingCollection<Task> Waiting = [];
    private static readonly Lock CountsLock = new();
    private static int _inline;
    private static int _threads;
    private static int _unfinished;

    public static ValueTask<T> RunAsync<T>(Func<T> scan)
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
        Add(task);
        return new(task);
    }

    private static void Add(Task scan)
    {
        lock (CountsLock)
        {
            Waiting.Add(scan);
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
                else if (Waiting.Count == 0)
                {
                    _threads--;
                    return;
                }
            }
        }
    }

    private static bool TryRunNext()
    {
        if (!Waiting.TryTake(out Task? scan, MaxIdleTime))
        {
            return false;
        }

        scan.RunSynchronously(TaskScheduler.Default);
        return true;
    }
}
