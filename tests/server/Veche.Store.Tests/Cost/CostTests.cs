using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Backups;
using Veche.Store.Leases;
using Veche.Store.Tests.Auth;
using static Veche.Api.Commands.LeaseCheckpoint.Types;
using static Veche.Api.Compare.Types;
using static Veche.Api.RangeRequest.Types;
using static Veche.Store.Tests.Cost.GrownStore;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests.Cost;

/// <summary>
/// What each call and option may cost (docs/design/store.md): the same limits hold in a <see cref="GrownStore"/> and in one with ten times as much of
/// everything else.
/// </summary>
[Trait("Category", "Slow")]
public sealed class CostTests(CostTests.Costs costs) : IClassFixture<CostTests.Costs>
{
    private const int Small = 1000;
    private const int Large = 10 * Small;

    /// <summary>A count walks over the span of 512 keys at each end of its range.</summary>
    private const int Edges = 1100;

    private static readonly string LargeValue = new('v', ValueBytes);

    private static readonly Dictionary<string, Row> Table = new()
    {
        ["get"] = new(s => s.Get("many/000007"), Records: 2),
        ["get, missing"] = new(s => s.Get("queue/000007"), Records: 1),
        ["get, keys only"] = new(s => s.Get("many/000007", r => r.KeysOnly = true), Records: 1),
        ["get, past"] = new(s => s.Get("hot", r => r.Revision = s.Late - 500), Records: 3),
        ["get, past, missing"] = new(s => s.Get("queue/y", r => r.Revision = s.Early), Records: 3),
        ["list"] = new(s => s.Get("few/"), Records: 45, Values: 20),
        ["list, keys only"] = new(s => s.Get("few/", r => r.KeysOnly = true), Records: 25),
        ["list, past"] = new(s => s.Get("few/", r => r.Revision = s.Early), Records: 90, Values: 40),
        ["list, past, many versions"] = new(s => s.Get("h/", r => r.MergeFrom(new RangeRequest { RangeEnd = B("i"), Revision = s.Late - 500 })), Records: 40),
        ["list, beside deleted keys"] = new(s => s.Get("queue-", r => r.RangeEnd = B("queue.")), Records: 3),
        ["list, refused as too large"] = new(s => Assert.Throws<StoreException>(() => s.Get("many/")), Records: 110, Values: 20),
        ["list, stream"] = new(s => ReadPiece(s, Prefix("many/")), Records: 25, Values: 11),
        ["page"] = new(s => s.Get("many/", r => r.Limit = 10), Records: Edges, Values: 10),
        ["page, past"] = new(s => s.Get("many/", r => r.MergeFrom(new RangeRequest { Limit = 10, Revision = s.Previous })), Records: Edges, Values: 10),
        ["page, sent in pieces"] = new(s => s.Send(s.Store.OpenRangeMessage(Prefix("many/", r => r.Limit = 100), s.User)), Records: 200 + Edges, Values: 100),
        ["page, filtered"] = new(s => s.Get("many/", r => r.MergeFrom(new RangeRequest { Limit = 1, MinModRevision = 2 })), Records: Edges),
        ["count"] = new(s => Assert.Equal(s.Size, s.Get("many/", r => r.CountOnly = true).Count), Records: Edges),
        ["count, past"] = new(s => s.Get("many/", r => r.MergeFrom(new RangeRequest { CountOnly = true, Revision = s.Previous })), Records: Edges),
        ["count, deleted keys"] = new(s => s.Get("queue/", r => r.CountOnly = true), Records: 5),
        ["first key"] = new(s => s.Get("many/", First(SortTarget.Key, SortOrder.Ascend)), Records: Edges),
        ["last key"] = new(s => s.Get("many/", First(SortTarget.Key, SortOrder.Descend)), Records: 2 * Edges, Values: 200),
        ["first key, deleted keys"] = new(s => s.Get("queue/", First(SortTarget.Key, SortOrder.Ascend)), Records: 5),
        ["last key, deleted keys"] = new(s => s.Get("queue/", First(SortTarget.Key, SortOrder.Descend)), Records: 5),
        ["oldest key, deleted keys"] = new(s => s.Get("queue/", First(SortTarget.Create, SortOrder.Ascend)), Records: 5),
        ["oldest key"] = new(s => s.Get("many/", First(SortTarget.Create, SortOrder.Ascend)), Records: 5, WalksKeys: true),
        ["newest key"] = new(s => s.Get("many/", First(SortTarget.Mod, SortOrder.Descend)), Records: 5, WalksKeys: true),
        ["highest version"] = new(s => s.Get("many/", First(SortTarget.Version, SortOrder.Descend)), Records: 5, WalksKeys: true),
        ["smallest value"] = new(s => s.Get("few/", First(SortTarget.Value, SortOrder.Ascend)), Records: 45, Values: 20),
        ["changed since"] = new(s => s.Get("many/", r => r.MinModRevision = s.Late), Records: 5, WalksKeys: true),
        ["changed before"] = new(s => s.Get("many/", r => r.MaxModRevision = 2), Records: 5, WalksKeys: true),
        ["created since"] = new(s => s.Get("many/", r => r.MinCreateRevision = s.Late), Records: 5, WalksKeys: true),
        ["created before"] = new(s => s.Get("many/", r => r.MaxCreateRevision = 2), Records: 5, WalksKeys: true),
        ["put"] = new(s => s.Do(PutOf("written", LargeValue)), Records: 1),
        ["put, previous"] = new(s => s.Do(PutOf("written", LargeValue, prevKv: true)), Records: 2),
        ["put, same value and lease"] = new(s => s.Do(new Command { Put = new() { Key = B("leased/000001"), IgnoreValue = true, IgnoreLease = true } }), Records: 2),
        ["put, on a large lease"] = new(s => s.Do(PutOf("leased/000002", "x", LargeLease)), Records: 3),
        ["delete"] = new(s => PutAndDelete(s, "trash/1", prevKv: false), Records: 2),
        ["delete, prefix"] = new(s => PutAndDelete(s, "trash/", prevKv: false), Records: 4),
        ["delete, prefix, previous"] = new(s => PutAndDelete(s, "trash/", prevKv: true), Records: 5),
        ["delete, deleted keys"] = new(s => s.Do(new Command { DeleteRange = new() { Key = B("queue/"), RangeEnd = B("queue/y") } }), Records: 2),
        ["txn, compare a key"] = new(s => s.Do(new Command { Txn = IfExists("many/000007") }), Records: 1),
        ["txn, compare a prefix"] = new(s => s.Do(new Command { Txn = IfExists("many/") }), Records: 5, WalksKeys: true),
        ["txn, compare values"] = new(s => s.Do(Comparing("few/", new() { Target = CompareTarget.Value, Value = B("x") })), Records: 45, Values: 40),
        ["txn, compare a lease"] = new(s => s.Do(Comparing("leased/000007", new() { Target = CompareTarget.Lease, Lease = 0 })), Records: 1),
        ["txn, compare a creation"] = new(s => s.Do(Comparing("many/000007", new() { Target = CompareTarget.Create, CreateRevision = 0 })), Records: 1),
        ["txn, compare a change"] = new(s => s.Do(Comparing("hot", new() { Target = CompareTarget.Mod, ModRevision = 0 })), Records: 1),
        ["txn, nested"] = new(s => s.Do(new Command { Txn = new() { Success = { new RequestOp { RequestTxn = PutAndGet(Prefix("hot")).Txn } } } }), Records: 2),
        ["txn, put and past"] = new(s => s.Do(PutAndGet(Prefix("hot", r => r.Revision = s.Late - 500))), Records: 4),
        ["txn, judged"] = new(s => s.Store.EstimateAnswerBytes(new Command(PutAndGet(Prefix("few/"))) { Caller = s.User }), Records: 25),
        ["txn, read only"] = new(s => s.Store.ReadTransaction(new() { Success = { new RequestOp { RequestRange = Prefix("few/") } } }, s.User), Records: 45, Values: 20),
        ["txn, put and page"] = new(s => s.Do(PutAndGet(Prefix("many/", r => r.Limit = 1))), Records: Edges),
        ["txn, put and count"] = new(s => s.Do(PutAndGet(Prefix("many/", r => r.CountOnly = true))), Records: Edges),
        ["txn, lock"] = new(s => s.Do(PutAndGet(Prefix("queue/", First(SortTarget.Create, SortOrder.Ascend)))), Records: 6),
        ["lease, grant, attach, list and revoke"] = new(Register, Records: 15),
        ["lease, keep alive"] = new(s => Assert.Null(s.Store.CheckKeep(s.User, LargeLease)), Records: 2),
        ["lease, listed"] = new(s => Assert.Null(s.Store.CheckLeaseVisible(s.User, LargeLease)), Records: 2),
        ["user, change"] = new(s => s.Do(new Command { Auth = AuthCommands.ChangePassword("user1", "other") }, "root"), Records: 0),
        ["lease, time to live"] = new(s => Assert.NotNull(s.Store.FindLease(LargeLease)), Records: 0),
        ["lease, inherited from etcd"] = new(s => Assert.NotNull(s.Store.NewestKeyOf(LargeLease)), Records: 0),
        ["lease, checkpoint"] = new(s => s.Do(new Command { LeaseCheckpoint = new() { Term = 1, Leases = { new Item { Id = LargeLease } } } }), Records: 0),
        ["lease, expire"] = new(Expire, Records: 15),
        ["user, log in"] = new(s => s.Do(new Command { Auth = AuthCommands.Issue("app", s.Store.Auth.Revision) }), Records: 0),
        ["user and role, add, grant, revoke and delete"] = new(ChangeUsers, Records: 0),
        ["session, open, write, retry, ask and close"] = new(UseSession, Records: 6),
        ["alarm, raise and disarm"] = new(RaiseAndDisarm, Records: 2),
        ["member, publish"] = new(s => s.Do(new Command { Member = new() { Id = 1, Name = "m1" } }), Records: 8),
        ["status"] = new(s => Assert.True(s.Store.SizeBytes > 0 && s.Store.UsedBytes > 0 && s.Store.Keys > 0), Records: 0),
        ["standby, fetch"] = new(s => Assert.Single(s.Store.Report(new() { After = s.Previous }).Revisions), Records: 10),
        ["hash of the history"] = new(s => s.Store.HashHistory(0, out _, out _), Records: 0, WalksStore: true),
        ["hash of the database"] = new(s => Back(s, static backup => backup.Hash()), Records: 0, WalksStore: true),
        ["snapshot for a client"] = new(s => Back(s, static backup => backup.WriteTo(Stream.Null)), Records: 0, WalksStore: true),
        ["snapshot for a member or an archive"] = new(Capture, Records: 0, WalksStore: true),
        ["check of the state"] = new(CheckState, Records: 1000, Values: 20),
        ["flush"] = new(s => s.Store.Flush(), Records: 0),
        ["watch, event, progress and cancel"] = new(s => s.WatchBesideOthers(), Records: 3),
        ["usage"] = new(s => s.Store.MeasureUsage(new() { Prefix = B("few/") }, default), Records: 45),
        ["watch, from now"] = new(s => s.Watch("many/", 0), Records: 0),
        ["watch, resume a quiet prefix"] = new(s => Assert.Equal(0, s.Watch("quiet/", s.Early)), Records: 10, IsCold: true),
        ["watch, resume a key"] = new(s => Assert.Equal(1, s.Watch("few/000001", s.Early)), Records: 15, IsCold: true),
        ["watch, resume a prefix"] = new(s => Assert.Equal(20, s.WatchFew()), Records: 80, Values: 20, IsCold: true),
        ["watch, resume, previous"] = new(s => s.WatchFew(r => r.PrevKv = true), Records: 250, Values: 40, IsCold: true),
        ["watch, resume, fragments"] = new(s => s.WatchFew(r => r.Fragment = true), Records: 80, Values: 20, IsCold: true),
        ["watch, resume, filtered"] = new(s => s.WatchFew(r => r.Filters.Add(WatchCreateRequest.Types.FilterType.Noput)), Records: 80, IsCold: true),
        // The walk passes up to 32 changes that other rows have made, before it turns to the index.
        ["watch, resume, many versions"] = new(s => Assert.Equal(1, s.Watch("hot", s.Late)), Records: 32 + 30, IsCold: true),
        ["watch, resume, many versions, previous"] = new(s => Assert.Equal(100, s.Watch("hot", s.Late - 99, r => r.PrevKv = true)), Records: 250, IsCold: true),
        ["watch, resume a large prefix after another"] = new(s => Assert.Equal(0, s.Watch("many/", s.Middle + 1)), Records: 5),
    };

