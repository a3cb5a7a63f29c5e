using Google.Protobuf;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Store;
using static Veche.Api.Replication.StandbyCommand.Types;

namespace Veche.Archive.Tests;

/// <summary>In a standby's archive one entry makes many revisions, and a copy of the source replaces all data.</summary>
public sealed class ArchiveOfStandbyTests : IDisposable
{
    private readonly GrowingArchive _archive = new();

    public void Dispose() => _archive.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_revision_inside_an_entry_is_restored_exactly(bool isFragmented)
    {
        BeginCopy(through: 3);
        EndCopy(through: 3);
        var changes = new StandbyCommand { Generation = _archive.Store.Standby.Generation, Changes = ChangesThrough(8) };
        byte[] bytes = changes.ToByteArray();
        if (isFragmented)
        {
            _archive.Do(new StandbyCommand { Fragment = new Fragment { Data = ByteString.CopyFrom(bytes, 0, 10) } });
            changes = new StandbyCommand { Fragment = new Fragment { Index = 1, IsLast = true, Data = ByteString.CopyFrom(bytes.AsSpan(10)) } };
        }

        _archive.Do(changes);
        _archive.AddSegment();
        for (long revision = 3; revision <= 8; revision++)
        {
            Assert.Equal((true, revision, null), Search(new ArchiveTarget(revision, null)));
        }
    }

    [Fact]
    public void Half_of_a_copy_is_no_restore_point_and_the_state_before_it_is_named()
    {
        BeginCopy(through: 3);
        EndCopy(through: 3);
        _archive.Do(new StandbyCommand { Changes = ChangesThrough(5) });
        BeginCopy(through: 9);
        long duringMs = _archive.NowMs;
        _archive.AddSegment();
        const string Copying = "the cluster was copying its source after revision 5, and had no complete state";
        Assert.Equal((false, 5, Copying), Search(default));

        EndCopy(through: 9);
        _archive.AddSegment();
        Assert.Equal((true, 9, null), Search(default));
        Assert.Equal((false, 5, Copying), Search(new ArchiveTarget(null, duringMs)));
        Assert.Equal((true, 5, null), Search(new ArchiveTarget(5, null)));
    }

    [Fact]
    public void A_revision_that_a_copy_or_a_forced_promotion_skipped_is_refused()
    {
        BeginCopy(through: 4);
        EndCopy(through: 4);
        _archive.Do(new StandbyCommand { Promote = new Promote { EpochId = 9, Bump = 100 } });
        _archive.AddSegment();
        const string Cause = "in one step, by a copy of its source or a forced promotion";
        Assert.Equal((false, 1, $"the cluster went from revision 1 to 4 {Cause}"), Search(new ArchiveTarget(3, null)));
        Assert.Equal((false, 4, $"the cluster went from revision 4 to 104 {Cause}"), Search(new ArchiveTarget(50, null)));
    }

    [Fact]
    public void Each_copy_is_listed_with_the_complete_states_around_it()
    {
        BeginCopy(through: 3);
        EndCopy(through: 3);
        _archive.Do(new StandbyCommand { Changes = ChangesThrough(5) });
        BeginCopy(through: 9);
        _archive.AddSegment();
        using KeyValueStore store = KeyValueStore.Open(new StoreOptions());
        Assert.Equal([(new ReplayPoint(1, 1, 100), new ReplayPoint(5, 3, 500)), (new ReplayPoint(7, 5, 700), null)], Replay(store, default).Copies);
    }

    [Fact]
    public void A_replay_that_begins_inside_a_copy_goes_on_to_its_end_and_leaves_no_limit_in_the_store()
    {
        BeginCopy(through: 3);
        _archive.AddBase();
        EndCopy(through: 3);
        ArchiveName segment = _archive.AddSegment();
        using KeyValueStore store = KeyValueStore.Open(new StoreOptions());
        ArchiveStretch timeline = ArchiveCatalog.Of(_archive.Objects.Keys).Latest!;
        ArchiveReplay.Load(store, timeline, timeline.Bases[^1], _archive.Read);
        var replay = new ArchiveReplay(store, new ArchiveTarget(store.CurrentRevision, null), 0);
        replay.Apply(SegmentFormat.Decode(segment, _archive.Read(segment)).Entries, []);
        Assert.Equal((5, long.MaxValue), (store.Applied.Index, store.StopsAtRevision));
    }

    private ArchiveReplay Replay(KeyValueStore store, ArchiveTarget target)
    {
        ArchiveStretch timeline = ArchiveCatalog.Of(_archive.Objects.Keys).Latest!;
        return ArchiveReplay.Run(store, timeline, timeline.First!, target, _archive.Read, static () => { });
    }

    private Changes ChangesThrough(long last)
    {
        var changes = new Changes { After = _archive.Store.CurrentRevision };
        for (long revision = changes.After + 1; revision <= last; revision++)
        {
            changes.Revisions.Add(new RevisionChange { Events = { new Event { Kv = GrowingArchive.VersionAt(revision) } } });
        }

        return changes;
    }

    private void BeginCopy(long through)
    {
        var source = new RemoteCluster { ClusterId = 1 };
        _archive.Do(new StandbyCommand { Follow = new Follow { Source = source, NeedsCopy = true, CheckedRevision = _archive.Store.CurrentRevision } });
        _archive.Do(new StandbyCommand { BeginCopy = new BeginCopy() });
        var load = new Load();
        for (long revision = 2; revision <= through; revision++)
        {
            load.Versions.Add(new Load.Types.Version { Revision = revision, Kv = GrowingArchive.VersionAt(revision) });
        }

        _archive.Do(new StandbyCommand { Load = load });
    }

    private void EndCopy(long through) => _archive.Do(new StandbyCommand { EndCopy = new EndCopy { Records = through - 1, Revision = through } });

    private (bool IsFound, long Revision, string? Hole) Search(ArchiveTarget target)
    {
        using KeyValueStore store = KeyValueStore.Open(new StoreOptions());
        ArchiveSearchResult result = new ArchiveSearch(ArchiveCatalog.Of(_archive.Objects.Keys), _archive.Read).Run(store, target);
        Assert.True(!result.IsFound || (store.CurrentRevision, store.Keys) == (result.Point!.Revision, result.Point.Revision - 1));
        return (result.IsFound, result.Point!.Revision, result.Hole?.Description);
    }
}
