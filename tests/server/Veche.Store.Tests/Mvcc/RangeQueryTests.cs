using Veche.Api;
using Veche.Store.Mvcc;
using Veche.Store.Tests.Cost;
using Veche.Store.Tests.Engine;
using static Veche.Api.RangeRequest.Types;
using static Veche.Store.Tests.Mvcc.WriterHarness;

namespace Veche.Store.Tests.Mvcc;

public sealed class RangeQueryTests
{
    [Fact]
    public void An_answer_is_given_exactly_when_it_fits_and_is_measured_alike()
    {
        var random = new Random(1);
        var store = new WriterHarness();
        store.Caches.Keys.KeysPerSpan = 3;
        for (int i = 0; i < 40; i++)
        {
            store.Change(RangeModel.Key(random), $"{random.Next(2)}{Large[..random.GetItems([0, 62, 63, 300, 300, 1024], 1)[0]]}{random.Next(3)}");
        }

        Event[] history = [.. store.Writer.Events.Revisions.Select(static one => one.Events![0].ToEvent(withPrevious: false))];
        CommittedKeyValues source = store.Commit().Stored();
        for (int i = 0; i < 400; i++)
        {
            RangeRequest request = RangeModel.Request(random, 1, source.Revision);
            request.SortTarget = i % 4 == 0 ? SortTarget.Value : request.SortTarget;
            RangeResponse expected = RangeModel.Answer(request, history, source.Revision);
            long bytes = expected.Kvs.Sum(static kv => kv.CalculateSize() + AnswerBudget.OverheadBytes);
            AnswerBudget exact = new(bytes), measuring = new(bytes) { OnlyMeasures = true }, small = new(bytes - 1);

            Assert.Equal(expected, RangeQuery.Run(request, source, exact, store.Caches.Pages));
            Assert.Empty(RangeQuery.Run(request, source, measuring).Kvs);
            RangeQuery.Run(request, source, small);
            Assert.Equal((bytes, bytes, false, bytes > 0), (exact.UsedBytes, measuring.UsedBytes, exact.IsExceeded, small.IsExceeded));
        }
    }

    [Theory]
    [InlineData(SortOrder.None, 0, 1)]
    [InlineData(SortOrder.Descend, 0, 1)]
    [InlineData(SortOrder.Descend, 100, 7)]
    public void A_walk_ends_when_its_answer_cannot_fit_whatever_follows(SortOrder order, long limit, int steps)
    {
        // The budget holds one of these key-values, or seven of the smallest.
        WriterHarness store = With("a b c d e f g h i j", Large);
        var budget = new AnswerBudget(1250);
        RangeQuery.Run(new(All()) { SortOrder = order, Limit = limit, MinModRevision = 1 }, store.Stored(), budget);
        Assert.Equal((true, steps, 0), (budget.IsExceeded, store.Engine.CountOf("next c"), store.Engine.CountOf("get h")));
    }

    [Fact]
    public void No_value_is_read_for_a_key_a_count_or_an_answer_with_too_much_payload()
    {
        WriterHarness store = With("a b", Large);
        Run(store, new() { Key = B("a"), KeysOnly = true });
        Run(store, new() { Key = B("a"), CountOnly = true });
        var budget = new AnswerBudget(long.MaxValue) { MaxPayloadBytes = 2000 };
        RangeQuery.Run(new(All()) { SortOrder = SortOrder.Descend }, store.Stored(), budget);
        Assert.Equal((true, 0), (budget.IsExceeded, store.Engine.CountOf("get h")));
    }

    [Theory]
    [InlineData(64, 0, 4000, false)]
    [InlineData(64, 0, 3999, true)]
    [InlineData(63, 0, 1000, false)]
    [InlineData(64, 1, 2000, false)]
    public void A_sort_reads_values_again_only_when_they_do_not_fit_and_begin_alike(int commonBytes, long limit, long budgetBytes, bool readsAgain)
    {
        var store = new WriterHarness();
        Array.ForEach(["a", "b", "c", "d"], key => store.Change(key, (Large[..commonBytes] + key).PadRight(1000)));
        RangeResponse response = Run(store.Commit(), new(KeysByValue()) { SortOrder = SortOrder.Descend, Limit = limit }, budgetBytes);
        Assert.Equal(B("d"), response.Kvs[0].Key);
        Assert.Equal(readsAgain, store.Engine.CountOf("get c") > 0);
    }

    [Fact]
    public void A_sort_always_keeps_short_values()
    {
        WriterHarness store = With("a", Large).Change("b c", Large[..64]).Commit();
        Assert.Equal([B("b"), B("c"), B("a")], Run(store, KeysByValue(), Large.Length).Kvs.Select(static kv => kv.Key));
        Assert.Equal(0, store.Engine.CountOf("get c"));
    }

    [Fact]
    public void A_sort_copies_no_value_that_is_behind_its_limit()
    {
        WriterHarness store = With("a b c d e f g h i j", new string('v', 20_000));
        Assert.InRange(ThreadCosts.AllocatedWhenWarm(() => Run(store, new(KeysByValue()) { Limit = 1 })), 0, 60_000);
    }

    [Fact]
    public void A_small_record_does_not_take_the_place_of_one_that_did_not_fit()
    {
        var budget = new AnswerBudget(500);
        RangeQuery.Run(new(All()) { SortTarget = SortTarget.Value, Limit = 1 }, With("a", Large).Change("b", "w").Commit().Stored(), budget);
        Assert.True(budget.IsExceeded);
    }

    [Fact]
    public void The_last_keys_of_a_counted_range_take_a_walk_over_their_span()
    {
        WriterHarness store = With("a b c d e f");
        store.Caches.Keys.KeysPerSpan = 2;
        Run(store, new(All()) { CountOnly = true });
        Run(store.Commit(), new(All()) { SortOrder = SortOrder.Descend, Limit = 2 });
        Assert.Equal(2, store.Engine.CountOf("next c"));
    }

    [Fact]
    public void A_page_leaves_the_count_for_the_next_unless_it_is_filtered()
    {
        WriterHarness store = With("b a c d e");
        Run(store, new(All()) { Limit = 1, MinModRevision = 3 });
        Run(store, new(All()) { Limit = 1 });
        Assert.Equal(4, Run(store.Commit(), new(All()) { Key = B("a\0"), Limit = 1 }).Count);
        Assert.Equal(["seek c", "next c"], store.Engine.Calls);
    }

    [Fact]
    public void Only_a_list_by_ascending_keys_is_in_order()
    {
        Assert.True(RangeQuery.IsInOrder(new(All()) { SortOrder = SortOrder.Ascend }));
        RangeRequest[] others = [new() { Key = B("a") }, new(All()) { CountOnly = true }, new(All()) { SortOrder = SortOrder.Descend }, KeysByValue()];
        Assert.DoesNotContain(others, RangeQuery.IsInOrder);
    }

    private static RangeRequest All() => RangeOp("a", "z").RequestRange;

    private static RangeRequest KeysByValue() => new(All()) { SortTarget = SortTarget.Value, KeysOnly = true };

    private static RangeResponse Run(WriterHarness store, RangeRequest request, long budgetBytes = long.MaxValue) =>
        RangeQuery.Run(request, store.Stored(), new AnswerBudget(budgetBytes), store.Caches.Pages);
}
