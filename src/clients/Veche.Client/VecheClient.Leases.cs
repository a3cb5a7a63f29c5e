using Veche.Api;

namespace Veche.Client;

/// <summary>Leases, locks and elections.</summary>
public sealed partial class VecheClient
{
    /// <summary>Grants a lease and keeps it alive.</summary>
    /// <param name="timeToLive">How long it lives without a keep-alive. At least 1 second; rounded up to whole seconds. The server may grant more.</param>
    /// <param name="keepAlive">False to let it expire.</param>
    /// <param name="settings">Settings of this call; null for the client's defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<VecheLease> GrantLeaseAsync(
        TimeSpan timeToLive, bool keepAlive = true, CallSettings? settings = null, CancellationToken cancellationToken = default)
    {
        var request = new LeaseGrantRequest { TTL = LeaseOperations.Seconds(timeToLive) };
        long asked = 0;

        // A lease that a retry leaves behind expires by itself. In a session a retry returns the first attempt's lease, so its time counts from there.
        bool isInSession = Settle(settings).Session is not null;
        bool isFirst = true;
        (LeaseGrantResponse granted, _) = await WriteAsync(
            "lease grant",
            (member, call) =>
            {
                asked = isFirst || !isInSession ? Time.GetTimestamp() : asked;
                isFirst = false;
                return new Lease.LeaseClient(member).LeaseGrantAsync(request, call);
            },
            static answer => answer.Header,
            settings,
            cancellationToken,
            harmlessTwice: true).ConfigureAwait(false);
        return new VecheLease(this, granted.ID, TimeSpan.FromSeconds(granted.TTL), asked, keepAlive);
    }

    /// <summary>
    /// Acquires an exclusive lock, in the order of arrival. It is the same lock as <c>etcdctl lock</c> with this name, and the write lock that goes with
    /// <see cref="LockSharedAsync"/>.
    /// </summary>
    /// <param name="name">The lock's name; not empty. Nested names such as <c>a</c> and <c>a/b</c> are independent.</param>
    /// <param name="lease">The lock is held at most as long as this lease lives. A lease can hold many locks, but each name once.</param>
    /// <param name="wait">How long to wait for other holders; null for no limit, zero to try once.</param>
    /// <param name="cancellationToken">Ends the wait at once. The queue is left in the background.</param>
    /// <exception cref="TimeoutException">The lock did not become free in time.</exception>
    /// <exception cref="LeaseLostException">The lease was lost, or the waiter's key was deleted.</exception>
    /// <exception cref="InvalidOperationException">The lease already holds or waits for this name.</exception>
    public async Task<VecheLock> LockAsync(string name, VecheLease lease, TimeSpan? wait = null, CancellationToken cancellationToken = default) =>
        new(await ContenderPlace.AcquireAsync(this, name, lease, default, 1, wait, cancellationToken).ConfigureAwait(false));

    /// <summary>
    /// Acquires a read lock: any number of readers hold it at once, and <see cref="LockAsync"/> with the same name is the write lock. A reader waits for
    /// writers that arrived before it, so neither side starves.
    /// </summary>
    /// <inheritdoc cref="LockAsync" path="/*[not(self::summary)]"/>
    public Task<VecheLock> LockSharedAsync(string name, VecheLease lease, TimeSpan? wait = null, CancellationToken cancellationToken = default) =>
        AcquireSemaphoreAsync(name, int.MaxValue, lease, wait, cancellationToken);

    /// <summary>Acquires one permit of a semaphore, in the order of arrival. <see cref="LockAsync"/> with the same name excludes all permits.</summary>
    /// <param name="name">The semaphore's name; not empty.</param>
    /// <param name="maxCount">How many may hold it at once; at least 1. It is not stored, so all callers must pass the same number.</param>
    /// <param name="lease">The permit is held at most as long as this lease lives. Each permit of one semaphore needs its own lease.</param>
    /// <param name="wait">How long to wait for other holders; null for no limit, zero to try once.</param>
    /// <param name="cancellationToken">Ends the wait at once. The queue is left in the background.</param>
    /// <inheritdoc cref="LockAsync" path="/exception"/>
    public async Task<VecheLock> AcquireSemaphoreAsync(
        string name, int maxCount, VecheLease lease, TimeSpan? wait = null, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxCount, 1);
        return new VecheLock(await ContenderPlace.AcquireAsync(this, name, lease, Contenders.Shared, maxCount, wait, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Campaigns until this process leads. It is the same election as <c>etcdctl elect</c> with this name.</summary>
    /// <param name="name">The election's name; not empty.</param>
    /// <param name="value">What observers see while this process leads.</param>
    /// <param name="lease">The process leads at most as long as this lease lives.</param>
    /// <param name="wait">How long to wait for other leaders; null for no limit, zero to try once.</param>
    /// <param name="cancellationToken">Cancels the campaign.</param>
    /// <inheritdoc cref="LockAsync" path="/exception"/>
    public async Task<VecheLeadership> CampaignAsync(
        string name, Bytes value, VecheLease lease, TimeSpan? wait = null, CancellationToken cancellationToken = default) =>
            new(await ContenderPlace.AcquireAsync(this, name, lease, value, 1, wait, cancellationToken).ConfigureAwait(false));

    /// <summary>Reads the leader of an election: its value and, as the create revision, its fencing token.</summary>
    /// <returns>Null when the election has no leader.</returns>
    public async Task<Item?> GetElectedAsync(string name, CallSettings? settings = null, CancellationToken cancellationToken = default) =>
        (await Contenders.ReadAsync(this, name, settings, cancellationToken).ConfigureAwait(false)).Queue.FirstOrDefault();
}
