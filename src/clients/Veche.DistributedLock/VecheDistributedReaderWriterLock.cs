using Medallion.Threading;
using Veche.Client;

namespace Veche.DistributedLock;

/// <summary>
/// A reader-writer lock across processes. Readers and writers are served in the order of arrival, so a waiting writer holds back later readers. The write
/// lock is the <see cref="VecheDistributedLock"/> with this name.
/// </summary>
public sealed class VecheDistributedReaderWriterLock : IDistributedReaderWriterLock
{
    private readonly Acquisition _read;
    private readonly Acquisition _write;

    /// <summary>Creates a reader-writer lock. The cluster is not contacted until it is acquired.</summary>
    /// <param name="name">Its name; not empty.</param>
    /// <param name="client">The client.</param>
    /// <param name="timeToLive">How long a holder keeps it without a keep-alive. Default null: 10 seconds. At least 1; rounded up to whole seconds.</param>
    public VecheDistributedReaderWriterLock(string name, IVecheClient client, TimeSpan? timeToLive = null)
    {
        _read = new Acquisition(name, client, timeToLive, (lease, wait, token) => client.LockSharedAsync(name, lease, wait, token));
        _write = new Acquisition(name, client, timeToLive, (lease, wait, token) => client.LockAsync(name, lease, wait, token));
        Name = name;
    }

    /// <inheritdoc/>
    public string Name { get; }

    /// <summary>Acquires a read lock if that is possible within the timeout.</summary>
    /// <param name="timeout">How long to wait for other holders. Default: not at all.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Null when the timeout has passed.</returns>
    /// <exception cref="VecheException">The cluster was unavailable, or rejected the request.</exception>
    public ValueTask<VecheDistributedLockHandle?> TryAcquireReadLockAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _read.TryAcquireAsync(timeout, cancellationToken);

    /// <summary>Acquires a read lock.</summary>
    /// <param name="timeout">How long to wait for other holders. Default null: no limit.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="TimeoutException">The timeout has passed.</exception>
    /// <exception cref="VecheException">The cluster was unavailable, or rejected the request.</exception>
    public ValueTask<VecheDistributedLockHandle> AcquireReadLockAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _read.AcquireAsync(timeout, cancellationToken);

    /// <inheritdoc cref="TryAcquireReadLockAsync"/>
    public VecheDistributedLockHandle? TryAcquireReadLock(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _read.TryAcquire(timeout, cancellationToken);

    /// <inheritdoc cref="AcquireReadLockAsync"/>
    public VecheDistributedLockHandle AcquireReadLock(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _read.Acquire(timeout, cancellationToken);

    /// <summary>Acquires the write lock if that is possible within the timeout.</summary>
    /// <inheritdoc cref="TryAcquireReadLockAsync" path="/*[not(self::summary)]"/>
    public ValueTask<VecheDistributedLockHandle?> TryAcquireWriteLockAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _write.TryAcquireAsync(timeout, cancellationToken);

    /// <summary>Acquires the write lock.</summary>
    /// <inheritdoc cref="AcquireReadLockAsync" path="/*[not(self::summary)]"/>
    public ValueTask<VecheDistributedLockHandle> AcquireWriteLockAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _write.AcquireAsync(timeout, cancellationToken);

    /// <inheritdoc cref="TryAcquireWriteLockAsync"/>
    public VecheDistributedLockHandle? TryAcquireWriteLock(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _write.TryAcquire(timeout, cancellationToken);

    /// <inheritdoc cref="AcquireWriteLockAsync"/>
    public VecheDistributedLockHandle AcquireWriteLock(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _write.Acquire(timeout, cancellationToken);

    ValueTask<IDistributedSynchronizationHandle?> IDistributedReaderWriterLock.TryAcquireReadLockAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        Acquisition.AsInterfaceOrNull(TryAcquireReadLockAsync(timeout, cancellationToken));

    ValueTask<IDistributedSynchronizationHandle> IDistributedReaderWriterLock.AcquireReadLockAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        Acquisition.AsInterface(AcquireReadLockAsync(timeout, cancellationToken));

    IDistributedSynchronizationHandle? IDistributedReaderWriterLock.TryAcquireReadLock(TimeSpan timeout, CancellationToken cancellationToken) =>
        TryAcquireReadLock(timeout, cancellationToken);

    IDistributedSynchronizationHandle IDistributedReaderWriterLock.AcquireReadLock(TimeSpan? timeout, CancellationToken cancellationToken) =>
        AcquireReadLock(timeout, cancellationToken);

    ValueTask<IDistributedSynchronizationHandle?> IDistributedReaderWriterLock.TryAcquireWriteLockAsync(
        TimeSpan timeout, CancellationToken cancellationToken) =>
        Acquisition.AsInterfaceOrNull(TryAcquireWriteLockAsync(timeout, cancellationToken));

    ValueTask<IDistributedSynchronizationHandle> IDistributedReaderWriterLock.AcquireWriteLockAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        Acquisition.AsInterface(AcquireWriteLockAsync(timeout, cancellationToken));

    IDistributedSynchronizationHandle? IDistributedReaderWriterLock.TryAcquireWriteLock(TimeSpan timeout, CancellationToken cancellationToken) =>
        TryAcquireWriteLock(timeout, cancellationToken);

    IDistributedSynchronizationHandle IDistributedReaderWriterLock.AcquireWriteLock(TimeSpan? timeout, CancellationToken cancellationToken) =>
        AcquireWriteLock(timeout, cancellationToken);
}
