using Veche.Api;
using Veche.Store.Mvcc;
using static Veche.Api.Compare.Types;
using static Veche.Store.Tests.Mvcc.WriterHarness;

namespace Veche.Store.Tests.Mvcc;

public sealed class TransactionBranchTests
{
    [Theory]
    [InlineData(CompareResult.Equal, false, true, false)]
    [InlineData(CompareResult.NotEqual, true, false, true)]
    [InlineData(CompareResult.Greater, true, false, false)]
    [InlineData(CompareResult.Less, false, false, true)]
    public void Each_field_is_compared_with_a_smaller_an_equal_and_a_larger_operand(CompareResult result, bool smaller, bool equal, bool larger)
    {
        WriterHarness store = With("z z z a z z");
        store.Writer.SetLease(20, 5);
        store.Change("a", Large + "5", lease: 20).Commit();
        foreach ((int offset, bool holds) in new[] { (-1, smaller), (0, equal), (1, larger) })
        {
            Compare[] compares =
            [
                new() { Target = CompareTarget.Version, Version = 2 + offset },
                new() { Target = CompareTarget.Create, CreateRevision = 5 + offset },
                new() { Target = CompareTarget.Mod, ModRevision = 8 + offset },
                new() { Target = CompareTarget.Lease, Lease = 20 + offset },
                new() { Target = CompareTarget.Value, Value = B($"{Large}{5 + offset}") },
            ];
            Assert.All(compares, one => Assert.Equal(holds, Holds(store, new Compare(one) { Key = B("a"), Result = result })));
            Assert.All(compares, one => Assert.Equal(holds, Holds(store, new Compare(one) { Key = B("a"), RangeEnd = B("b"), Result = result })));
        }
    }

    [Fact]
    public void Every_compare_must_hold_for_every_key_and_a_missing_key_has_no_value()
    {
        WriterHarness store = With("a b b c");
        static Compare Version(string key, string end, long version) => new() { Key = B(key), RangeEnd = B(end), Version = version };
        Assert.True(Holds(store, Version("a", "", 1), Version("x", "z", 0)));
        Assert.False(Holds(store, Version("a", "", 1), Version("x", "z", 1)));
        Assert.False(Holds(store, Version("a", "z", 1)));
        Assert.False(Holds(store, new Compare { Key = B("x"), Target = CompareTarget.Value }));
    }

    [Fact]
    public void Of_several_refusals_the_client_gets_the_one_that_etcd_gives()
    {
        MvccWriter writer = With("a").Writer;
        var put = new PutRequest { Key = B("x"), IgnoreValue = true, Lease = 9 };
        Assert.Same(StoreErrors.LeaseNotFound, writer.Put(put));
        Assert.Same(StoreErrors.KeyNotFound, writer.Transact(Txn(RangeOp("a", revision: 3), Nested(new RequestOp { RequestPut = put }))));
        Assert.Same(StoreErrors.KeyNotFound, writer.Put(new() { Key = B("x"), IgnoreLease = true }));
        Assert.Same(StoreErrors.FutureRevision, writer.Transact(Txn(PutOp("b"), Nested(RangeOp("a", revision: 3)))));
        Assert.Equal(2, writer.Revision);
    }

    [Fact]
    public void A_transaction_sorts_when_a_chosen_branch_sorts_several_keys()
    {
        static bool Sorts(params RequestOp[] operations) => Transaction.Choose(Txn(operations), With("").Stored()).Sorts();
        RequestOp sorted = RangeOp("a", "z"), single = RangeOp("a");
        sorted.RequestRange.SortOrder = single.RequestRange.SortOrder = RangeRequest.Types.SortOrder.Descend;
        Assert.True(Sorts(single, sorted));
        Assert.True(Sorts(single, Nested(sorted)));
        Assert.False(Sorts(single, RangeOp("a", "z"), Nested(single)));
    }

    [Fact]
    public void A_reader_and_the_writer_give_the_same_nested_answer_and_the_reader_none_beyond_its_budget()
    {
        WriterHarness store = With("a");
        var range = new ResponseOp { ResponseRange = new() { Header = new() { Revision = 2 }, Count = 1, Kvs = { store.Writer.Current(B("a"), true)! } } };
        var nested = new ResponseOp { ResponseTxn = new() { Header = new(), Succeeded = true, Responses = { range } } };
        var expected = new TxnResponse { Header = new() { Revision = 2 }, Succeeded = true, Responses = { range, nested } };
        TxnRequest request = Txn(RangeOp("a"), Nested(RangeOp("a")));
        Assert.Equal(expected, store.Writer.Transact(request));
        Assert.Equal(expected, Transaction.Choose(request, store.Stored()).ReadWithin(new AnswerBudget(400), store.Stored()));
        Assert.Null(Transaction.Choose(request, store.Stored()).ReadWithin(new AnswerBudget(200), store.Stored()));
    }

    private static bool Holds(WriterHarness store, params Compare[] compares) => Transaction.Choose(new() { Compare = { compares } }, store.Stored()).Succeeded;
}
