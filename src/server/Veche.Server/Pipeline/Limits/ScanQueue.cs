using System.Diagnostics;
using Grpc.Core;

namespace Veche.Server.Limits;

/// <summary>
/// Runs the reads of many keys of one connection, a few at a time. The others wait here instead of in the thread pool, where they would be ahead of every other
/// client. A read that is cancelled while it waits never runs.
/// </summary>
#pragma warning disable CA1001 // A SemaphoreSlim whose wait handle is not used owns nothing.
internal sealed class ScanQueue
#pragma warning restore CA1001
{
    /// <summary>Reads that run or are in the thread pool's queue.</summary>
    public static readonly int MaxRunning = Math.Max(2, Environment.ProcessorCount);

    private static readonly TimeSpan SlowScan = TimeSpan.FromMilliseconds(20);

    private readonly SemaphoreSlim _turns = new(MaxRunning);

    /// <summary>Slow scans in a row. One alone may be a pause of the process.</summary>
    private volatile int _slowScans;

    /// <summary>Runs a step of a watch or a streamed response in the queue of its connection; at once for a call from within the member.</summary>
    /// <exception cref="OperationCanceledException">The call was cancelled before its turn.</exception>
    public static ValueTask<T> RunAsync<T>(ServerCallContext context, Func<T> scan, CancellationToken cancellationToken) =>
        CallMemory.Of(context)?.Connection.Scans.RunAsync(scan, isLong: true, cancellationToken) ?? new(scan());

    /// <exception cref="OperationCanceledException">The call was cancelled before its turn.</exception>
    public ValueTask<T> RunAsync<T>(Func<T> scan, CancellationToken cancellationToken) => RunAsync(scan, isLong: _slowScans >= 3, cancellationToken);

    /// <summary>Long and short scans take turns on the <see cref="ScanThreads"/>.</summary>
    public async ValueTask<T> RunAsync<T>(Func<T> scan, bool isLong, CancellationToken cancellationToken)
    {
        await _turns.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (ThreadPool.PendingWorkItemCount > 0)
            {
                // With the turn held. Otherwise a pool with few threads would never find the turns taken.
                await Task.Yield();
            }

            return await ScanThreads.RunAsync(() => Run(scan, cancellationToken), isLong).ConfigureAwait(false);
        }
        finally
        {
            _turns.Release();
        }
    }

    private T Run<T>(Func<T> scan, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        long started = Stopwatch.GetTimestamp();
        T result = scan();
        _slowScans = Stopwatch.GetElapsedTime(started) > SlowScan ? _slowScans + 1 : 0;
        return result;
    }
}
