using Veche.Api;
using Veche.Store.Leases;
using Veche.Store.Mvcc;
using static Veche.Store.Tests.Mvcc.WriterHarness;

namespace Veche.Store.Tests.Mvcc;

public sealed class MvccWriterLeaseTests : ILeaseObserver
{
    private readonly WriterHarness _store = new();
    private readonly List<string> _told = [];

    private MvccWriter Writer => _store.Writer;

    [Theory]
    [InlineData(0, 5, false)]
    [InlineData(1, 0, false)]
    [InlineData(1, 1, true)]
    [InlineData(-1, RequestLimits.MaxLeaseTtlSeconds, true)]
    [InlineData(1, RequestLimits.MaxLeaseTtlSeconds + 1, false)]
    public void A_grant_needs_an_id_and_a_ttl_within_the_limits(long id, long ttl, bool isGranted)
    {
        object expected = isGranted ? new LeaseGrantResponse { Header = new() { Revision = 1 }, ID = id, TTL = ttl } : StoreErrors.LeaseTtlTooLarge;
        Assert.Equal(expected, Writer.Grant(new() { ID = id, TTL = ttl }));
        Assert.Equal(isGranted, Writer.HasLease(id));
    }

    [Fact]
    public void Changes_of_leases_are_stored_and_told_once_and_in_order()
    {
        Array.ForEach([1, 2, 3], id => Writer.Grant(new() { ID = id, TTL = 10 }));
        Assert.Same(StoreErrors.LeaseExists, Writer.Grant(new() { ID = 1, TTL = 20 }));
        Assert.Equal("granted 1 for 10, granted 2 for 10, granted 3 for 10, term 7", Commit());

        Assert.Same(StoreErrors.DecidedInAnotherTerm, Checkpoint(term: 5, (1, 1)));
        Assert.Same(StoreErrors.DecidedInAnotherTerm, Writer.Expire(new() { ID = 1 }, decidedInTerm: 5, term: 6));
        Checkpoint(term: 6, (9, 1), (1, 4), (2, 11), (3, -1));
        Writer.Expire(new() { ID = 3 }, decidedInTerm: 6, term: 6);
        Assert.Same(StoreErrors.LeaseNotFound, Writer.Revoke(new() { ID = 3 }));
        Assert.Equal("1 has 4 in term 6, 2 has 10 in term 6, 3 has 0 in term 6, revoked 3, term 7", Commit());

        Writer.RefreshLeases();
        Assert.Equal("granted 1 for 10, term 7", Commit());
    }

    [Fact]
    public void A_standby_corrects_ttls_and_drops_only_leases_without_keys()
    {
        Writer.SetLease(1, 0);
        Writer.SetLease(1, 8);
        Writer.SetLease(1, 8);
        Writer.SetLease(2, long.MaxValue);
        _store.Change("a", lease: 1);
        Array.ForEach([1L, 2, 3], Writer.DropLease);
        Assert.Equal("granted 1 for 1, granted 1 for 8, granted 2 for 9000000000, revoked 2, term 7", Commit());
    }

    [Fact]
    public void A_lease_has_no_keys_that_a_large_batch_has_deleted()
    {
        Writer.SetLease(1, 5);
        _store.Change("a b c", lease: 1).Commit().Writer.MaxHeldBytes = 0;
        Writer.Transact(Txn(DeleteOp("a", "c")));
        Assert.Equal([B("c")], Writer.KeysOf(1, KeyRange.All));
    }

    [Theory]
    [InlineData("j", 11)]
    [InlineData("-i", 9)]
    public void The_cached_newest_key_of_a_lease_ends_with_the_very_next_revision(string change, long newest)
    {
        long? Newest() => _store.Caches.Leases.NewestKey(new OpenState(_store.Engine.OpenView(), Writer.Revision, 0, null!, _store.Caches), 1);
        Writer.SetLease(1, 5);
        _store.Change("a b c d e f g h i", lease: 1).Commit();
        Assert.Equal(10, Newest());
        _store.Change(change, lease: 1).Commit();
        Assert.Equal(newest, Newest());
    }

    void ILeaseObserver.Granted(LeaseRecord lease) => _told.Add($"granted {lease.Id} for {lease.RemainingSeconds}");

    void ILeaseObserver.Checkpointed(LeaseRecord lease, long term) => _told.Add($"{lease.Id} has {lease.RemainingSeconds} in term {term}");

    void ILeaseObserver.Revoked(long id) => _told.Add($"revoked {id}");

    void ILeaseObserver.AppliedThrough(long term) => _told.Add($"term {term}");

    void ILeaseObserver.Reset(IReadOnlyList<LeaseRecord> leases, long term) => _told.Add("reset");

    private object Checkpoint(ulong term, params (long Id, long Seconds)[] leases)
    {
        var request = new Veche.Api.Commands.LeaseCheckpoint { Term = term };
        request.Leases.Add(leases.Select(static one => new Veche.Api.Commands.LeaseCheckpoint.Types.Item { Id = one.Id, RemainingSeconds = one.Seconds }));
        return Writer.Checkpoint(request, term: 6);
    }

    private string Commit()
    {
        _told.Clear();
        Writer.TellLeases(this, appliedTerm: 7);
        _store.AssertSums(_store.Commit().Meta);
        Assert.Equal(_store.Leases.ToList(), _store.Engine.Pairs(KeyLayout.Lease).Select(static pair => LeaseKeys.Decode(pair.Key, pair.Value)));
        return string.Join(", ", _told);
    }
}
