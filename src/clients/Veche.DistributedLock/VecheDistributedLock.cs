using Medallion.Threading;
using Veche.Client;

namespace Veche.DistributedLock;

/// <summary>A mutex across processes. It is the same lock as <c>etcdctl lock</c> with this name.</summary>
public sealed class VecheDistributedLock : IDistributedLock
{
    private readonly Acquisition _lock;

    /// <summary>Creates a lock. The cluster is not contacted until it is acquired.</summary>
    /// <param name="name">Its name; not empty.</param>
    /// <param name="client">The client.</param>
    /// <param name="timeToLive">How long a holder keeps it without a keep-alive. Default null: 10 seconds. At least 1; rounded up to whole seconds.</param>
    public VecheDistributedLock(string name, IVecheClient client, TimeSpan? timeToLive = null)
    {
        _lock = new Acquisition(name, client, timeToLive, (lease, wait, token) => client.LockAsync(name, lease, wait, token));
        Name = name;
    }

    /// <inheritdoc/>
    public string Name { get; }

    /// <summary>Acquires the lock if that is possible within the timeout.</summary>
    /// <param name="timeout">How long to wait for other holders. Default: not at all.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Null when the timeout has passed.</returns>
    /// <exception cref="VecheException">The cluster was unavailable, or rejected the request.</exception>
    public ValueTask<VecheDistributedLockHandle?> TryAcquireAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _lock.TryAcquireAsync(timeout, cancellationToken);

    /// <summary>Acquires the lock.</summary>
    /// <param name="timeout">How long to wait for other holders. Default null: no limit.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="TimeoutException">The timeout has passed.</exception>
    /// <exception cref="VecheException">The cluster was unavailable, or rejected the request.</exception>
    public ValueTask<VecheDistributedLockHandle> AcquireAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _lock.AcquireAsync(timeout, cancellationToken);

    /// <inheritdoc cref="TryAcquireAsync"/>
    public VecheDistributedLockHandle? TryAcquire(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _lock.TryAcquire(timeout, cancellationToken);

    /// <inheritdoc cref="AcquireAsync"/>
    public VecheDistributedLockHandle Acquire(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _lock.Acquire(timeout, cancellationToken);

    ValueTask<IDistributedSynchronizationHandle?> IDistributedLock.TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        Acquisition.AsInterfaceOrNull(TryAcquireAsync(timeout, cancellationToken));

    ValueTask<IDistributedSynchronizationHandle> IDistributedLock.AcquireAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        Acquisition.AsInterface(AcquireAsync(timeout, cancellationToken));

    IDistributedSynchronizationHandle? IDistributedLock.TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) =>
        TryAcquire(timeout, cancellationToken);

    IDistributedSynchronizationHandle IDistributedLock.Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
        Acquire(timeout, cancellationToken);
}
