using System.Diagnostics;
using System.Runtime.CompilerServices;
using Grpc.Core;
using Veche.Hosting;
using Veche.Server.Http;

namespace Veche.Server.Reads;

/// <summary>Has the leader confirm that this member may serve a linearizable read.</summary>
internal sealed class ReadConfirmation(IReplicaHost host, Meters meters, TimeProvider time)
{
    /// <summary>A read barrier that takes longer counts as slow; etcd's bound.</summary>
    private static readonly TimeSpan SlowRead = TimeSpan.FromMilliseconds(500);

    /// <summary>Waits until this member may serve a linearizable read; returns the index that is applied here.</summary>
    public ValueTask<long> ConfirmAsync(CancellationToken cancellationToken) => ConfirmAsync(default, cancellationToken);

    /// <summary>The same after a call has changed something. Its failure must not look like a refusal, which promises that nothing was changed.</summary>
    public async Task ConfirmChangeAsync(CancellationToken cancellationToken)
    {
        try
        {
            await ConfirmAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException)
        {
            throw Errors.TimedOut();
        }
    }

    /// <summary>The same for a caller that goes on with this member's state when the leader does not confirm in time.</summary>
    /// <returns>Whether the leader has confirmed.</returns>
    public async Task<bool> TryConfirmAsync(TimeSpan limit, CancellationToken cancellationToken)
    {
        try
        {
            // The barrier looks at its token only before it begins.
            await ConfirmAsync(cancellationToken).AsTask().WaitAsync(limit, time, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (Exception exception) when (exception is RpcException or TimeoutException)
        {
            return false;
        }
    }

    /// <summary>The same for a read that may be less strict in a way that is named.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<long> ConfirmAsync(ReadBarrier barrier, CancellationToken cancellationToken)
    {
        long started = Stopwatch.GetTimestamp();
        long applied;
        try
        {
            // A registration would allocate for each read, and the wait holds nothing.
            cancellationToken.ThrowIfCancellationRequested();
            applied = await host.ReadBarrierAsync(barrier, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException)
        {
            meters.ReadIndexesFailed.Inc();
            throw Errors.Of(exception);
        }

        if (Stopwatch.GetElapsedTime(started) > SlowRead)
        {
            meters.SlowReadIndexes.Inc();
        }

        return applied;
    }
}
