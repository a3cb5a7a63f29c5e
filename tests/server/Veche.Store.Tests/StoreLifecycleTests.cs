using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Images;
using Veche.Store.Engine;
using Veche.Store.Mvcc;
using Veche.Store.Sessions;
using static Veche.Store.Tests.PlainRequests;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests;

/// <summary>What a store finds after a restart or an install, and what it asks of its engine.</summary>
public sealed class StoreLifecycleTests
{
    private readonly TracedHome _home = new();
    private readonly StoreHarness _store;

    public StoreLifecycleTests() => _store = _home.Open();

    private KeyValueStore Store => _store.Store;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_part_of_the_state_is_there_again_and_nothing_of_the_state_before(bool installs)
    {
        _store.DoAll([GrantOf(1), GrantOf(2), OpenOf(7), PutOf("a", new string('v', 2000)), new() { Compact = new() { Revision = 2 } }]);
        _store.DoAll([new() { StateHash = new() { Check = new() } }, Downgrade("3.4"), AlarmOf(AlarmType.Nospace, 1), AlarmOf(AlarmType.Nospace, 2)]);
        ChangeRole(_store, new() { Fence = new() });
        Apply(EntryKind.Configuration, new MembershipChange { Added = { new MemberAttributes { Id = 1 }, new MemberAttributes { Id = 2 } } });
        Apply(EntryKind.Configuration, new MembershipChange { Removed = { 3, 4 } });
        Apply(EntryKind.NoOp, new MembershipChange { Removed = { 5 } });
        var other = new TracedHome();
        other.Open().DoAll([GrantOf(9), OpenOf(9), AlarmOf(AlarmType.Corrupt, 9)]);
        StoreHarness again = installs ? TracedHome.Install(_store, other.Open()) : _home.Open();

        KeyValueStore store = again.Store;
        Assert.Equal((2, 2, 2, 2), (store.LeaseCount, store.Members.Count, store.RemovedMembers.Count, store.Alarms.Count));
        Assert.Equal(("3.4", 13L, 2L, Store.Standby), (store.DowngradeTarget, store.DurableIndex, store.HistoryFloor, store.Standby));
        Assert.IsNotType<StoreError>(again.Do(new() { Session = new() { Close = new() { Id = 7 } } }));
        Assert.Equal(SessionErrors.Unknown, again.Do(new() { Session = new() { Close = new() { Id = 9 } } }));
        Assert.Equal(6, Check(again).AppliedSince);
    }

    [Fact]
    public void The_hash_of_what_was_applied_depends_on_neither_batches_nor_tidying()
    {
        Command[] commands =
        [
            PutOf("a", "1"), new() { StateHash = new() { Check = new() } }, PutOf("a", "2"), new() { Compact = new() { Revision = 3 } },
            RoleOf(_store, new() { Fence = new() }), AlarmOf(AlarmType.Nospace, 1),
        ];
        using StoreHarness whole = InMemory();
        whole.DoAll(commands);
        foreach (Command command in commands)
        {
            _store.Do(command);
            Store.Tidy();
        }

        Assert.Equal(Check(whole), Check(_home.Open()));
    }

    [Fact]
    public void One_downgrade_is_under_way_until_it_is_canceled()
    {
        Command cancel = new() { Downgrade = new() { Action = DowngradeRequest.Types.DowngradeAction.Cancel } };
        Assert.Equal(
            [null, StoreErrors.DowngradeInProgress, null, StoreErrors.NoDowngrade, StoreErrors.UnknownCommand],
            _store.DoAll([Downgrade("3.4"), Downgrade("3.3"), cancel, cancel, new() { Downgrade = new() }]).Select(static result => result as StoreError));
        Assert.Null(_home.Open().Store.DowngradeTarget);
    }

