using System.Runtime.InteropServices;
using Veche.Api.Commands;
using Veche.Store.Auth;
using Veche.Store.Leases;
using Veche.Store.Watching;
using static Veche.Store.Tests.PlainRequests;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests;

/// <summary>Everything that the store tells its observers, in order.</summary>
public sealed class StoreObserverTests
{
    private readonly TracedHome _home = new();
    private readonly List<string> _told = [];
    private readonly StoreHarness _store;

    public StoreObserverTests()
    {
        _store = _home.Open();
        var observer = new Observer(_told);
        (Store.EventSink, Store.LeaseObserver, Store.AuthObserver) = (observer, observer, observer);
        Store.Advanced = () => _told.Add($"at {Store.AppliedIndex}");
        Store.MembersChanged = () => _told.Add("members");
        Store.StandbyChanged = () => _told.Add($"{Store.Standby.Role}");
        Store.StateReplaced = () => _told.Add("replaced");
        Store.Reclaimed = revision => _told.Add($"reclaimed {revision}");
        Store.StateHashed = (hash, index) => _told.Add($"{hash.BodyCase} {index}");
        Assert.Equal("leases [] in 0", Take());
    }

    private KeyValueStore Store => _store.Store;

    [Fact]
    public void Commands_are_told_as_they_are_applied_and_their_effects_after_the_commit()
    {
        Store.ApplyTimer = new Observer(_told);
        Store.EntryApplied = (index, revision, error) => _told.Add($"{index}@{revision}{error?.Code}");
        _store.DoAll([GrantOf(5), RevokeOf(6), PutOf("a", "1"), new Command { Member = new() { Id = 1 } }]);
        Assert.Equal(
            "begins, LeaseGrant True, 1@1, begins, LeaseRevoke False, 2@1NotFound, begins, Put True, 3@2, begins, Member True, 4@2, "
            + "at 4, 1 events of 2, granted 5, term 1, members",
            Take());
    }

    [Fact]
    public void A_check_ends_the_batch_before_it()
    {
        _store.DoAll([new() { StateHash = new() { Report = new() } }, new() { StateHash = new() { Check = new() } }]);
        _store.Do(new() { StateHash = new() { Quarantine = new() } });
        Assert.Equal("Report 1, at 1, term 1, Check 2, at 2, term 1, Quarantine 3, at 3, term 1", Take());
    }

    [Fact]
    public void Leases_expire_only_while_the_cluster_is_the_primary()
    {
        _store.DoAll([GrantOf(5), GrantOf(6)]);
        Take();
        _store.DoAll([RoleOf(_store, new() { Fence = new() }), PutOf("refused", "1")]);
        Assert.Equal("at 3, leases [] in 1, term 1, Standby, at 4, term 1", Take());
        _store.DoAll([RoleOf(_store, new() { Resume = new() }), PutOf("a", "1"), PutOf("a", "2")]);
        Assert.Equal("at 5, granted 5, granted 6, term 1, Primary, at 7, 1 events of 2, 1 events of 3, term 1", Take());
    }

    [Fact]
    public void Watchers_start_anew_when_the_revision_jumps()
    {
        ChangeRole(_store, new() { Follow = new() { Source = new(), IsSuperseded = true } });
        Take();
        _store.DoAll([RoleOf(_store, new() { Promote = new() { Bump = 10 } }), PutOf("a", "1")]);
        Assert.Equal("at 2, term 1, Primary, events reset, at 3, 1 events of 12, term 1", Take());
        Assert.Equal(11, Store.HistoryFloor);
    }

    [Fact]
    public void Every_observer_hears_of_an_installed_snapshot()
    {
        using StoreHarness source = InMemory();
        source.Term = 4;
        source.DoAll([GrantOf(5), PutOf("a", "1")]);
        source.Compact(2);
        StoreHarness installed = TracedHome.Install(source, _store);
        Assert.Equal("tokens reset, replaced, members, at 3, events reset, leases [5] in 4, Primary, reclaimed 0", Take());
        Assert.False(installed.Store.ReclaimSlice(1000));
        Assert.Equal("reclaimed 2", Take());
    }