    public static TheoryData<string> Calls => [.. Table.Keys];

    [Theory]
    [MemberData(nameof(Calls))]
    public void A_call_costs_no_more_when_everything_else_grows_tenfold(string call)
    {
        Row row = Table[call];
        foreach ((int size, Counts counts) in costs.Of[call])
        {
            int keys = row.WalksKeys ? size : 0;
            var limit = new Counts(row.Records + keys, 30 + (2 * row.Values) + (keys / 100), (256 << 10) + (row.Values * ValueBytes));
            if (row.WalksStore)
            {
                limit = new Counts(20 * size, size, (2 << 20) + (1000 * size));
            }

            Assert.True(
                counts.Records <= limit.Records && counts.Blocks <= limit.Blocks && counts.Bytes <= limit.Bytes,
                $"at size {size}: {counts}, but the limit is {limit}");
        }
    }

    /// <summary>The keys that the index shows as deleted are not looked for among the current records, where each seek would pass all later tombstones.</summary>
    [Theory]
    [InlineData(Small)]
    [InlineData(Large)]
    public void A_list_of_keys_that_were_deleted_since_reads_each_a_few_times_however_small_its_windows(int size)
    {
        using var store = new GrownStore(size);
        long before = store.Store.CurrentRevision;
        store.Do(new Command { DeleteRange = new() { Key = B("many/"), RangeEnd = B("many0") } });
        store.Store.Flush();
        RangeMessage message = store.Store.OpenRangeMessage(Prefix("many/", r => r.Revision = before), store.User);
        message.MaxBeginningBytes = 0;
        Assert.InRange(store.Home.Measure(() => store.Send(message)).Records, size, 16 * size);
    }

