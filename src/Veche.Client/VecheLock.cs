namespace Veche.Client;

/// <summary>
/// A lock that is held. Its holder may be stopped for longer than its lease lives, and another one be let in, so what it protects must look at
/// the <see cref="FencingToken"/>: in this store by <see cref="IsHeld"/> as a condition of every write, elsewhere by refusing
/// smaller tokens than the largest seen.
/// </summary>
public sealed class VecheLock : IAsyncDisposable
{
    private readonly ContenderPlace? _place;

    internal VecheLock(ContenderPlace place)
        : this(place.Key, place.Revision, place.Lease.Lost) => _place = place;

    /// <summary>A lock that no cluster knows: for tests that put something else in the place of <see cref="IVecheClient"/>.</summary>
    public VecheLock(Bytes key, long fencingToken, CancellationToken lost = default)
    {
        Key = key;
        FencingToken = fencingToken;
        Lost = lost;
    }

    /// <summary>The key that stands for it.</summary>
    public Bytes Key { get; }

    /// <summary>The key's create revision: larger than that of every earlier holder of the lock.</summary>
    public long FencingToken { get; }

    /// <summary>Cancelled when its lease is lost.</summary>
    public CancellationToken Lost { get; }

    /// <summary>Holds as long as the lock is held, for <see cref="Transaction.When"/>.</summary>
    public Condition IsHeld() => Condition.CreatedAt(Key, FencingToken);

    /// <summary>Gives it back. When that fails, it goes with its lease.</summary>
    public ValueTask DisposeAsync() => _place is { } place ? new ValueTask(place.LeaveAsync(CancellationToken.None)) : ValueTask.CompletedTask;
}

/// <summary>A leadership that is held. What is said of <see cref="VecheLock"/> holds for it too.</summary>
public sealed class VecheLeadership : IAsyncDisposable
{
    private readonly ContenderPlace? _place;

    internal VecheLeadership(ContenderPlace place)
        : this(place.Key, place.Revision, place.Lease.Lost) => _place = place;

    /// <summary>A leadership that no cluster knows: for tests that put something else in the place of <see cref="IVecheClient"/>.</summary>
    public VecheLeadership(Bytes key, long fencingToken, CancellationToken lost = default)
    {
        Key = key;
        FencingToken = fencingToken;
        Lost = lost;
    }

    /// <summary>The key that stands for it.</summary>
    public Bytes Key { get; }

    /// <summary>The key's create revision: larger than that of every earlier leader.</summary>
    public long FencingToken { get; }

    /// <summary>Cancelled when its lease is lost.</summary>
    public CancellationToken Lost { get; }

    /// <summary>Holds as long as it leads, for <see cref="Transaction.When"/>.</summary>
    public Condition IsLeading() => Condition.CreatedAt(Key, FencingToken);

    /// <summary>Changes what others see of the leader.</summary>
    /// <exception cref="LeaseLostException">It leads no more.</exception>
    public async Task ProclaimAsync(Bytes value, CancellationToken cancellationToken = default)
    {
        if (_place is { } place && !await place.SetValueAsync(value, cancellationToken).ConfigureAwait(false))
        {
            throw new LeaseLostException(place.Lease.Id);
        }
    }

    /// <summary>Resigns. When that fails, it goes with its lease.</summary>
    public ValueTask DisposeAsync() => _place is { } place ? new ValueTask(place.LeaveAsync(CancellationToken.None)) : ValueTask.CompletedTask;
}