    [Fact]
    public void Entries_before_a_copy_are_committed_before_the_data_is_dropped()
    {
        ChangeRole(_store, new() { Follow = new() { Source = new(), CheckedRevision = 1 } });
        Take();
        _store.DoAll([new() { Member = new() { Id = 1 } }, RoleOf(_store, new() { BeginCopy = new() }), new() { Member = new() { Id = 2 } }]);
        Assert.Equal(
            "at 2, term 1, members, tokens reset, replaced, members, at 3, events reset, leases [] in 1, Copying, reclaimed 0, at 4, term 1, members", Take());
        Assert.Equal(2, Store.Members.Count);
    }

    [Fact]
    public void A_large_batch_is_committed_in_parts_and_a_sink_still_gets_every_event()
    {
        Store.MaxHeldBytes = 1000;
        _store.DoAll([PutOf("a", "1"), new() { Txn = Puts("k", 5, 2000) }, PutOf("b", "1")]);
        Assert.Equal("at 2, 1 events of 2, 5 events of 3, term 1, at 3, 1 events of 4, term 1", Take());
        Assert.Equal(["FlushIfFull", "Commit", "FlushIfFull", "Commit"], _home.Engine.Calls);
    }

    [Fact]
    public void A_sink_may_keep_an_event_without_keeping_its_log_entry()
    {
        var sink = new Observer([]);
        Store.EventSink = sink;
        _store.Put("a", new string('v', 100_000));
        Assert.True(MemoryMarshal.TryGetArray(sink.Last!.Kv.Value.Memory, out ArraySegment<byte> value));
        Assert.Equal(100_000, value.Array!.Length);
    }

    [Fact]
    public void Only_the_engine_in_use_reports_damage()
    {
        Store.Damaged = _told.Add;
        Store.FlushIsDue = () => _told.Add("due");
        TracedHome.Recorder old = _home.Engine;
        old.Damaged!("first");
        old.FlushIsDue!();
        Assert.Equal("first, due", Take());
        _store.Put("a", "1");
        TracedHome.Install(_store, _store);
        Take();
        old.Damaged!("late");
        _home.Engine.Damaged!("second");
        Assert.Equal(("second", 8L << 20), (Take(), _home.Engine.CacheBytes));
    }

    private string Take()
    {
        string told = string.Join(", ", _told);
        _told.Clear();
        return told;
    }

    private sealed class Observer(List<string> told) : IEventSink, ILeaseObserver, IAuthObserver, IApplyTimer
    {
        public StoredEvent? Last { get; private set; }

        public void Publish(long revision, IReadOnlyList<StoredEvent> events)
        {
            Last = events[^1];
            told.Add($"{events.Count} events of {revision}");
        }

        void IEventSink.Reset() => told.Add("events reset");

        public void Granted(LeaseRecord lease) => told.Add($"granted {lease.Id}");

        public void Checkpointed(LeaseRecord lease, long term) => told.Add($"checkpointed {lease.Id}");

        public void Revoked(long id) => told.Add($"revoked {id}");

        public void AppliedThrough(long term) => told.Add($"term {term}");

        public void Reset(IReadOnlyList<LeaseRecord> leases, long term) =>
            told.Add($"leases [{string.Join(' ', leases.Select(static lease => lease.Id))}] in {term}");

        public void TokenIssued(string user, string token, long index) => told.Add($"token of {user}");

        public void UserInvalidated(string user) => told.Add($"invalidated {user}");

        void IAuthObserver.Reset() => told.Add("tokens reset");

        public void Begins() => told.Add("begins");

        public void Ended(Command command, bool succeeded) => told.Add($"{command.BodyCase} {succeeded}");
    }
}
