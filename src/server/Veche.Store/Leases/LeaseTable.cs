namespace Veche.Store.Leases;

/// <summary>The leases there are. Which keys hang on them is in the engine.</summary>
internal sealed class LeaseTable
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<long, LeaseRecord> _leases = [];
    private int _count;

    public LeaseRecord? Find(long id)
    {
        lock (_lock)
        {
            return _leases.TryGetValue(id, out LeaseRecord lease) ? lease : null;
        }
    }

    public void Set(LeaseRecord lease)
    {
        lock (_lock)
        {
            _leases[lease.Id] = lease;
            _count = _leases.Count;
        }
    }

    public void Remove(long id)
    {
        lock (_lock)
        {
            _leases.Remove(id);
            _count = _leases.Count;
        }
    }

    public void Clear()
    {
        lock (_lock)
        {
            _leases.Clear();
            _count = 0;
        }
    }

    /// <summary>Without the lock, because every call of a client asks.</summary>
    public int Count => Volatile.Read(ref _count);

    public List<LeaseRecord> ToList()
    {
        lock (_lock)
        {
            return [.. _leases.Values];
        }
    }
}