    [Fact]
    public void A_list_of_values_that_were_written_last_reads_only_their_keys()
    {
        using var store = new GrownStore(Small, valueCacheBytes: 16 << 20);
        long BlocksOf(bool keysOnly) =>
            store.Home.Measure(() => store.Send(store.Store.OpenRangeMessage(Prefix("many/", r => r.KeysOnly = keysOnly), store.User))).Blocks;
        BlocksOf(keysOnly: true);
        Assert.Equal(BlocksOf(keysOnly: true), BlocksOf(keysOnly: false));
    }

    [Fact]
    public void A_list_that_fits_the_cache_reads_no_file_again()
    {
        using var store = new GrownStore(Large, cacheBytes: 64 << 20);
        void List() => store.Send(store.Store.OpenRangeMessage(Prefix("many/", static r => r.Limit = 100), store.User));
        void GetAll() => Assert.All(Enumerable.Range(0, Large), i => Assert.Single(store.Get($"many/{i:D6}").Kvs));
        Assert.InRange(store.Home.Measure(GetAll, keepsCache: true).Blocks, Large / 10, Large / 5);
        List();
        Assert.Equal(0, store.Home.Measure(List, keepsCache: true).Blocks);
    }

    [Theory]
    [InlineData(Small)]
    [InlineData(Large)]
    public void A_count_of_the_past_costs_what_has_changed_since(int size)
    {
        using var store = new GrownStore(size);
        long before = store.Store.CurrentRevision;
        void Count() => Assert.Equal(size, store.Get("many/", r => r.MergeFrom(new RangeRequest { CountOnly = true, Revision = before })).Count);
        Count();
        for (int i = 0; i < size; i += size / 20)
        {
            store.Do(PutOf($"many/{i:D6}a", "x"));
            store.Do(PutOf($"many/{i:D6}b", "x"));
            store.Do(PutOf($"many/{i:D6}b", "y"));
            store.Do(PutOf($"other/{i:D6}", "x"));
            store.Do(new Command { DeleteRange = new() { Key = B($"many/{i:D6}") } });
        }

        Assert.InRange(store.Home.Measure(Count).Records, 1, 100 + (2 * Edges));
    }

