namespace Veche.Store.Standby;

/// <summary>
/// Delays the removal of compacted history at the member that standbys fetch from. Without it, a compaction at the current revision would stop every standby
/// that is a moment behind. The delay is bounded, so that a stuck standby cannot fill the disk. For one thread at a time.
/// </summary>
internal sealed class HistoryReaders(KeyValueStore store)
{
    private const int MaxReaders = 64;
    private const long MaxSilenceMs = 3000;
    private const long MaxHoldMs = 60_000;

    private readonly SortedDictionary<string, (long After, long UntilMs)> _readers = new(StringComparer.Ordinal);
    private long? _holdsSinceMs;

    /// <summary>A standby has everything through a revision. Call <see cref="Update"/> next.</summary>
    public void Fetches(string reader, long after, long nowMs)
    {
        if (_readers.Count < MaxReaders || _readers.ContainsKey(reader))
        {
            _readers[reader] = (after, nowMs + MaxSilenceMs);
        }
    }

    /// <summary>A standby compares hashes, and fetches nothing until both sides have read all their keys. Other callers are ignored.</summary>
    internal void Hashes(string reader, long nowMs)
    {
        if (_readers.TryGetValue(reader, out (long After, long UntilMs) known))
        {
            _readers[reader] = (known.After, nowMs + MaxHoldMs);
        }
    }

    /// <summary>Sets <see cref="KeyValueStore.KeepsHistoryAfter"/>. True while there are readers, and it has to be called again.</summary>
    public bool Update(long nowMs)
    {
        foreach (string silent in _readers.Where(reader => nowMs > reader.Value.UntilMs).Select(static reader => reader.Key).ToList())
        {
            _readers.Remove(silent);
        }

        long needed = _readers.Values.Select(static reader => reader.After).DefaultIfEmpty(long.MaxValue).Min();
        _holdsSinceMs = needed < store.CompactRevision ? _holdsSinceMs ?? nowMs : null;
        store.KeepsHistoryAfter = nowMs - _holdsSinceMs > MaxHoldMs ? long.MaxValue : needed;
        return _readers.Count > 0;
    }
}
