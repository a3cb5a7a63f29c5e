using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Threading.Channels;
using Veche.Client;
using Veche.Remote;

namespace Veche.Cli.Performance;

/// <summary>Writes new keys by many clients, and measures each write.</summary>
internal sealed class PerformanceRun(ConnectionSettings settings, int clients, byte[] prefix)
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);

    /// <summary>More than a cluster writes between two looks at it.</summary>
    private const int MostWaiting = 10_000;

    private readonly ConcurrentBag<double> _seconds = [];
    private int _failed;

    /// <summary>Writes at a steady rate for as long as it is told.</summary>
    public async Task<PerformanceResult> MeasureAsync(Workload workload, TimeSpan duration, CancellationToken cancellationToken)
    {
        // What is due and not yet taken waits here: a cluster that cannot keep up shows in the throughput, not in a crowd.
        Channel<bool> due = Channel.CreateBounded<bool>(new BoundedChannelOptions(clients) { FullMode = BoundedChannelFullMode.DropWrite });
        Task[] writers = [.. Enumerable.Range(0, clients).Select(_ => WriteAsync(due.Reader, cancellationToken))];
        long started = Stopwatch.GetTimestamp();
        using var timer = new PeriodicTimer(Tick);
        long asked = 0;
        while (Stopwatch.GetElapsedTime(started) < duration && await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false))
        {
            long soFar = (long)(Stopwatch.GetElapsedTime(started).TotalSeconds * workload.WritesPerSecond);
            for (; asked < soFar; asked++)
            {
                due.Writer.TryWrite(true);
            }
        }

        due.Writer.Complete();
        await Task.WhenAll(writers).ConfigureAwait(false);
        return PerformanceResult.Of([.. _seconds], _failed, Stopwatch.GetElapsedTime(started), workload);
    }

    /// <summary>Writes so many keys as fast as the cluster takes them. Ends early when a write fails; returns whether all are written.</summary>
    public async Task<bool> FillAsync(int keys, Action<int> written, CancellationToken cancellationToken)
    {
        Channel<bool> due = Channel.CreateUnbounded<bool>();
        Task[] writers = [.. Enumerable.Range(0, clients).Select(_ => WriteAsync(due.Reader, cancellationToken))];
        using var timer = new PeriodicTimer(Tick);
        int asked = 0;
        while (_seconds.Count < keys && Volatile.Read(ref _failed) == 0 && !writers.Any(static writer => writer.IsCompleted))
        {
            for (; asked < keys && asked - _seconds.Count < MostWaiting; asked++)
            {
                due.Writer.TryWrite(true);
            }

            await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false);
            written(_seconds.Count);
        }

        due.Writer.Complete();
        await Task.WhenAll(writers).ConfigureAwait(false);
        return _seconds.Count >= keys;
    }

    private async Task WriteAsync(ChannelReader<bool> due, CancellationToken cancellationToken)
    {
        await using VecheClient client = Clients.Open(settings);
        byte[] value = RandomNumberGenerator.GetBytes(Workload.ValueBytes);
        await foreach (bool _ in due.ReadAllAsync(cancellationToken).ConfigureAwait(false))
        {
            long started = Stopwatch.GetTimestamp();
            try
            {
                await client.PutAsync(
                    (byte[])[.. prefix, .. RandomNumberGenerator.GetBytes(Workload.KeyBytes)],
                    value,
                    cancellationToken: cancellationToken).ConfigureAwait(false);
                _seconds.Add(Stopwatch.GetElapsedTime(started).TotalSeconds);
            }
            catch (VecheException)
            {
                Interlocked.Increment(ref _failed);
            }
        }
    }
}
