using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Auth;
using Veche.Store.Mvcc;
using Veche.Store.Standby;
using Veche.Store.Tests.Auth;
using static Veche.Store.Tests.PlainRequests;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests;

/// <summary>What every way of reading refuses and counts, and what the store estimates before a write.</summary>
public sealed class StoreReadRuleTests
{
    /// <summary>The memory of a key of two bytes without a value.</summary>
    private const int KeyBytes = 10 + AnswerBudget.OverheadBytes;

    private readonly TracedHome _home = new();
    private readonly StoreHarness _store;

    public StoreReadRuleTests() => _store = _home.Open();

    private KeyValueStore Store => _store.Store;

    [Fact]
    public void Only_the_revisions_from_the_compacted_to_the_current_one_can_be_read()
    {
        _store.DoAll([PutOf("k", "1"), PutOf("k", "2")]);
        _store.Compact(2);
        foreach ((long revision, StoreError? error) in new (long, StoreError?)[] { (1, StoreErrors.Compacted), (2, null), (4, StoreErrors.FutureRevision) })
        {
            AssertEveryRead(error, AllKeys(revision));
            Assert.Equal(error, RefusalOf(() => Store.HashHistory(revision, out _, out _)));
        }
    }

    [Fact]
    public void Every_read_checks_the_caller_while_authentication_is_on()
    {
        var later = new Caller { User = "root", Revision = 99 };
        AssertEveryRead(null, AllKeys(), later);
        using StoreHarness source = AuthCommands.Enabled();
        TracedHome.Install(source, _store).As("root", PutOf("x", "1"));
        foreach (RangeRequest request in (RangeRequest[])[AllKeys(), new() { Key = B("x") }])
        {
            AssertEveryRead(AuthErrors.OldRevision, request, later);
            AssertEveryRead(AuthErrors.PermissionDenied, request, source.By("alice"));
            AssertEveryRead(null, request, source.By("root"));
        }
    }

    [Fact]
    public void A_superseded_primary_shows_no_keys()
    {
        _store.Put("k", "1");
        ChangeRole(_store, new() { Follow = new() { Source = new(), IsSuperseded = true, RollbackAfter = 1 } });
        AssertEveryRead(StandbyErrors.Fenced, AllKeys());
        AssertEveryRead(StandbyErrors.Fenced, new RangeRequest { Key = B("k") });
        Assert.Empty(Store.Report(new() { After = 1 }).Revisions);
    }

    [Fact]
    public void A_transaction_that_writes_is_no_read()
    {
        Assert.Throws<ArgumentException>("request", () => Store.ReadTransaction(Else(PutOp("a"))));
    }

    [Fact]
    public void A_key_that_was_just_written_is_read_without_the_engine()
    {
        _store.Put("k", "1");
        Assert.Equal(0, _home.Engine.ReadsOf(() => Assert.Equal("k=1", _store.Keys("k"))));
    }

    [Fact]
    public void Requests_and_changed_keys_are_counted()
    {
        _store.DoAll([new() { Txn = Puts("k", 7) }, new() { Txn = Then(DeleteOp("k0", "k5")) }]);
        _store.DoAll([GrantOf(1), GrantOf(2), GrantOf(3), GrantOf(4), GrantOf(4), RevokeOf(1), RevokeOf(1)]);
        AssertEveryRead(null, AllKeys());
        StoreCounters counted = Store.Counters;
        long[] counts = [counted.Puts, counted.Deletions, counted.Ranges, counted.Transactions, counted.LeasesGranted, counted.LeasesRevoked];
        Assert.Equal([7, 5, 2, 3, 4, 1], counts);
    }

    [Theory]
    [InlineData(KeyBytes, 9999)]
    [InlineData(9999, KeyBytes)]
    public void An_answer_beyond_the_lowest_limit_is_refused_unless_the_caller_has_set_a_bound(long own, long others)
    {
        _store.DoAll([GrantOf(1), PutOf("k0", "1", lease: 1), PutOf("k1", "1", lease: 1)]);
        KeyValueStore store = _home.Open(own).Store;
        store.LimitAnswers(others);
        var read = new Command { Txn = Then(ReadOp(AllKeys())) };
        Func<long, object?>[] reads =
        [
            bound => store.RangeWithin(bound, AllKeys()), bound => store.RangeWithin(long.MaxValue, bound, AllKeys(), null),
            bound => store.ReadTransactionWithin(bound, read.Txn), bound => store.KeysWithin(bound, 1), bound => store.EstimateAnswerBytes(read, bound),
        ];
        Assert.All(reads, static one => Assert.Equal(StoreErrors.AnswerTooLarge(KeyBytes), RefusalOf(() => one(long.MaxValue))));
        Assert.All(reads, static one => Assert.Null(one(9999)));
    }

