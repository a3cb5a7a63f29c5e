using Veche.Api;
using Veche.Store.Mvcc;
using static Veche.Store.Tests.Mvcc.WriterHarness;

namespace Veche.Store.Tests.Mvcc;

public sealed class AnswerBudgetTests
{
    /// <summary>Two key-values, each with 4 bytes of payload, 8 encoded, and 168 in memory.</summary>
    [Theory]
    [InlineData(336, 0, 8, true)]
    [InlineData(335, 0, 8, false)]
    [InlineData(336, 0, 7, false)]
    [InlineData(0, 16, 8, true)]
    [InlineData(0, 15, 8, false)]
    public void Each_limit_holds_to_the_byte_for_each_answer(long maxBytes, long minEncodedBytes, long maxPayloadBytes, bool fits)
    {
        var record = new CurrentRecord(new KeyValue { Key = B("k"), Value = B("abc") });
        var budget = new AnswerBudget(1) { MinEncodedBytes = minEncodedBytes, MaxPayloadBytes = maxPayloadBytes };
        for (int answer = 0; answer < 2; answer++)
        {
            budget.Reset(maxBytes);
            Assert.True(budget.TryTake(record));
            Assert.Equal(fits, budget.TryTake(record));
            Assert.Equal(336, budget.UsedBytes);
        }
    }

    [Fact]
    public void An_estimate_counts_what_a_write_answers_and_leaves_out_ranges_that_it_has_deleted()
    {
        WriterHarness store = With("a b c d", Large);
        long each = store.Engine.Pairs(KeyLayout.History)[0].Value.Length + AnswerBudget.OverheadBytes;
        long Estimate(params RequestOp[] operations)
        {
            var budget = new AnswerBudget(4 * each) { OnlyMeasures = true };
            new AnswerEstimate(store.Stored(), budget).Add(Transaction.Choose(Txn(operations), store.Stored()));
            return budget.UsedBytes;
        }

        Assert.Equal(0, Estimate(PutOp("a"), DeleteOp("b", "z"), RangeOp("a", revision: 99)));
        Assert.Equal(4 * each, Estimate(PutOp("a", prevKv: true), DeleteOp("b", "d", prevKv: true), Nested(RangeOp("d"))));
        Assert.Equal(2 * each, Estimate(DeleteOp("b", "d"), RangeOp("b", "c"), RangeOp("c", "z")));
        Assert.InRange(Estimate(PutOp("y"), RangeOp("x", "z")), 1, each);
        Assert.Equal(3 * each, Estimate(DeleteOp("a", "z"), RangeOp("a", "z", revision: 4)));

        // It stops at the first key-value that does not fit.
        Assert.Equal(5 * each, Estimate(RangeOp("a", "z"), RangeOp("a", "z"), RangeOp("a", "z")));
        Assert.Equal(0, store.Engine.CountOf("get h"));
    }
}
