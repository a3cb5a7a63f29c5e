namespace Veche.Client;

/// <summary>
/// A held lock, read lock or semaphore permit. A holder may be paused for longer than its lease lives, and another may acquire the lock meanwhile. So
/// fence what the lock protects: in this cluster with <see cref="IsHeld"/> as a condition of every write, elsewhere by rejecting a
/// <see cref="FencingToken"/> that is smaller than the largest seen.
/// </summary>
public sealed class VecheLock : IAsyncDisposable
{
    private readonly ContenderPlace? _place;

    internal VecheLock(ContenderPlace place)
        : this(place.Key, place.Revision, place.Lost) => _place = place;

    /// <summary>A lock without a cluster, for tests that replace <see cref="IVecheClient"/>.</summary>
    public VecheLock(Bytes key, long fencingToken, CancellationToken lost = default)
    {
        Key = key;
        FencingToken = fencingToken;
        Lost = lost;
    }

    /// <summary>The holder's key.</summary>
    public Bytes Key { get; }

    /// <summary>The key's create revision. It is larger than that of every earlier holder that this one had to wait for.</summary>
    public long FencingToken { get; }

    /// <summary>Cancelled when the lease is lost or disposed, or the key is deleted. Disposing the lock does not cancel it.</summary>
    public CancellationToken Lost { get; }

    /// <summary>A condition for <see cref="Transaction.When"/> that is true while the lock is held.</summary>
    public Condition IsHeld() => Condition.CreatedAt(Key, FencingToken);

    /// <summary>
    /// Releases the lock. If the cluster is unavailable, the client keeps trying in the background until the lease ends. May be called more than once, and
    /// from a callback of <see cref="Lost"/>.
    /// </summary>
    public ValueTask DisposeAsync() => new(_place?.LeaveAsync() ?? Task.CompletedTask);
}

/// <summary>A won election. The advice on fencing for <see cref="VecheLock"/> applies here too.</summary>
public sealed class VecheLeadership : IAsyncDisposable
{
    private readonly ContenderPlace? _place;

    internal VecheLeadership(ContenderPlace place)
        : this(place.Key, place.Revision, place.Lost) => _place = place;

    /// <summary>A leadership without a cluster, for tests that replace <see cref="IVecheClient"/>.</summary>
    public VecheLeadership(Bytes key, long fencingToken, CancellationToken lost = default)
    {
        Key = key;
        FencingToken = fencingToken;
        Lost = lost;
    }

    /// <summary>The leader's key.</summary>
    public Bytes Key { get; }

    /// <summary>The key's create revision: larger than that of every earlier leader.</summary>
    public long FencingToken { get; }

    /// <summary>Cancelled when the lease is lost or disposed, or the key is deleted. Resigning does not cancel it.</summary>
    public CancellationToken Lost { get; }

    /// <summary>A condition for <see cref="Transaction.When"/> that is true while this process leads.</summary>
    public Condition IsLeading() => Condition.CreatedAt(Key, FencingToken);

    /// <summary>Changes the value that observers of the election see.</summary>
    /// <exception cref="LeaseLostException">This process no longer leads.</exception>
    public async Task ProclaimAsync(Bytes value, CancellationToken cancellationToken = default)
    {
        if (_place is { } place && !await place.SetValueAsync(value, cancellationToken).ConfigureAwait(false))
        {
            place.Lose();
            throw new LeaseLostException(place.Lease.Id);
        }
    }

    /// <summary>Resigns, as <see cref="VecheLock.DisposeAsync"/> releases a lock.</summary>
    public ValueTask DisposeAsync() => new(_place?.LeaveAsync() ?? Task.CompletedTask);
}
