using System.Collections.Concurrent;
using Veche.Hosting.Threads;
using Veche.Log;
using Veche.Replica;
using Veche.Replica.Images;

namespace Veche.Hosting;

/// <summary>Saves the state, so that the log before it can go. The replica asks for it, one save at a time, and a thread of its own does it.</summary>
internal sealed class StateSaver(
    IStateMachine stateMachine, StateThread state, StateSpace space, SnapshotStore snapshots, WriteAheadLog wal, ReplicaLoop loop, ReplicaMetrics metrics,
    HostLog log, Lifetime life)
{
    private readonly ConcurrentQueue<TaskCompletionSource<long>> _requests = new();

    /// <summary>Returns how far a save that begins after this call has made the state durable.</summary>
    public Task<long> RequestAsync(CancellationToken cancellationToken, long dropThrough = 0)
    {
        var request = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        _requests.Enqueue(request);
        loop.Post(new ReplicaInput.SaveWanted(dropThrough));
        return life.AwaitAsync(request, cancellationToken);
    }

    /// <summary>The loop hears how far the state is durable with <see cref="ReplicaInput.StateSaved"/>.</summary>
    public void Begin() => _ = Task.Run(SaveAsync);

    private async Task SaveAsync()
    {
        List<TaskCompletionSource<long>> requests = [];
        while (_requests.TryDequeue(out TaskCompletionSource<long>? request))
        {
            requests.Add(request);
        }

        long durable = 0;
        long snapshotBytes = 0;
        long beganNs = MonotonicClock.Read();
        try
        {
            if (stateMachine.IsDurable)
            {
                // It waits for space: the replica asks again only after more entries, and a log that is not shortened may have no space for those.
                await LongWork.RunAsync(() =>
                {
                    if (!space.TryRun(stateMachine.Flush))
                    {
                        throw new OperationCanceledException(life.Stopping);
                    }
                }).ConfigureAwait(false);
                durable = stateMachine.DurableIndex;

                // Those that came from other members: no log goes on from a state that is older than its beginning. One that is ahead of the state may
                // still wait to be installed.
                ReceivedSnapshots.DeleteBefore(stateMachine, snapshots, Math.Min(wal.Base.Index, durable));
            }
            else
            {
                using CapturedState captured = await state.CaptureAsync().ConfigureAwait(false);
                await LongWork.RunAsync(() =>
                {
                    using SnapshotWriter writer = snapshots.Begin(captured.Point);
                    captured.Image.WriteTo(writer.Content);
                    writer.Commit();
                    snapshotBytes = writer.Content.Length;
                }).ConfigureAwait(false);

                snapshots.DeleteOlderThan(captured.Point.Position);
                durable = captured.Point.Position.Index;
            }

            metrics.SaveSeconds.Observe(MonotonicClock.Read() - beganNs);
            log.StateSaved(durable);
            requests.ForEach(request => request.TrySetResult(durable));
        }
        catch (Exception exception) when (exception is IOException or OperationCanceledException || life.IsStopping)
        {
            requests.ForEach(request => request.TrySetException(exception));
            if (!life.IsStopping)
            {
                log.SaveFailed(exception.Message);
            }
        }
#pragma warning disable CA1031 // A state that cannot be saved for another reason is not to be trusted any more.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            life.Fail(new InvalidOperationException($"the state machine could not write a snapshot: {exception.Message}", exception));
        }

        loop.Post(new ReplicaInput.StateSaved(durable) { SnapshotBytes = snapshotBytes });
    }
}
