using Veche.Store.Standby;

namespace Veche.Server.Standby;

/// <summary>Runs <see cref="HistoryReaders"/> on the member's clock.</summary>
internal sealed class HistoryHold : IAsyncDisposable
{
    private readonly MemberContext _member;
    private readonly Action _released;
    private readonly Lock _lock = new();
    private readonly HistoryReaders _readers;
    private readonly ITimer _timer;

    /// <param name="member">Whose store it is.</param>
    /// <param name="released">Wakes the thread that removes history.</param>
    public HistoryHold(MemberContext member, Action released)
    {
        _member = member;
        _released = released;
        _readers = new HistoryReaders(member.Store);
        _timer = member.Clock.Time.CreateTimer(_ => Update(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>A standby has everything through a revision.</summary>
    public void Fetches(string reader, long after)
    {
        lock (_lock)
        {
            _readers.Fetches(reader, after, _member.Clock.NowMs);
        }

        Update();
    }

    /// <summary>A caller asks for a hash. If it is a standby, its next fetch will be late.</summary>
    public void Hashes(string reader)
    {
        lock (_lock)
        {
            _readers.Hashes(reader, _member.Clock.NowMs);
        }
    }

    public ValueTask DisposeAsync() => _timer.DisposeAsync();

    private void Update()
    {
        lock (_lock)
        {
            bool hasReaders = _readers.Update(_member.Clock.NowMs);
            if (_member.Store.NeedsTidying)
            {
                _released();
            }

            _timer.Change(hasReaders ? TimeSpan.FromSeconds(1) : Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }
}
