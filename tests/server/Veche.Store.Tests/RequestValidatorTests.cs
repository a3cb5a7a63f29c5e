using Veche.Api;
using Veche.Api.Commands;
using static Veche.Store.Tests.PlainRequests;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests;

/// <summary>What can be said of a request without the state.</summary>
public sealed class RequestValidatorTests
{
    private static readonly RequestLimits Limits = new();

    [Fact]
    public void A_scan_takes_only_the_order_of_keys_and_no_filter()
    {
        (RangeRequest Request, StoreError? Error)[] cases =
        [
            (new(AllKeys()) { SortOrder = RangeRequest.Types.SortOrder.Ascend }, null),
            (new(AllKeys()) { SortOrder = RangeRequest.Types.SortOrder.Descend }, StoreErrors.SortedScan),
            (new(AllKeys()) { SortOrder = (RangeRequest.Types.SortOrder)3 }, StoreErrors.InvalidSortOption),
            (new(AllKeys()) { SortTarget = (RangeRequest.Types.SortTarget)5 }, StoreErrors.InvalidSortOption),
            (new(AllKeys()) { MinModRevision = 1 }, StoreErrors.FilteredScan),
            (new(AllKeys()) { MaxModRevision = 1 }, StoreErrors.FilteredScan),
            (new(AllKeys()) { MinCreateRevision = 1 }, StoreErrors.FilteredScan),
            (new(AllKeys()) { MaxCreateRevision = 1 }, StoreErrors.FilteredScan),
        ];
        Assert.All(cases, static one => Assert.Equal(one.Error, RequestValidator.CheckScan(one.Request)));
    }

