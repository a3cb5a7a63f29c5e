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

    private readonly SemaphoreSlim _turns = new(MaxRunning);

    /// <summary>How long the last scan took. A connection that has not scanned yet comes after those that are known to be quick.</summary>
    private long _lastTicks = Stopwatch.Frequency / 200;

    /// <summary>Runs a scan in the queue of a call's connection; at once for a call from within the member.</summary>
    /// <exception cref="OperationCanceledException">The call was cancelled before its turn.</exception>
    public static ValueTask<T> RunAsync<T>(ServerCallContext context, Func<T> scan, CancellationToken cancellationToken) =>
        CallMemory.Of(context)?.Connection.Scans.RunAsync(scan, cancellationToken) ?? new(scan());

    /// <exception cref="OperationCanceledException">The call was cancelled before its turn.</exception>
    public async ValueTask<T> RunAsync<T>(Func<T> scan, CancellationToken cancellationToken)
    {
        await _turns.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (ThreadPool.PendingWorkItemCount > 0)
            {
                // With the turn held. Otherwise a pool with few threads would never find the turns taken.
                await Task.Yield();
            }

            return await ScanThreads.RunAsync(() => Run(scan, cancellationToken), Volatile.Read(ref _lastTicks)).ConfigureAwait(false);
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
        Volatile.Write(ref _lastTicks, Stopwatch.GetTimestamp() - started);
        return result;
    }
}