    [Fact]
    public void A_queue_costs_the_same_however_many_keys_it_has_had()
    {
        using var store = new GrownStore(Small);
        void Take(int from, int count)
        {
            for (int i = from; i < from + count; i++)
            {
                store.Do(PutOf($"jobs/{i:D6}", "x"));
                store.Do(new Command { DeleteRange = new() { Key = store.Get("jobs/", First(SortTarget.Key, SortOrder.Ascend)).Kvs[0].Key } });
            }
        }

        Take(0, 2000);
        Assert.InRange(store.Home.Measure(() => Take(2000, 200)).Records / 200, 1, 64);

        // The counts do see deleted keys in files: the first walk steps over them.
        Assert.InRange(store.Home.Measure(() => store.Get("queue/")).Records, Small, 2 * Small);
    }

    [Theory]
    [InlineData(Small)]
    [InlineData(Large)]
    public void A_compaction_costs_what_has_changed_since_the_last(int size)
    {
        using var store = new GrownStore(size);
        void Compact()
        {
            store.Do(PutOf("many/000007", LargeValue));
            PutAndDelete(store, "trash/1", prevKv: false);
            store.Do(new Command { Compact = new() { Revision = store.Store.CurrentRevision } }, "root");
            Assert.False(store.Store.ReclaimSlice(int.MaxValue));
        }

        Compact();
        Assert.True(store.Store.IsCollectionDue);
        Assert.InRange(store.Home.Measure(Compact).Records, 1, 30);
        Assert.False(store.Store.IsCollectionDue);

        // The garbage of many small compactions is collected.
        Assert.Contains(Enumerable.Range(0, size / 50), _ =>
        {
            Compact();
            return store.Store.IsCollectionDue;
        });
    }