    [Fact]
    public void Every_operation_of_both_branches_is_checked()
    {
        (RequestOp Operation, StoreError? Error)[] cases =
        [
            (PutOp(string.Empty), StoreErrors.EmptyKey),
            (DeleteOp(string.Empty), StoreErrors.EmptyKey),
            (ReadOp(new()), StoreErrors.EmptyKey),
            (NestedOp(new TxnRequest(Else()) { Compare = { new Compare() } }), StoreErrors.EmptyKey),
            (new(), StoreErrors.KeyNotFound),
            (new() { RequestPut = new() { Key = B("b"), IgnoreValue = true, Value = B("v") } }, StoreErrors.ValueProvided),
            (new() { RequestPut = new() { Key = B("b"), IgnoreLease = true, Lease = 1 } }, StoreErrors.LeaseProvided),
            (new() { RequestPut = new() { Key = B("b"), IgnoreValue = true, Lease = 1 } }, null),
            (new() { RequestPut = new() { Key = B("b"), IgnoreLease = true, Value = B("v") } }, null),
            (PutOp("a"), StoreErrors.DuplicateKey),
        ];
        foreach ((RequestOp operation, StoreError? error) in cases)
        {
            Assert.Equal(error, RequestValidator.Check(Then(PutOp("a"), operation), Limits));
            Assert.Equal(error, RequestValidator.Check(new TxnRequest { Success = { PutOp("a") }, Failure = { PutOp("a"), operation } }, Limits));
            Assert.Equal(error, RequestValidator.Check(Then(NestedOp(Else(PutOp("a"), operation))), Limits));
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_request_may_reach_each_limit_but_not_pass_it(int beyond)
    {
        void Check(StoreError error, StoreError? actual) => Assert.Equal(beyond == 0 ? null : error, actual);
        Check(StoreErrors.LeaseTtlTooLarge, RequestValidator.Check(new LeaseGrantRequest { TTL = 9_000_000_000 + beyond }));
        Check(StoreErrors.RequestTooLarge, RequestValidator.Check(PutOp("a").RequestPut, new RequestLimits { MaxRequestBytes = 3 - beyond }));
        Check(StoreErrors.RequestTooLarge, RequestValidator.Check(DeleteOp("a").RequestDeleteRange, new RequestLimits { MaxRequestBytes = 3 - beyond }));
        Check(StoreErrors.RequestTooLarge, RequestValidator.Check(Then(PutOp("a")), new RequestLimits { MaxRequestBytes = 7 - beyond }));
        TxnRequest deep = Enumerable.Range(1, 48 + beyond).Aggregate(Then(), static (inner, _) => Then(NestedOp(inner)));
        Check(StoreErrors.NestedTooDeep, RequestValidator.Check(deep, Limits));
        TxnRequest[] wide =
        [
            Puts("k", 128 + beyond), Else(Puts("k", 128 + beyond).Success), Then(PutOp("a"), NestedOp(Puts("k", 126 + beyond))),
            new() { Compare = { Enumerable.Repeat(new Compare { Key = B("a") }, 128 + beyond) } },
        ];
        Assert.All(wide, request => Check(StoreErrors.TooManyOperations, RequestValidator.Check(request, Limits)));
    }

    [Theory]
    [InlineData("a", "\0", true)]
    [InlineData("a", "\0a", false)]
    [InlineData("a", "b", false)]
    [InlineData("b", "b", false)]
    [InlineData("b", "b\0", true)]
    public void A_deletion_meets_a_put_only_within_its_range(string key, string end, bool meets)
    {
        RequestOp deletion = DeleteOp(key, end);
        Assert.Equal(meets, RequestValidator.ChangesKeyTwice(Then(deletion, PutOp("b"))));
        Assert.Equal(meets, RequestValidator.ChangesKeyTwice(Else(NestedOp(Then(PutOp("b"))), NestedOp(Else(deletion)))));
    }

    [Fact]
    public void A_put_that_keeps_a_value_is_found_in_either_nested_branch()
    {
        RequestOp keeping = new() { RequestPut = new() { Key = B("b"), IgnoreValue = true } };
        Assert.Equal(StoreErrors.DuplicateKey, RequestValidator.Check(Then(DeleteOp("a", "\0"), NestedOp(Else(keeping))), Limits));
        Assert.Null(RequestValidator.Check(Then(DeleteOp("a", "\0"), NestedOp(Else(PutOp("b")))), Limits));
    }

    [Fact]
    public void One_operation_anywhere_decides_whether_a_transaction_only_reads_and_is_serializable()
    {
        RequestOp local = ReadOp(new RangeRequest { Serializable = true });
        foreach ((RequestOp one, bool reads, bool isLocal) in new[] { (local, true, true), (ReadOp(new()), true, false), (PutOp("a"), false, false) })
        {
            TxnRequest[] requests = [Then(local, one), Else(local, one)];
            TxnRequest nested = Then(NestedOp(Else(one)));
            Assert.Equal((reads, false), (RequestValidator.IsReadOnly(nested), RequestValidator.IsSerializable(nested)));
            Assert.All(requests, request => Assert.Equal((reads, isLocal), (RequestValidator.IsReadOnly(request), RequestValidator.IsSerializable(request))));
        }
    }

    [Fact]
    public void A_command_costs_what_its_dearer_branch_may_add()
    {
        var both = new TxnRequest { Success = { PutOp("a") }, Failure = { PutOp("a", 9), DeleteOp("b"), NestedOp(Then(PutOp("c"))) } };
        Command[] commands = [PutOf("ab", "cde"), GrantOf(1), RevokeOf(1), new() { Txn = both }];
        Assert.Equal([261L, 64, 0, 266 + 257], commands.Select(RequestCost.Of));
    }

    /// <summary>The tag 42 is that of a member's attributes, FA01 that of the caller, and 0A that of a put.</summary>
    [Theory]
    [InlineData("4200", true)]
    [InlineData("4200FA0100", true)]
    [InlineData("FA0100", false)]
    [InlineData("42000A00", false)]
    [InlineData("4000", false)]
    [InlineData("42", false)]
    [InlineData("4201", false)]
    [InlineData("4280", false)]
    [InlineData("4200C2", false)]
    [InlineData("4280808080808080808000", true)]
    [InlineData("428080808080808080808000", false)]
    public void A_witness_gets_only_a_well_formed_command_about_members(string hex, bool isIncluded)
    {
        Assert.Equal(isIncluded, WitnessCommands.Include(Convert.FromHexString(hex)));
    }
}
