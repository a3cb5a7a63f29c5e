using Veche.Store.Mvcc;
using static Veche.Store.Tests.Mvcc.WriterHarness;

namespace Veche.Store.Tests.Mvcc;

/// <summary>What readers learn about spans, and what that saves. Each letter is a key, and a capital is one that was deleted.</summary>
public sealed class CommittedKeyValuesTests
{
    private static readonly KeyRange Letters = Keys("a", "z");

    [Theory]
    [InlineData("aBcDeF", ":?")]
    [InlineData("ABc", ":? a:0 c:?")]
    [InlineData("abCDef", ":? b+:0 e:?")]
    [InlineData("aBC", ":? a+:0 z:?")]
    public void A_walk_gives_a_run_of_deleted_keys_an_empty_span(string keys, string spans)
    {
        WriterHarness store = Filled(keys);
        for (int walk = 0; walk < 2; walk++)
        {
            Assert.Equal(keys.Where(char.IsLower), Walk(store.Stored(), Letters, store.Meta.Revision).Select(static kv => (char)kv.Key[0]));
            Assert.Equal(spans, Spans(store));
        }

        Assert.Single(Walk(store.Stored(), Letters, store.Meta.Revision, limit: 1));
    }

    [Fact]
    public void The_empty_key_is_no_part_of_the_gap_behind_it()
    {
        WriterHarness store = Filled("ABc");
        store.Writer.Bump(1);
        Walk(store.Commit().Stored(), Keys("", "z"), store.Meta.Revision);
        Assert.Equal(":? +:0 c:?", Spans(store));
    }

    [Theory]
    [InlineData("abcd", ":?")]
    [InlineData("abcde", ":? a:4 e:1 z:?")]
    [InlineData("abCDefghi", ":? a:2 e:4 i:1 z:?")]
    [InlineData("aB", ":?")]
    [InlineData("aBC", ":? a:1 z:?")]
    public void A_count_divides_a_range_by_its_keys_and_deleted_keys(string keys, string spans)
    {
        WriterHarness store = Filled(keys);
        Assert.Equal(keys.Count(char.IsLower), store.Stored().Count(Letters, store.Meta.Revision));
        Assert.Equal(spans, Spans(store));
    }

    [Theory]
    [InlineData("aa ab -b c", 1, 4, 0)]
    [InlineData("aa z", 1, 2, 0)]
    [InlineData("aa ab -b c c", 1, 0, 1)]
    [InlineData("aa ab ac", 800, 1, 1)]
    public void A_count_of_the_past_reads_the_history_unless_the_changed_spans_cost_less(string changes, int valueBytes, int historySteps, int indexSeeks)
    {
        WriterHarness store = Filled("abcdefgh");
        store.Stored().Count(Letters, 9);
        store.Change(changes, new string('v', valueBytes)).Commit();
        Assert.Equal(8, store.Stored().Count(Letters, 9));
        Assert.Equal((historySteps, indexSeeks), (store.Engine.CountOf("next h"), store.Engine.CountOf("seek i")));
    }

    [Theory]
    [InlineData(9, ":?")]
    [InlineData(10, ":? a:4 e:4 i:2 z:?")]
    public void A_count_of_the_past_divides_a_span_of_more_than_twice_the_size(long revision, string spans)
    {
        WriterHarness store = Filled("abcdefghij");
        Assert.Equal(revision - 1, store.Stored().Count(Letters, revision));
        Assert.Equal(spans, Spans(store));
    }

    [Fact]
    public void A_count_needs_no_index_when_the_view_has_the_same_keys_as_the_revision()
    {
        WriterHarness store = With("a b a");
        Assert.Equal(2, store.Stored().Count(Letters, 3));
        Assert.Equal(2, store.Change("c").Stored().Count(Letters, 4));
        Assert.Equal(0, store.Engine.CountOf("seek i"));
    }

    [Fact]
    public void An_empty_range_reads_nothing_and_one_key_takes_one_read()
    {
        WriterHarness store = With("a b");
        Assert.Empty(Walk(store.Stored(), Keys("b", "a"), 3));
        Assert.Equal(0, store.Stored().Count(Keys("b", "a"), 2));
        Assert.Single(Walk(store.Stored(), Keys("a", ""), 2));
        Assert.Equal(1, store.Stored().Count(Keys("a", ""), 2));
        Assert.Equal(["get c", "seek i"], store.Engine.Calls);
    }

    private static string Spans(WriterHarness store) => KeyCountsTests.Spans(store.Caches.Keys, store.Meta.Revision);

    private static WriterHarness Filled(string keys)
    {
        WriterHarness store = With(string.Join(' ', keys.Where(char.IsLower)));
        keys.Where(char.IsUpper).ToList().ForEach(key => store.Engine.PutDeleted($"{char.ToLowerInvariant(key)}"));
        (store.Caches.Keys.KeysPerSpan, store.Caches.Keys.MinDeletedKeys) = (4, 2);
        return store.Commit();
    }
}