    [Theory]
    [InlineData("list, past")]
    [InlineData("oldest key")]
    [InlineData("page, sent in pieces")]
    [InlineData("txn, read only")]
    [InlineData("watch, resume, previous")]
    [InlineData("hash of the history")]
    [InlineData("snapshot for a client")]
    public void A_put_and_a_keep_alive_complete_while_a_reader_is_stopped_in_the_engine(string call)
    {
        using var store = new GrownStore(Small);
        long before = store.Store.CurrentRevision;
        void Write()
        {
            store.Do(PutOf("leased/000002", "x", LargeLease));
            Assert.Null(store.Store.CheckKeep(store.User, LargeLease));
        }

        store.Home.AtNextMove = () => Task.Factory.StartNew(Write, default, TaskCreationOptions.LongRunning, TaskScheduler.Default).Wait(Never);
        Table[call].Run(store);
        Assert.Equal(before + 1, store.Store.CurrentRevision);
    }

    [Fact]
    public void The_leader_keeps_no_memory_for_past_renewals_and_revoked_leases()
    {
        const long Second = 1_000_000_000;
        var lessor = new Lessor();
        lessor.Promote(nowNs: 0, extensionNs: 0, term: 0);
        lessor.Granted(new LeaseRecord(1, 100, 100));
        lessor.Granted(new LeaseRecord(2, 50, 50));
        List<long> expired = [];
        for (long now = 0; now < 20_000; now++)
        {
            lessor.Granted(new LeaseRecord(now + 3, 100, 100));
            lessor.TakeExpired(now, 10, expired);
            lessor.Renew(1, now);
            lessor.Revoked(now + 3);
        }

        Assert.InRange(lessor.QueuedCount, 4, 2100);
        Assert.Equal(2, Assert.Single(lessor.TakeCheckpoint(30 * Second)!.Leases).Id);
        lessor.TakeExpired(100 * Second, 10, expired);
        Assert.Equal([2], expired);
        lessor.TakeExpired(101 * Second, 10, expired);
        Assert.Equal([2, 1], expired.Distinct());
    }

    private static Action<RangeRequest> First(SortTarget target, SortOrder order) =>
        request => request.MergeFrom(new RangeRequest { Limit = 1, SortTarget = target, SortOrder = order });

    private static TxnRequest IfExists(string prefix) =>
        new() { Compare = { new Compare { Key = B(prefix), RangeEnd = Prefix(prefix).RangeEnd, Result = CompareResult.Greater, Version = 0 } } };

    private static Command PutAndGet(RangeRequest range) =>
        new() { Txn = new TxnRequest { Success = { new RequestOp { RequestPut = PutOf("written", "x").Put }, new RequestOp { RequestRange = range } } } };

    private static void PutAndDelete(GrownStore store, string prefix, bool prevKv)
    {
        store.Do(PutOf("trash/1", LargeValue));
        store.Do(new Command { DeleteRange = new() { Key = B(prefix), RangeEnd = Prefix(prefix).RangeEnd, PrevKv = prevKv } });
    }

    private static void ReadPiece(GrownStore store, RangeRequest request)
    {
        using RangeScan scan = store.Store.OpenRange(request, store.User);
        scan.Next(10 * ValueBytes);
    }

    private static void Register(GrownStore store)
    {
        store.Do(new Command { LeaseGrant = new() { ID = -1, TTL = 60 } });
        store.Do(PutOf("service", "x", lease: -1));
        Assert.Single(store.Store.KeysOf(-1));
        store.Do(new Command { LeaseRevoke = new() { ID = -1 } });
    }

