using Medallion.Threading;
using Veche.Client;

namespace Veche.DistributedLock;

/// <summary>Acquires a lock, a read lock or a permit on a lease of its own, by DistributedLock's rules for timeouts.</summary>
internal sealed class Acquisition
{
    private static readonly TimeSpan DefaultTimeToLive = TimeSpan.FromSeconds(10);

    private readonly string _name;
    private readonly IVecheClient _client;
    private readonly TimeSpan _timeToLive;
    private readonly Func<VecheLease, TimeSpan?, CancellationToken, Task<VecheLock>> _acquire;

    public Acquisition(string name, IVecheClient client, TimeSpan? timeToLive, Func<VecheLease, TimeSpan?, CancellationToken, Task<VecheLock>> acquire)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(client);
        _timeToLive = timeToLive ?? DefaultTimeToLive;
        ArgumentOutOfRangeException.ThrowIfLessThan(_timeToLive, TimeSpan.FromSeconds(1), nameof(timeToLive));
        _name = name;
        _client = client;
        _acquire = acquire;
    }

    // Not async: a bad timeout is thrown by the call itself.
    public ValueTask<VecheDistributedLockHandle?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        new(TryAsync(Wait(timeout), cancellationToken));

    public ValueTask<VecheDistributedLockHandle> AcquireAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        new(RequireAsync(Wait(timeout), cancellationToken));

    // On the thread pool, because the caller's thread may have a synchronization context.
    public VecheDistributedLockHandle? TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) =>
        Task.Run(() => TryAsync(Wait(timeout), cancellationToken), CancellationToken.None).GetAwaiter().GetResult();

    public VecheDistributedLockHandle Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
        Task.Run(() => RequireAsync(Wait(timeout), cancellationToken), CancellationToken.None).GetAwaiter().GetResult();

    public static async ValueTask<IDistributedSynchronizationHandle> AsInterface(ValueTask<VecheDistributedLockHandle> handle) =>
        await handle.ConfigureAwait(false);

    public static async ValueTask<IDistributedSynchronizationHandle?> AsInterfaceOrNull(ValueTask<VecheDistributedLockHandle?> handle) =>
        await handle.ConfigureAwait(false);

    private static TimeSpan? Wait(TimeSpan? timeout) =>
        timeout == Timeout.InfiniteTimeSpan ? null
        : timeout < TimeSpan.Zero || timeout?.TotalMilliseconds > int.MaxValue
            ? throw new ArgumentOutOfRangeException(nameof(timeout), timeout, "The timeout must be infinite, or from 0 to Int32.MaxValue milliseconds.")
        : timeout;

    private async Task<VecheDistributedLockHandle> RequireAsync(TimeSpan? wait, CancellationToken cancellationToken) =>
        await TryAsync(wait, cancellationToken).ConfigureAwait(false) ?? throw new TimeoutException($"'{_name}' was not acquired within {wait}.");

    private async Task<VecheDistributedLockHandle?> TryAsync(TimeSpan? wait, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        VecheLease lease = await _client.GrantLeaseAsync(_timeToLive, cancellationToken: cancellationToken).ConfigureAwait(false);
        try
        {
            return new VecheDistributedLockHandle(lease, await _acquire(lease, wait, cancellationToken).ConfigureAwait(false));
        }
        catch (TimeoutException)
        {
            await lease.DisposeAsync().ConfigureAwait(false);
            return null;
        }
        catch
        {
            // A caller that has cancelled does not wait for the revocation.
            await lease.DisposeAsync().AsTask().WaitAsync(cancellationToken).ConfigureAwait(false);
            throw;
        }
    }
}