    [Fact]
    public void A_retry_needs_no_memory_for_its_answer()
    {
        _store.DoAll([OpenOf(7), InSession(7, 1, new() { Txn = Puts("k", 2) })]);
        Command deletion = new() { DeleteRange = new() { Key = B("k"), RangeEnd = B("l"), PrevKv = true } };
        Assert.Equal(0, Store.EstimateAnswerBytes(InSession(7, 1, deletion)));
        Assert.Equal(2 * KeyBytes, Store.EstimateAnswerBytes(InSession(7, 2, deletion)));
    }

    [Theory]
    [InlineData("root", true)]
    [InlineData("alice", false)]
    public void An_estimate_tells_nothing_about_forbidden_keys(string user, bool isTold)
    {
        using StoreHarness store = AuthCommands.Enabled();
        store.As("root", PutOf("x", "1"));
        Command deletion = new() { DeleteRange = new() { Key = B("x"), PrevKv = true }, Caller = store.By(user) };
        Assert.Equal((isTold, isTold), (store.Store.EstimateAnswerBytes(deletion) > 0, store.Store.DeletesMoreThan(0, deletion)));
    }

    /// <summary>Each key counts four times, and 130 bytes more.</summary>
    [Theory]
    [InlineData(134, true)]
    [InlineData(134 + 138 - 1, true)]
    [InlineData(134 + 138, false)]
    public void The_deletions_of_a_command_are_summed(long maxBytes, bool isMore)
    {
        _store.DoAll([GrantOf(1), PutOf("a", "1", lease: 1), PutOf("bb", "1", lease: 1), PutOf("c", "1")]);
        Command[] commands =
        [
            RevokeOf(1), new() { DeleteRange = DeleteOp("a", "c").RequestDeleteRange },
            new() { Txn = Then(PutOp("c"), DeleteOp("a"), NestedOp(Else(DeleteOp("bb")))) },
        ];
        Assert.All(commands, command => Assert.Equal(isMore, Store.DeletesMoreThan(maxBytes, command)));
        Assert.Equal((4 * Store.UsedBytes) + (3 * 130), Store.MaxDeletionBytes);
    }

    [Fact]
    public void The_hash_of_the_history_does_not_depend_on_what_has_been_reclaimed()
    {
        _store.DoAll([PutOf("b", "1"), PutOf("c", "1"), new() { Txn = Then(PutOp("a", 1), PutOp("a", 2), DeleteOp("b", "d")) }, PutOf("b", "2")]);
        _store.Compact(5);
        _store.Put("d", "1");
        uint[] Hashes() => [Store.HashHistory(5, out _, out _), Store.HashHistory(6, out _, out _)];
        uint[] before = Hashes();
        Assert.False(Store.ReclaimSlice(1000));
        Assert.Equal(before, Hashes());
    }

    [Fact]
    public void The_hash_up_to_a_revision_stays_when_a_compacted_key_is_overwritten()
    {
        _store.Put("a", "1");
        _store.Compact(2);
        uint before = Store.HashHistory(2, out _, out _);
        _store.Put("a", "2");
        Assert.Equal(before, Store.HashHistory(2, out _, out _));
    }

    private void AssertEveryRead(StoreError? expected, RangeRequest request, Caller? caller = null)
    {
        Action[] reads =
        [
            () => Store.Range(request, caller),
            () => Store.OpenRange(request, caller).Dispose(),
            () => Store.OpenRangeMessage(request, caller).Dispose(),
            () => Store.ReadTransaction(Then(ReadOp(request)), caller),
            () => Store.OpenTransactionMessage(Then(ReadOp(request)), caller).Dispose(),
        ];
        Assert.All(reads, read => Assert.Equal(expected, RefusalOf(read)));
        Assert.Equal(0, _home.Engine.OpenReaders);
    }
}
