using Google.Protobuf;
using Veche.Api;
using Veche.Store.Mvcc;
using Veche.Store.Tests.Engine;
using static Veche.Store.Tests.Mvcc.WriterHarness;

namespace Veche.Store.Tests.Mvcc;

/// <summary>What a batch keeps in memory, and what it reads.</summary>
public sealed class MvccWriterBatchTests
{
    [Fact]
    public void A_batch_begins_with_the_sums_of_the_stored_record()
    {
        MvccWriter writer = new WriterHarness().Writer;
        writer.Begin(new StoreMeta(default, 9, 8, 7, 600, 5, 0, 0) { HistoryBytes = 400 });
        Assert.Equal((9L, 8L, 600L, 5L, 400L), (writer.Revision, writer.CompactRevision, writer.DataBytes, writer.Keys, writer.HistoryBytes));
    }

    /// <summary>The change counts 400 bytes, its key twice, and the previous value: 407.</summary>
    [Theory]
    [InlineData(814, false, true)]
    [InlineData(813, true, true)]
    [InlineData(407, true, true)]
    [InlineData(406, true, false)]
    public void A_batch_is_full_beyond_half_its_limit_and_keeps_nothing_beyond_all_of_it(long maxHeldBytes, bool isFull, bool keeps)
    {
        WriterHarness store = With("ab", "old");
        store.Writer.MaxHeldBytes = maxHeldBytes;
        store.Change("ab");
        Assert.Equal(isFull, store.Writer.IsFull);
        Assert.Equal(keeps, Assert.Single(store.Writer.Events.Revisions).Events is not null);
        Assert.Equal(keeps, store.Commit().Recent.TryGet("ab"u8, out _));
        Assert.False(store.Writer.IsFull);
    }

    [Fact]
    public void A_small_batch_caches_its_large_values_and_a_large_batch_empties_the_cache()
    {
        WriterHarness store = new WriterHarness(valueCacheBytes: 16 << 20).Change("a", Large).Change("b");
        Assert.True(store.Writer.HasReferences);
        byte[] reference = store.Commit().Engine.Pairs(KeyLayout.Current)[0].Value;
        Assert.False(store.Writer.HasReferences);
        Assert.Equal(reference, store.Recent.RecordOf("a"u8).ToArray());
        byte[] target = new byte[ValueReference.FullLength(reference)];
        Assert.True(store.Caches.Values.TryCopy(reference, target));

        store.Writer.MaxHeldBytes = 0;
        Assert.False(store.Change("b").Commit().Caches.Values.TryCopy(reference, target));
    }

    [Theory]
    [InlineData(long.MaxValue, 1, 0)]
    [InlineData(0, 1, 1)]
    [InlineData(0, 2, 1)]
    public void Only_a_large_batch_reads_a_kept_value_again_in_place_of_holding_it(long maxHeldBytes, int puts, int reads)
    {
        WriterHarness store = new WriterHarness(maxHeldBytes).Change("a", Large).Commit();
        for (int i = 0; i < puts; i++)
        {
            store.Writer.Put(new() { Key = B("a"), IgnoreValue = true });
        }

        store.Engine.Calls.Clear();
        Assert.Equal(Large, store.Writer.Current(B("a"), withValue: true)!.Value.ToStringUtf8());
        Assert.Equal(reads, store.Engine.CountOf("get h"));
    }

    [Fact]
    public void A_key_that_is_compared_and_then_put_is_read_once_and_not_at_all_in_the_next_batch()
    {
        WriterHarness store = With("a", Large);
        store.Recent.Clear();
        ByteString key = B("a");
        store.Writer.Current(key, withValue: false);
        store.Writer.Put(new() { Key = key });
        Assert.Equal(["get c"], store.Engine.Calls);

        Assert.Equal(2, store.Commit().Writer.Current(key, withValue: true)!.Version);
        Assert.Empty(store.Engine.Calls);
    }

    [Theory]
    [InlineData(long.MaxValue, "b", 1, 6)]
    [InlineData(0, "bb", 2, 8)]
    public void A_count_uses_known_spans_after_deletions_that_are_small_or_find_nothing(long maxHeldBytes, string deletedFrom, long revoked, long count)
    {
        var store = new WriterHarness(maxHeldBytes);
        store.Writer.SetLease(1, 5);
        store.Writer.SetLease(2, 5);
        store.Change("a", lease: 1).Change("b c d e f g h").Commit();
        store.Caches.Keys.KeysPerSpan = 2;
        store.Stored().Count(Keys("a", "z"), store.Meta.Revision);

        store.Change("z").Writer.DeleteRange(new() { Key = B(deletedFrom), RangeEnd = B("c") });
        store.Writer.Revoke(new() { ID = revoked });
        store.Engine.Calls.Clear();
        Assert.Equal(count, store.Writer.Count(Keys("a", "z"), store.Writer.Revision));
        Assert.InRange(store.Engine.CountOf("next c"), 0, 2);
    }

