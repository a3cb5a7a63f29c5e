using Veche.Replica;
using Veche.Store.Engine;
using Veche.Store.Mvcc;
using Veche.Store.Watching;
using static Veche.Store.Tests.PlainRequests;

namespace Veche.Store.Tests.Watching;

/// <summary>The walk, the search of the index and a remembered search find the same changes, each with a bounded effort.</summary>
public sealed class ChangeScanTests
{
    private static readonly KeyRange Watched = new(B("a"), B("b"));

    private readonly WatchedStore _store = new();

    private KeyValueStore Store => _store.Data.Store;

    [Theory]
    [InlineData(2)]
    [InlineData(10)]
    [InlineData(60)]
    public void A_scan_visits_exactly_the_changes_before_the_place_that_it_returns(int percentWatched)
    {
        var random = new Random(percentWatched);
        string[] keys = [.. Enumerable.Range(0, 200).Select(_ => random.Next(100) < percentWatched ? new string('a', 1 << random.Next(6)) : "x")];
        _store.Put(keys);
        for (int i = 0; i < 150; i++)
        {
            int from = random.Next(2, 202);
            int until = random.Next(from + 1, 203);
            int maxTaken = random.Next(1, 20);
            (List<long> visited, long reached) = Scan(from, until, maxTaken);
            Assert.InRange(reached, from + 1, until);
            Assert.InRange(visited.Count, 0, maxTaken);
            Assert.Equal(Enumerable.Range(from, (int)reached - from).Where(at => keys[at - 2] != "x").Select(static at => (long)at), visited);
        }

        Assert.Equal(0, _store.Engine.OpenReaders);
    }

    /// <summary>A walk reads each change and one more. A search reads each watched change in the index and in the history, and one more.</summary>
    [Theory]
    [InlineData(1, 31, 33, 33)]
    [InlineData(1, 32, 3, 3)]
    [InlineData(10, 31, 9 + 42, 9 + 42)]
    [InlineData(10, 100, 9 + 41 + 21, 10)]
    public void The_index_is_searched_once_the_walk_would_cost_more_than_a_seek(int watched, int others, int firstReads, int laterReads)
    {
        _store.Put([.. Enumerable.Repeat("x", others), .. Enumerable.Range(0, watched).Select(static i => $"a{i}")]);
        int Reads() => _store.Engine.ReadsOf(() => Assert.Equal(watched, Scan(2, Store.CurrentRevision + 1).Visited.Count));
        Assert.Equal((firstReads, laterReads), (Reads(), Reads()));
    }

    [Theory]
    [InlineData(64, false)]
    [InlineData(65, true)]
    public void A_walk_is_remembered_when_it_cost_more_than_looking_up_its_changes(int others, bool isRemembered)
    {
        _store.Data.Txn(Puts("a", 100));
        _store.Data.Txn(Puts("x", others));
        _store.Put("a");
        Assert.Equal([4L], Scan(3, 5).Visited);
        Assert.Equal(isRemembered, Store.Caches.Changes.Find(Watched, new Revision(3, 0)) is not null);
        Assert.Equal([4L], Scan(3, 5).Visited);
        Assert.Empty(Scan(3, 4).Visited);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(300_000)]
    public void One_scan_takes_a_bounded_number_of_changes(int otherBytes)
    {
        _store.Data.Txn(Puts("x", 1, otherBytes));
        _store.Put([.. Enumerable.Repeat("a", 1040)]);
        (List<long> visited, long reached) = Scan(2, 1043);
        Assert.Equal((1024, 1026L, 1027L), (visited.Count, visited[^1], reached));
    }

    [Fact]
    public void A_search_jumps_over_the_versions_before_and_after_its_span()
    {
        _store.Put([.. Enumerable.Repeat("a", 100), .. Enumerable.Repeat("ab", 5), .. Enumerable.Repeat("ac", 100)]);
        using IEngineView view = _store.Engine.OpenView();
        using var search = new IndexSearch(view, Watched, new Revision(50, 0), new Revision(52, 0), 10);
        Assert.False(search.Advance(8 + 2 + 8 + 5 + 7));
        Assert.True(search.Advance(1));
        Assert.Equal([50L, 51L], search.Places.Select(static place => place.At.Main));
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public void A_change_that_only_the_index_has_is_damage_unless_it_is_compacted(long compacted, bool isDamage)
    {
        _store.Put(["x", "a", .. Enumerable.Repeat("x", 40), "a"]);
        _store.Data.Compact(compacted);
        _store.Engine.Batch.Delete(KeyLayout.WriteHistory(new byte[KeyLayout.MaxHistoryLength], new Revision(3, 0), tombstone: false));
        _store.Engine.Commit();
        string? reported = null;
        Store.Damaged = reason => reported = reason;
        Exception? thrown = Record.Exception(() => Assert.Equal([44L], Scan(3, 45).Visited));
        Assert.Equal((isDamage, reported), (thrown is StateDamagedException, thrown?.Message));
    }

    [Theory]
    [InlineData(4096, 4096, 5, true)]
    [InlineData(4097, 1, 5, false)]
    [InlineData(1, 4097, 5, false)]
    [InlineData(1, 1, 4, false)]
    [InlineData(1, 1, 8, true)]
    [InlineData(1, 1, 9, false)]
    public void A_search_is_known_for_its_span_and_for_keys_of_a_bounded_length(int keyBytes, int endBytes, long from, bool isKnown)
    {
        var known = new KnownChanges();
        var range = new KeyRange(B(new string('a', keyBytes)), B(new string('b', endBytes)));
        known.Remember(range, new FoundChanges(new Revision(5, 0), new Revision(9, 0), []));
        Assert.Equal(isKnown, known.Find(range, new Revision(from, 0)) is not null);
    }

    [Theory]
    [InlineData(64, 64)]
    [InlineData(65, 1)]
    public void A_bounded_number_of_searches_is_known(int searches, int kept)
    {
        var known = new KnownChanges();
        List<KeyRange> ranges = [.. Enumerable.Range(0, searches).Select(static i => new KeyRange(B("a"), B($"b{i}")))];
        ranges.ForEach(range => known.Remember(range, new FoundChanges(default, new Revision(9, 0), [])));
        Assert.Equal(kept, ranges.Count(range => known.Find(range, default) is not null));
    }

    private (List<long> Visited, long Reached) Scan(long from, long until, int maxTaken = int.MaxValue)
    {
        using var state = new OpenState(_store.Engine.OpenView(), Store.CurrentRevision, Store.CompactRevision, Store.Auth, Store.Caches);
        List<long> offered = [];
        Revision reached = ChangeScan.Run(state, Watched, new Revision(from, 0), new Revision(until, 0), (at, _, _) =>
        {
            offered.Add(at.Main);
            return offered.Count <= maxTaken;
        });
        return ([.. offered.Take(maxTaken)], reached.Main);
    }
}
