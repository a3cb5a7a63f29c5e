using Medallion.Threading;
using Veche.Client;

namespace Veche.DistributedLock;

/// <summary>A semaphore across processes. Permits are granted in the order of arrival.</summary>
public sealed class VecheDistributedSemaphore : IDistributedSemaphore
{
    private readonly Acquisition _permit;

    /// <summary>Creates a semaphore. The cluster is not contacted until it is acquired.</summary>
    /// <param name="name">Its name; not empty.</param>
    /// <param name="maxCount">How many may hold it at once; at least 1. All processes must use the same number.</param>
    /// <param name="client">The client.</param>
    /// <param name="timeToLive">How long a holder keeps it without a keep-alive. Default null: 10 seconds. At least 1; rounded up to whole seconds.</param>
    public VecheDistributedSemaphore(string name, int maxCount, IVecheClient client, TimeSpan? timeToLive = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxCount, 1);
        _permit = new Acquisition(name, client, timeToLive, (lease, wait, token) => client.AcquireSemaphoreAsync(name, maxCount, lease, wait, token));
        Name = name;
        MaxCount = maxCount;
    }

    /// <inheritdoc/>
    public string Name { get; }

    /// <inheritdoc/>
    public int MaxCount { get; }

    /// <summary>Acquires a permit if that is possible within the timeout.</summary>
    /// <param name="timeout">How long to wait for other holders. Default: not at all.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Null when the timeout has passed.</returns>
    /// <exception cref="VecheException">The cluster was unavailable, or rejected the request.</exception>
    public ValueTask<VecheDistributedLockHandle?> TryAcquireAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _permit.TryAcquireAsync(timeout, cancellationToken);

    /// <summary>Acquires a permit.</summary>
    /// <param name="timeout">How long to wait for other holders. Default null: no limit.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="TimeoutException">The timeout has passed.</exception>
    /// <exception cref="VecheException">The cluster was unavailable, or rejected the request.</exception>
    public ValueTask<VecheDistributedLockHandle> AcquireAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _permit.AcquireAsync(timeout, cancellationToken);

    /// <inheritdoc cref="TryAcquireAsync"/>
    public VecheDistributedLockHandle? TryAcquire(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _permit.TryAcquire(timeout, cancellationToken);

    /// <inheritdoc cref="AcquireAsync"/>
    public VecheDistributedLockHandle Acquire(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _permit.Acquire(timeout, cancellationToken);

    ValueTask<IDistributedSynchronizationHandle?> IDistributedSemaphore.TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        Acquisition.AsInterfaceOrNull(TryAcquireAsync(timeout, cancellationToken));

    ValueTask<IDistributedSynchronizationHandle> IDistributedSemaphore.AcquireAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        Acquisition.AsInterface(AcquireAsync(timeout, cancellationToken));

    IDistributedSynchronizationHandle? IDistributedSemaphore.TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) =>
        TryAcquire(timeout, cancellationToken);

    IDistributedSynchronizationHandle IDistributedSemaphore.Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
        Acquire(timeout, cancellationToken);
}
