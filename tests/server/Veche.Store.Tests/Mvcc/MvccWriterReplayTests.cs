using Veche.Api;
using Veche.Api.Replication;
using Veche.Store.Leases;
using Veche.Store.Mvcc;
using Veche.Store.Standby;
using static Veche.Store.Tests.Mvcc.WriterHarness;

namespace Veche.Store.Tests.Mvcc;

/// <summary>A standby makes revision 6 over the keys a to d, of which c and d have lease 1.</summary>
public sealed class MvccWriterReplayTests
{
    private readonly WriterHarness _store = new();

    public MvccWriterReplayTests()
    {
        _store.Writer.SetLease(1, 5);
        _store.Change("a b").Change("c d", lease: 1).Commit();
    }

    [Fact]
    public void A_revision_that_would_come_out_otherwise_changes_nothing()
    {
        RevisionChange[] changes =
        [
            new(),
            new() { Events = { new Event() } },
            new() { Events = { Put("a", created: 2, version: 2, modified: 7) } },
            new() { Events = { Put("a", created: 2, version: 3) } },
            new() { Events = { Put("a", created: 3, version: 2) } },
            new() { Events = { Deletion("e") } },
            new() { Events = { Deletion("a"), Deletion("a") } },
            new() { Events = { Put("e"), Put("e") } },
            new() { DeletedRanges = { Range("", "c", "ab") } },
            new() { DeletedRanges = { Range("a", "c", "a") } },
            new() { DeletedRanges = { Range("x", "z", "") } },
            new() { DeletedRanges = { Range("a", "c", "ab") }, Events = { Deletion("b") } },
        ];
        Assert.All(changes, change => Assert.False(_store.Writer.TryReplay(change)));
        Assert.Equal(_store.Meta, _store.Commit().Meta);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(long.MaxValue)]
    public void Ranges_are_deleted_at_their_positions_and_spare_other_leases_and_keys_of_the_same_revision(long maxHeldBytes)
    {
        _store.Writer.MaxHeldBytes = maxHeldBytes;
        _store.Writer.Events.KeepsAll = true;
        Event[] puts = [Put("a", created: 2, version: 2), Put("c"), Put("c", version: 2)];
        Assert.True(_store.Writer.TryReplay(new()
        {
            Events = { puts },
            DeletedRanges = { Range("a", "z", "cd", position: 1, lease: 1), Range("a", "z", "b", position: 9) },
        }));
        Assert.Equal(
            [puts[0], Deletion("c"), Deletion("d"), puts[1], puts[2], Deletion("b")],
            Assert.Single(_store.Writer.Events.Revisions).Events!.Select(static told => told.ToEvent(withPrevious: false)));
        Assert.Equal("a c", _store.KeysNow());
    }

    [Fact]
    public void A_key_whose_lease_has_ended_gets_one_of_a_second()
    {
        Assert.True(_store.Writer.TryReplay(new() { Events = { Put("e", lease: 2), Put("f", lease: 1), Put("g"), Deletion("a") } }));
        Assert.Equal([new LeaseRecord(1, 5, 5), new LeaseRecord(2, 1, 1)], _store.Leases.ToList());
        Assert.Equal("b c d e f g", _store.KeysNow());
    }

    [Fact]
    public void Loaded_versions_are_not_counted_by_a_reader_from_before_the_load()
    {
        _store.Caches.Keys.KeysPerSpan = 2;
        CommittedKeyValues before = _store.Stored();
        Assert.Equal(4, before.Count(KeyRange.All, 5));
        _store.Writer.Load(new() { Revision = 3, SubRevision = 1, Kv = Put("e", created: 3, modified: 3).Kv });
        _store.Writer.Load(new() { Revision = 3, SubRevision = 2, Kv = Deletion("x").Kv, IsDeletion = true });
        Assert.Equal(4, before.Count(KeyRange.All, 5));

        _store.Writer.Load(new() { Revision = 8, Kv = Deletion("a").Kv, IsDeletion = true });
        _store.Writer.EndLoad(revision: 9, compactRevision: 3);
        Assert.Empty(_store.Writer.Events.Revisions);
        _store.AssertSums(_store.Commit().Meta);
        Assert.Equal((9L, 3L, "b c d e"), (_store.Meta.Revision, _store.Meta.CompactRevision, _store.KeysNow()));
    }

    [Fact]
    public void Skipped_revisions_are_compacted_and_end_with_a_version_of_the_empty_key()
    {
        _store.Writer.Bump(100);
        _store.AssertSums(_store.Commit().Meta);
        Assert.Equal((105L, 105L), (_store.Meta.Revision, _store.Meta.CompactRevision));
        Assert.Equal(new Revision(105, 0), MvccReader.VersionAt(_store.Engine.OpenView(), [], 105));
        Assert.Equal(4, _store.Stored().Count(Keys("\0", "z"), 105));
    }

    [Fact]
    public void A_range_without_a_lease_deletes_the_keys_of_any_lease()
    {
        Assert.True(_store.Writer.TryReplay(new() { DeletedRanges = { Range("b", "d", "bc") } }));
        Assert.Equal("a d", _store.KeysNow());
    }

    private static Event Put(string key, long created = 6, long version = 1, long modified = 6, long lease = 0) =>
        new() { Kv = new() { Key = B(key), Value = B("w"), CreateRevision = created, Version = version, ModRevision = modified, Lease = lease } };

    private static Event Deletion(string key) => new() { Type = Event.Types.EventType.Delete, Kv = new() { Key = B(key), ModRevision = 6 } };

    private static DeletedRange Range(string key, string end, string deleted, int position = 0, long lease = 0) => new()
    {
        Key = B(key),
        RangeEnd = B(end),
        Position = position,
        Lease = lease,
        Fingerprint = Fingerprint.Of(deleted.Select(static one => Deletion($"{one}"))),
    };
}
