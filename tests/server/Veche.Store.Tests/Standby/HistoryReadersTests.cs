using Veche.Store.Standby;

namespace Veche.Store.Tests.Standby;

/// <summary>For which standbys, and for how long, a source keeps history that it has compacted through revision 3.</summary>
public sealed class HistoryReadersTests : IDisposable
{
    private readonly StoreHarness _source = StoreHarness.InMemory();
    private readonly HistoryReaders _readers;

    public HistoryReadersTests()
    {
        ScriptedStandby.PutTwoKeys(_source);
        _source.Compact(3);
        _readers = new HistoryReaders(_source.Store);
    }

    public void Dispose() => _source.Dispose();

    [Fact]
    public void The_slowest_reader_counts_until_it_has_been_silent_for_three_seconds()
    {
        Assert.Equal((1, 1), (Fetch("slow", 1, 0), Fetch("fast", 2, 0)));
        Assert.Equal((true, 1), (_readers.Update(3000), _source.Store.KeepsHistoryAfter));
        Assert.Equal((false, long.MaxValue), (_readers.Update(3001), _source.Store.KeepsHistoryAfter));
    }

    [Fact]
    public void A_stuck_reader_holds_history_for_a_minute_and_again_once_it_has_caught_up()
    {
        Assert.Equal((2, 2, long.MaxValue), (Fetch("a", 2, 5), Fetch("a", 2, 60_005), Fetch("a", 2, 60_006)));
        Assert.Equal(3, Fetch("a", 3, 60_007));
    }

    [Fact]
    public void Only_64_readers_are_tracked()
    {
        for (int i = 0; i < 64; i++)
        {
            Assert.Equal(100 - i, Fetch($"reader {i}", 100 - i, 0));
        }

        Assert.Equal((37, 38), (Fetch("late", 1, 0), Fetch("reader 63", 100, 0)));
    }

    private long Fetch(string reader, long after, long nowMs)
    {
        _readers.Fetches(reader, after, nowMs);
        _readers.Update(nowMs);
        return _source.Store.KeepsHistoryAfter;
    }
}
