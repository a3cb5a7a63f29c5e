namespace Veche.Server.Standby;

/// <summary>
/// Delays the removal of compacted history at the member that standbys fetch from. Without it, a compaction at the current revision would stop every standby
/// that is a moment behind. The delay is bounded, so that a stuck standby cannot fill the disk.
/// </summary>
internal sealed class HistoryHold : IAsyncDisposable
{
    private const int MaxReaders = 64;
    private const long MaxSilenceMs = 3000;
    private const long MaxHoldMs = 60_000;

    private readonly MemberContext _member;
    private readonly Action _released;
    private readonly Lock _lock = new();
    private readonly Dictionary<string, (long After, long AtMs)> _readers = [];
    private readonly ITimer _timer;
    private long? _holdsSinceMs;

    /// <param name="member">Whose store it is.</param>
    /// <param name="released">Wakes the thread that removes history.</param>
    public HistoryHold(MemberContext member, Action released)
    {
        _member = member;
        _released = released;
        _timer = member.Clock.Time.CreateTimer(_ => Update(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>A standby has everything through a revision.</summary>
    public void Fetches(string reader, long after)
    {
        lock (_lock)
        {
            if (_readers.Count < MaxReaders || _readers.ContainsKey(reader))
            {
                _readers[reader] = (after, _member.Clock.NowMs);
            }
        }

        Update();
    }

    public ValueTask DisposeAsync() => _timer.DisposeAsync();

    private void Update()
    {
        lock (_lock)
        {
            long nowMs = _member.Clock.NowMs;
            foreach (string silent in _readers.Where(reader => nowMs - reader.Value.AtMs > MaxSilenceMs).Select(static reader => reader.Key).ToList())
            {
                _readers.Remove(silent);
            }

            long needed = _readers.Values.Select(static reader => reader.After).DefaultIfEmpty(long.MaxValue).Min();
            long compacted = _member.Store.CompactRevision;
            _holdsSinceMs = needed < compacted ? _holdsSinceMs ?? nowMs : null;
            _member.Store.KeepsHistoryAfter = nowMs - _holdsSinceMs > MaxHoldMs ? long.MaxValue : needed;
            if (_member.Store.NeedsTidying)
            {
                _released();
            }

            _timer.Change(_readers.Count > 0 ? TimeSpan.FromSeconds(1) : Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }
}
