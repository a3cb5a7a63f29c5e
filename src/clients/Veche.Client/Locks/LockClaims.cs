namespace Veche.Client;

/// <summary>The lock keys of one lease. A key is named after the lease, so two acquisitions of one name would share it and release each other.</summary>
internal sealed class LockClaims
{
    private readonly Dictionary<Bytes, ContenderPlace> _places = [];

    /// <summary>Waits until an earlier place with this key has been removed from the cluster.</summary>
    /// <exception cref="InvalidOperationException">An earlier place is still in use.</exception>
    public async Task ClaimAsync(ContenderPlace place, CancellationToken cancellationToken)
    {
        while (true)
        {
            Task removal;
            lock (_places)
            {
                if (_places.TryAdd(place.Key, place))
                {
                    return;
                }

                removal = _places[place.Key].Removal ?? throw new InvalidOperationException(
                    $"This lease already holds or waits for '{place.Name}'. Locks are not reentrant: dispose the first one, or use another lease.");
            }

            await removal.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    public void Release(ContenderPlace place)
    {
        lock (_places)
        {
            _places.Remove(place.Key);
        }
    }

    public void LoseAll()
    {
        lock (_places)
        {
            foreach (ContenderPlace place in _places.Values)
            {
                place.Lose();
            }
        }
    }
}