    [Theory]
    [InlineData(true, long.MaxValue, 4)]
    [InlineData(true, 0, 1)]
    [InlineData(false, long.MaxValue, 0)]
    public void A_write_reads_previous_values_only_while_its_answer_is_wanted_and_fits(bool isWanted, long budgetBytes, int reads)
    {
        // One such value always fits.
        WriterHarness store = With("a b c d", new string('v', 40 << 10));
        store.Writer.AnswersAreWanted = isWanted;
        store.Writer.Budget.Reset(budgetBytes);
        object answer = store.Writer.Transact(Txn(DeleteOp("a", "c", prevKv: true), PutOp("c", prevKv: true), RangeOp("d"), Nested(PutOp("e"), DeleteOp("d"))));
        Assert.Equal(reads, store.Engine.CountOf("get h"));
        Assert.Equal(!isWanted, ReferenceEquals(answer, UnwantedAnswers.Txn));
        Assert.Equal("c e", store.KeysNow());
    }

    [Theory]
    [InlineData("m c x", "c", "x\0")]
    [InlineData("c x m", "c", "x\0")]
    [InlineData("x m c", "c", "x\0")]
    public void Of_a_large_revision_only_the_range_of_its_keys_is_kept(string keys, string first, string end)
    {
        var store = new WriterHarness(maxHeldBytes: 500);
        store.Writer.Transact(Txn([.. keys.Split(' ').Select(static key => PutOp(key))]));
        BatchEvents events = store.Change("-m").Writer.Events;
        Assert.Equal(
            [(2L, first, end), (3L, "m", "m\0")],
            events.Revisions.Select(static one => (one.Revision, one.Keys.Key.ToStringUtf8(), one.Keys.End!.ToStringUtf8())));
        Assert.All(events.Revisions, static one => Assert.Null(one.Events));
        Assert.Equal((3L, 1L), (events.Puts, events.Deletions));
        store.Commit();
        Assert.Equal((0L, 0L), (events.Puts, events.Deletions));
    }

    [Fact]
    public void Every_event_has_what_its_key_was_before_the_revision_even_in_a_large_batch_that_keeps_all()
    {
        WriterHarness store = new WriterHarness(maxHeldBytes: 0).Change("a b").Commit();
        store.Writer.Events.KeepsAll = true;
        store.Writer.Transact(Txn(PutOp("a"), PutOp("a"), PutOp("b"), DeleteOp("b"), PutOp("c"), PutOp("c")));
        store.Writer.Transact(Txn(PutOp("a"), PutOp("a")));
        Assert.Equal(
            [2L, 2, 3, 3, 0, 0, 4, 4],
            store.Writer.Events.Revisions.SelectMany(static one => one.Events!).Select(static told => told.Previous?.ModRevision ?? 0));
    }

    [Theory]
    [InlineData(70, 1, 64)]
    [InlineData(2, 64, 2)]
    [InlineData(2, 65, 0)]
    public void A_bounded_number_of_short_lists_of_events_is_used_again(int revisions, int length, int reused)
    {
        var events = new BatchEvents();
        List<object> Fill()
        {
            events.Clear();
            for (int i = 1; i <= revisions * length; i++)
            {
                events.Add(Event.Types.EventType.Put, new KeyValue(), default, isBatchLarge: false);
                if (i % length == 0)
                {
                    events.EndRevision(i);
                }
            }

            Assert.All(events.Revisions, one => Assert.Equal(length, one.Events!.Count));
            return [.. events.Revisions.Select(static one => one.Events!)];
        }

        Assert.Equal(reused, Fill().Intersect(Fill()).Count());
    }

    [Theory]
    [InlineData(4000, true)]
    [InlineData(4100, false)]
    public void The_table_of_changed_keys_is_kept_only_after_a_small_batch(int count, bool isKept)
    {
        var changes = new BatchChanges();
        ByteString[] keys = [.. Enumerable.Range(0, count).Select(static i => B($"{i}"))];
        long bytes = ThreadCosts.AllocatedWhenWarm(() =>
        {
            Array.ForEach(keys, key => changes.Set(key, default));
            changes.Clear();
        });
        Assert.Equal(isKept, bytes < 50_000);
    }

    [Fact]
    public void A_walk_ends_among_the_keys_that_the_batch_has_put()
    {
        MvccWriter writer = With("c").Change("a b d").Writer;
        Assert.Equal(B("a"), Assert.Single(Walk(writer, KeyRange.All, writer.Revision, limit: 1)).Key);
    }

    [Fact]
    public void A_range_of_one_recently_written_key_reads_nothing()
    {
        WriterHarness store = With("a");
        store.Writer.Transact(Txn(RangeOp("a")));
        Assert.Empty(store.Engine.Calls);
    }
}
