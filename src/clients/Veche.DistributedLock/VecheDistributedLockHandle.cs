using Medallion.Threading;
using Veche.Client;

namespace Veche.DistributedLock;

/// <summary>
/// A held lock, read lock or permit. Dispose it to release. As with DistributedLock's own providers, a handle that is garbage-collected undisposed is
/// released too, so keep a reference to it.
/// </summary>
public sealed class VecheDistributedLockHandle : IDistributedSynchronizationHandle
{
    private readonly VecheLease _lease;
    private readonly VecheLock _held;
    private volatile bool _isDisposed;

    internal VecheDistributedLockHandle(VecheLease lease, VecheLock held)
    {
        _lease = lease;
        _held = held;
    }

    /// <summary>Releases an abandoned handle. Only the lease is disposed, so work that still has <see cref="HandleLostToken"/> is cancelled first.</summary>
    ~VecheDistributedLockHandle() => ThreadPool.QueueUserWorkItem(static lease => _ = lease.DisposeAsync().AsTask(), _lease, preferLocal: false);

    /// <summary>
    /// Larger than the token of every earlier holder that this one had to wait for. A paused process may believe that it still holds the lock: pass the
    /// token to the protected resource, and have that reject a token smaller than the largest it has seen.
    /// </summary>
    public long FencingToken => _held.FencingToken;

    /// <summary>
    /// Cancelled shortly before the lease can expire, and when the lease is revoked or the holder's key is deleted. Disposing the handle does not cancel it.
    /// </summary>
    /// <exception cref="ObjectDisposedException">The handle is disposed.</exception>
    public CancellationToken HandleLostToken
    {
        get
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return _held.Lost;
        }
    }

    /// <summary>A condition for <see cref="Transaction.When"/> that is true while the lock is held. It fences writes to the same cluster.</summary>
    public Condition IsHeld() => _held.IsHeld();

    /// <summary>Releases the lock. May be called more than once, and from a callback of <see cref="HandleLostToken"/>.</summary>
    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        GC.SuppressFinalize(this);
        await _held.DisposeAsync().ConfigureAwait(false);
        await _lease.DisposeAsync().ConfigureAwait(false);
    }

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose()
    {
        GC.SuppressFinalize(this);
        Task.Run(() => DisposeAsync().AsTask()).GetAwaiter().GetResult();
    }
}
