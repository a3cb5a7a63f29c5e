using Veche.Api.Replication;
using Veche.Store.Standby;
using Veche.Store.Tests.Auth;
using static Veche.Store.Tests.PlainRequests;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests;

/// <summary>What a store reports to a standby, keeps for it, and saves before it drops its own data.</summary>
public sealed class StoreAsSourceTests
{
    private readonly TracedHome _home = new();
    private readonly StoreHarness _store;

    public StoreAsSourceTests() => _store = _home.Open();

    private KeyValueStore Store => _store.Store;

    [Theory]
    [InlineData(0, false, false, 0)]
    [InlineData(2, true, false, 0)]
    [InlineData(3, false, false, 2)]
    [InlineData(4, false, true, 1)]
    [InlineData(5, false, true, 0)]
    [InlineData(6, false, false, 0)]
    public void A_report_begins_at_or_after_the_floor_of_the_history(long after, bool isCompacted, bool hasFingerprint, int revisions)
    {
        _store.DoAll([.. Enumerable.Repeat(PutOf("a", "1"), 4)]);
        _store.Compact(3);
        Store.Tidy();
        SourceReport report = Store.Report(new FetchRequest { After = after, MaxBytes = 1000, WantsInventory = true });
        Assert.Equal((5L, 3L, after is >= 3 and <= 5), (report.Revision, report.CompactRevision, report.HasInventory));
        Assert.Equal((isCompacted, hasFingerprint, revisions), (report.IsCompacted, report.Fingerprint != 0, report.Revisions.Count));
    }

    [Theory]
    [InlineData(1, true, "2", 0, false)]
    [InlineData(1000, false, "2 3", 0, true)]
    [InlineData(1000, true, "1 2 3", 3, true)]
    public void Only_a_complete_report_has_the_inventory_and_the_users(int maxBytes, bool wantsInventory, string leases, long keys, bool hasUsers)
    {
        _store.DoAll([GrantOf(1), GrantOf(2), GrantOf(3), PutOf("a", "1", lease: 2), PutOf("b", "1", lease: 3), PutOf("c", "1", lease: 3)]);
        SourceReport report = Store.Report(new FetchRequest { After = 1, MaxBytes = maxBytes, WantsInventory = wantsInventory, AuthRevision = 99 });
        Assert.Equal((leases, keys, hasUsers), (string.Join(' ', report.Leases.Select(static lease => lease.Id)), report.Keys, report.Users is not null));
        Assert.Null(Store.Report(new FetchRequest { After = 4, AuthRevision = Store.Auth.Revision }).Users);
    }

    [Fact]
    public void A_fingerprint_is_computed_once_for_each_state()
    {
        var request = new FetchRequest { After = 2 };
        _store.Txn(Puts("k", 10));
        Store.Report(request);
        Assert.Equal(1, _home.Engine.ReadsOf(() => Store.Report(request)));
        using StoreHarness source = InMemory();
        source.Put("other", "1");
        TracedHome.Install(source, _store);
        Assert.Equal(source.Store.Report(request).Fingerprint, Store.Report(request).Fingerprint);
    }

    [Fact]
    public void A_standby_holds_back_a_new_pass_of_tidying_but_not_one_that_has_begun()
    {
        _store.DoAll([.. Enumerable.Repeat(PutOf("a", "1"), 9)]);
        _store.Compact(8);
        Store.KeepsHistoryAfter = 7;
        Assert.Equal((false, false, 0L), (Store.NeedsTidying, Store.ReclaimSlice(1), Store.HistoryFloor));
        Store.KeepsHistoryAfter = 8;
        Assert.Equal((true, true, 8L), (Store.NeedsTidying, Store.ReclaimSlice(1), Store.HistoryFloor));
        _store.Compact(10);
        Assert.True(Store.ReclaimSlice(1000));
        Assert.Equal((false, 8L, 8L), (Store.NeedsTidying, Store.ReclaimedRevision, Store.HistoryFloor));
    }

    [Theory]
    [InlineData(2, 2, true, "2")]
    [InlineData(1, 0, true, "1")]
    [InlineData(0, 0, true, "")]
    [InlineData(1, 0, false, "")]
    public void Revisions_that_the_source_may_lack_are_offered_before_a_copy(int puts, long rollbackAfter, bool mayReplace, string expected)
    {
        List<long> offered = [];
        Store.RollingBack = offered.Add;
        _store.DoAll([GrantOf(1), .. Enumerable.Repeat(PutOf("a", "1"), puts)]);
        var source = new RemoteCluster { MayReplace = mayReplace };
        ChangeRole(_store, new() { Follow = new() { Source = source, IsSuperseded = true, NeedsCopy = true, RollbackAfter = rollbackAfter } });
        ChangeRole(_store, new() { BeginCopy = new() });
        Assert.Equal((expected, 0L, 0), (string.Join(' ', offered), Store.Keys, Store.LeaseCount));
        Assert.Equal(StandbyErrors.Copying, RefusalOf(() => Store.OpenBackup("3.5.0")));
    }

    [Theory]
    [InlineData(2, 0L)]
    [InlineData(3, null)]
    public void A_key_is_known_to_be_new_only_if_the_history_is_whole_from_the_fork_on(long compacted, long? expected)
    {
        _store.DoAll([PutOf("a", "1"), PutOf("b", "1")]);
        _store.Delete("a");
        _store.Compact(compacted);
        Store.Tidy();
        List<(long, bool, long?)> changes = [];
        Store.ReadRolledBack(2, change => changes.Add((change.Revision, change.IsDeletion, change.ModRevisionAtFork)));
        Assert.Equal([(3, false, expected), (4, true, 2)], changes);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Any_client_keeps_a_lease_alive_whose_keys_are_all_from_before_the_cutover(bool isAuthEnabled, bool sourceAccepted)
    {
        using StoreHarness store = isAuthEnabled ? AuthCommands.Enabled() : InMemory();
        Assert.All([GrantOf(1), GrantOf(2), GrantOf(3), PutOf("a", "1", lease: 1)], command => Assert.IsNotType<StoreError>(store.As("root", command)));
        ChangeRole(store, new() { Follow = new() { Source = new(), IsSuperseded = true, History = { new Epoch() } } });
        ChangeRole(store, new() { Promote = new() { Bump = 1, AcceptsAnyKeepAlive = sourceAccepted } });
        store.As("root", PutOf("b", "1", lease: 2));
        Assert.Equal([isAuthEnabled && sourceAccepted, false, false], Enumerable.Range(1, 3).Select(lease => store.Store.AcceptsAnyKeepAlive(lease)));
    }

    [Fact]
    public void A_request_from_the_future_leaves_no_fingerprint_behind()
    {
        Store.Report(new FetchRequest { After = 2 });
        _store.Put("a", "1");
        Assert.NotEqual(0UL, Store.Report(new FetchRequest { After = 2 }).Fingerprint);
    }
}