    [Theory]
    [InlineData(KeyLayout.Member, typeof(StateDamagedException))]
    [InlineData(KeyLayout.Alarm, typeof(StateDamagedException))]
    [InlineData(KeyLayout.Meta, typeof(InvalidDataException))]
    public void A_store_that_cannot_be_opened_closes_its_engine(byte kind, Type expected)
    {
        _home.Engine.Batch.Put([kind], [0xFF]);
        _home.Engine.Commit();
        Assert.Throws(expected, () => _home.Open());
        Assert.Equal(("Dispose", 0), (_home.Engine.Calls[^1], _home.Engine.OpenReaders));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_batch_that_failed_leaves_no_reader_on_the_closed_engine(bool installs)
    {
        TracedHome.Recorder engine = _home.Engine;
        _store.Put("a", "1");
        Store.Flush();
        engine.Before = static call => FailIf(call is "Commit" or "Flush");
        Assert.Throws<StateFullException>(() => _store.Delete("a", "z"));
        Action close = installs ? () => TracedHome.Install(_store, _store) : Store.Dispose;
        close();
        Assert.Equal(("Dispose", 0, installs ? 1L : 0L), (engine.Calls[^1], engine.OpenReaders, Store.DurableIndex));
    }

    [Fact]
    public void A_batch_that_fails_after_it_dropped_the_data_stops_the_store()
    {
        ChangeRole(_store, new() { Follow = new() { Source = new(), CheckedRevision = 1 } });
        Store.StateReplaced = () => _home.Engine.Before = static call => FailIf(call == "Commit");
        Assert.Throws<StateFullException>(() => ChangeRole(_store, new() { BeginCopy = new() }));
        Assert.Throws<StateDamagedException>(() => _store.Do(GrantOf(1)));
    }

    [Fact]
    public void A_batch_that_has_begun_is_finished_on_a_full_volume()
    {
        List<StallCause?> waits = [];
        ((IReportsWaits)Store).WaitsFor = waits.Add;
        Store.MaxHeldBytes = 500;
        Store.SpillLimits = new SpillLimits(1000, static _ => { });
        _home.Engine.Before = call => FailIf(call == "FlushIfFull" && Store.AppliedIndex > 0);
        _store.DoAll([PutOf("a", "1"), PutOf("b", "2")]);
        Assert.Null(Assert.Single(waits));
        Assert.Throws<StateFullException>(() => _store.Put("c", "3"));
        Assert.Equal("a=1 b=2", _store.Keys("a", "z"));
        Assert.Same(Store.SpillLimits, _home.Engine.Batch.SpillLimits);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(2, 2)]
    public void A_batch_is_cut_only_for_a_transaction_that_reads_the_past(long revision, int commits)
    {
        TxnRequest request = Then(PutOp("b"), NestedOp(Else(ReadOp(AllKeys(revision)))));
        var answer = (TxnResponse)_store.DoAll([PutOf("a", "2"), PutOf("a", "3"), new() { Txn = request }])[^1];
        Assert.Equal(revision == 0 ? 3 : 2, answer.Responses[1].ResponseTxn.Responses[0].ResponseRange.Kvs[0].ModRevision);
        Assert.Equal(commits, _home.Engine.Calls.Count(static call => call == "Commit"));
    }

    [Fact]
    public void A_previous_value_that_no_caller_waits_for_is_not_read()
    {
        _store.Put("a", new string('v', 2000));
        int plain = _home.Engine.ReadsOf(() => Apply(EntryKind.Command, PutOf("a", new string('w', 2000))));
        Assert.Equal(plain, _home.Engine.ReadsOf(() => Apply(EntryKind.Command, PutOf("a", "1", prevKv: true))));
    }

    [Fact]
    public void A_defragmentation_goes_on_with_the_engine_of_a_snapshot_that_interrupts_it()
    {
        _store.Put("a", "1");
        _home.Engine.Before = _ =>
        {
            _home.Engine.Before = null;
            TracedHome.Install(_store, _store);
            _home.Engine.Calls.Clear();
            throw new IOException("closed");
        };
        Store.Defragment();
        Assert.Equal(["Flush", "Defragment"], _home.Engine.Calls);
    }

    [Fact]
    public void An_installed_state_is_watched_and_tidied_as_itself_and_a_restart_knows_how_far()
    {
        Store.Caches.Changes.Remember(KeyRange.All, new(default, new Revision(9, 0), []));
        using StoreHarness source = InMemory();
        source.DoAll([PutOf("a", "1"), PutOf("a", "2")]);
        source.Compact(3);
        TracedHome.Install(source, _store);
        Assert.Null(Store.Caches.Changes.Find(KeyRange.All, default));
        source.Store.Tidy();
        Store.Tidy();
        KeyValueStore again = _home.Open().Store;
        Assert.Equal((3L, source.Store.DataBytes), (again.ReclaimedRevision, again.DataBytes));
    }

    [Fact]
    public void A_snapshot_in_format_2_allows_that_format()
    {
        _store.Put("a", "1");
        KeyValueStore old = _home.Open().Store;
        using StoreHarness source = InMemory();
        source.Put("a", new string('v', 2000));
        using IStateImage image = source.Store.Capture();
        using var bytes = new MemoryStream();
        ((INativeImage)image).WriteNativeTo(bytes);
        bytes.Position = 0;
        Assert.Equal(1, old.Format);
        old.Restore(bytes, source.Store.Applied);
        Assert.Equal(2, old.Format);
    }

    private static void FailIf(bool fails)
    {
        if (fails)
        {
            throw new StateFullException("no space");
        }
    }

    private static Command Downgrade(string version) =>
        new() { Downgrade = new() { Action = DowngradeRequest.Types.DowngradeAction.Enable, Version = version } };

    private static StateHash.Types.Report Check(StoreHarness store)
    {
        List<StateHash.Types.Report> reports = [];
        store.Store.StateChecked = check => reports.Add(check.Compute(1, 1));
        store.Do(new() { StateHash = new() { Check = new() { MaxBytes = 1 << 20 } } });
        return Assert.Single(reports);
    }

    private void Apply(EntryKind kind, IMessage data)
    {
        var batch = new ApplyBatch();
        batch.Add(new Committed(new LogPosition(Store.AppliedIndex + 1, 1), kind, data.ToByteArray(), WantsResult: false));
        Store.Apply(batch);
    }
}