    private static Command Comparing(string prefix, Compare compare) =>
        new() { Txn = new() { Compare = { new Compare(compare) { Key = B(prefix), RangeEnd = Prefix(prefix).RangeEnd, Result = CompareResult.NotEqual } } } };

    private static void Expire(GrownStore store)
    {
        store.Do(new Command { LeaseGrant = new() { ID = -2, TTL = 60 } });
        store.Do(PutOf("service", "x", lease: -2));
        store.Do(new Command { LeaseRevoke = new() { ID = -2 }, ExpiredInTerm = 1 });
    }

    private static void ChangeUsers(GrownStore store)
    {
        AuthCommand[] commands =
        [
            AuthCommands.AddUser("new"), AuthCommands.AddRole("new"), AuthCommands.GrantRole("new", "new"),
            AuthCommands.Grant("new", Permission.Types.Type.Read, "a"), AuthCommands.Revoke("new", "a"), AuthCommands.RevokeRole("new", "new"),
            AuthCommands.DeleteRole("new"), AuthCommands.DeleteUser("new"), AuthCommands.Disable(), AuthCommands.Enable(),
        ];
        Array.ForEach(commands, command => store.Do(new Command { Auth = command }, "root"));
    }

    private static void UseSession(GrownStore store)
    {
        long id = store.Store.CurrentRevision;
        var put = new Command(PutOf("written", "x")) { SessionId = id, SessionSequence = 1 };
        store.Do(new Command { Session = new() { Open = new() { Id = id } } });
        store.Do(put);
        store.Do(put);
        Assert.NotNull(store.Store.FindOutcome(id, 1, store.User));
        store.Do(new Command { Session = new() { Close = new() { Id = id } } });
    }

    private static void RaiseAndDisarm(GrownStore store)
    {
        store.Do(new Command { Alarm = new() { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = 1, Alarm = AlarmType.Nospace } }, "root");
        store.Do(new Command { Alarm = new() { Action = AlarmRequest.Types.AlarmAction.Deactivate, MemberID = 1, Alarm = AlarmType.Nospace } }, "root");
    }

    private static void Back(GrownStore store, Action<StoreBackup> use)
    {
        using StoreBackup backup = store.Store.OpenBackup("3.5.0");
        use(backup);
    }

    private static void Capture(GrownStore store)
    {
        using Replica.IStateImage image = store.Store.Capture();
        image.WriteTo(Stream.Null);
    }

    private static void CheckState(GrownStore store)
    {
        Store.Integrity.StateCheck? check = null;
        store.Store.StateChecked = given => check = given;
        store.Do(new Command { StateHash = new() { Check = new() { From = B("cmany/"), MaxBytes = 10 * ValueBytes } } });
        using (check)
        {
            check!.Compute(0, 0);
        }
    }

    /// <summary>Each call changes the store for the next, so they run in the table's order. That of the tests depends on the path of the assembly.</summary>
    public sealed class Costs
    {
        private readonly Lazy<ILookup<string, (int, Counts)>> _measured = new(static () =>
            Measure(Small).Concat(Measure(Large)).ToLookup(static one => one.Call, static one => (one.Size, one.Counts)));

        internal ILookup<string, (int Size, Counts Counts)> Of => _measured.Value;

        private static IEnumerable<(string Call, int Size, Counts Counts)> Measure(int size)
        {
            using var store = new GrownStore(size);
            foreach ((string call, Row row) in Table)
            {
                // The first call after a start may count spans, and find deleted keys.
                Counts first = store.Home.Measure(() => row.Run(store));

                // Another revision, so that no count of a page is remembered.
                store.Do(PutOf("tick", "x"));
                Counts counts = store.Home.Measure(() => row.Run(store));
                yield return (call, size, row.IsCold ? first with { Bytes = counts.Bytes } : counts);
            }
        }
    }

    /// <param name="Run">The call.</param>
    /// <param name="Records">The limit of <see cref="Counts.Records"/>.</param>
    /// <param name="Values">The large values that it may read; they set the limits of blocks and bytes.</param>
    /// <param name="WalksKeys">It may also look at each key of "many/", but neither read its value nor allocate for it.</param>
    /// <param name="IsCold">The limits hold for the first call.</param>
    /// <param name="WalksStore">Its answer is the store. It may read each record twice, but allocate no copy of the values.</param>
    private sealed record Row(Action<GrownStore> Run, int Records, int Values = 1, bool WalksKeys = false, bool IsCold = false, bool WalksStore = false);
}
