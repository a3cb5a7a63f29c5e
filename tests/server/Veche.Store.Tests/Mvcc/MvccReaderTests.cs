using Veche.Store.Engine;
using Veche.Store.Mvcc;
using Veche.Store.Tests.Engine;
using static Veche.Store.Tests.Mvcc.WriterHarness;

namespace Veche.Store.Tests.Mvcc;

public sealed class MvccReaderTests
{
    [Theory]
    [InlineData(3, 2)]
    [InlineData(50, 4)]
    [InlineData(71, 3)]
    public void A_walk_over_the_index_jumps_over_the_versions_of_a_busy_key(long revision, int seeks)
    {
        WriterHarness store = With(string.Concat(Enumerable.Repeat("a ", 70)));
        List<(long, bool)> found = [];
        Assert.True(IndexWalk.ForEachAt(store.Engine.OpenView(), KeyRange.All, revision, (_, version, isCurrent) =>
        {
            found.Add((version.At.Main, isCurrent));
            return true;
        }));
        Assert.Equal([(revision, revision == 71)], found);
        Assert.Equal((seeks, IndexCursor.StepsPerSeek), (store.Engine.CountOf("seek i"), store.Engine.CountOf("next i")));
    }

    [Theory]
    [InlineData("a b c d", 1, 0)]
    [InlineData("prefix/a prefix/b prefix/c d", 1, 0)]
    [InlineData("a b c b", 1, 1)]
    [InlineData("a b c -a -b c", 0, 3)]
    public void A_list_of_the_past_looks_up_only_the_versions_that_are_no_longer_current(string changes, int seeks, int lookUps)
    {
        WriterHarness store = With(changes);
        Assert.Equal([2L, 3, 4], Walk(store.Stored(), KeyRange.All, 4).Select(static kv => kv.ModRevision));
        Assert.Equal((seeks, lookUps), (store.Engine.CountOf("seek c"), store.Engine.CountOf("get h")));
    }

    [Fact]
    public void A_list_of_the_past_is_the_list_of_that_moment_whatever_the_order_and_number_of_versions()
    {
        var random = new Random(1);
        var store = new WriterHarness();
        Dictionary<long, List<Api.KeyValue>> lists = [];
        for (int round = 0; round < 200; round++)
        {
            int first = random.Next(10, 30);
            IEnumerable<int> keys = Enumerable.Range(first, random.Next(1, 12));
            foreach (int[] together in keys.Chunk(random.Next(1, 6)))
            {
                store.Writer.Transact(Txn([.. together.Select(key => random.Next(15) == 0 ? DeleteOp($"k{key}") : PutOp($"k{key}", $"{round}"))]));
            }

            lists[store.Commit().Meta.Revision] = Walk(store.Stored(), KeyRange.All, store.Meta.Revision);
        }

        Assert.All(lists, past => Assert.Equal(past.Value, Walk(store.Stored(), KeyRange.All, past.Key)));
    }

    [Fact]
    public void A_list_of_the_past_gives_no_other_record_in_place_of_a_missing_one()
    {
        WriterHarness store = With("a b c");
        store.Engine.Batch.Delete("ca"u8);
        Assert.Equal([2L, 3], Walk(store.Commit().Stored(), KeyRange.All, 3).Select(static kv => kv.ModRevision));
        store.Engine.Batch.Delete(HistoryGarbageTests.HistoryKey(2));
        Assert.Throws<Replica.StateDamagedException>(() => Walk(store.Commit().Stored(), KeyRange.All, 3));
    }

    [Theory]
    [InlineData("ca cb", true)]
    [InlineData("ca cc", false)]
    [InlineData("ca", false)]
    [InlineData("ca db", false)]
    public void Advancing_finds_only_the_current_record_of_that_key(string keys, bool isFound)
    {
        using var engine = new MemoryEngine();
        Array.ForEach(keys.Split(' '), key => engine.Batch.Put(B(key).Span, []));
        engine.Commit();
        using IEngineIterator iterator = engine.OpenView().OpenIterator();
        iterator.Seek([]);
        Assert.Equal(isFound, MvccReader.AdvanceTo(iterator, "b"u8));
    }

    [Theory]
    [InlineData(4, 9, "3 -4")]
    [InlineData(9, 9, "3 -4 5")]
    [InlineData(9, 1, "3")]
    public void Changes_end_at_the_last_revision_or_when_the_visitor_has_enough(long through, int limit, string expected)
    {
        List<long> found = [];
        MvccReader.ForEachChange(With("a b -a c").Engine.OpenView(), 3, through, (at, isDeletion, _) =>
        {
            found.Add(isDeletion ? -at.Main : at.Main);
            return found.Count < limit;
        });
        Assert.Equal(expected, string.Join(' ', found));
    }

    [Fact]
    public void Looking_for_a_long_key_allocates_no_buffer()
    {
        using var engine = new MemoryEngine();
        using IEngineView view = engine.OpenView();
        using IEngineIterator iterator = view.OpenIterator();
        KeyRange range = Keys(new string('k', 20_000), "");
        long bytes = ThreadCosts.AllocatedWhenWarm(() =>
        {
            for (int i = 0; i < 50; i++)
            {
                Assert.Null(MvccReader.Current(view, range.Key.Span, withValue: true));
                Assert.Null(MvccReader.VersionAt(iterator, range.Key.Span, 1));
                MvccReader.SeekCurrent(iterator, range);
            }
        });
        Assert.InRange(bytes, 0, 20_000);
    }
}
