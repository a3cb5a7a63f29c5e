using Veche.Api;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Store;

namespace Veche.Archive.Tests;

/// <summary>What a standby gets from an archive that grows.</summary>
public sealed class ArchiveFollowerTests : IDisposable
{
    private readonly GrowingArchive _archive = new();
    private readonly KeyValueStore _scratch = KeyValueStore.Open(new StoreOptions());
    private readonly List<ArchiveName> _read = [];
    private readonly List<ArchiveName?> _listedAfter = [];
    private readonly ArchiveFollower _follower;
    private bool _isDown;

    public ArchiveFollowerTests()
    {
        _follower = new ArchiveFollower(_scratch, List, name =>
        {
            _read.Add(name);
            return _archive.Read(name);
        });
    }

    public void Dispose()
    {
        _archive.Dispose();
        _scratch.Dispose();
    }

    [Fact]
    public void Compacted_revisions_are_kept_until_the_standby_has_them_and_no_longer()
    {
        _archive.PutThrough(6);
        _archive.Compact();
        _archive.AddSegment();
        Assert.Equal([3, 4, 5, 6], Fetch(after: 2));
        Assert.Equal((6, 0, _archive.NowMs), (_scratch.CompactRevision, _scratch.ReclaimedRevision, _follower.EndTimeMs));

        _archive.PutThrough(7);
        _archive.AddSegment();
        Assert.Equal([7], Fetch(after: 6));
        Assert.Equal(6, _scratch.ReclaimedRevision);
        Assert.Equal(_read.Distinct(), _read);
    }

    [Fact]
    public void An_archive_that_keeps_growing_is_listed_in_full_only_once()
    {
        for (long revision = 2; revision < 100; revision++)
        {
            _archive.PutThrough(revision);
            _archive.AddSegment();
            Assert.Equal([revision], Fetch(after: revision - 1));
        }

        Assert.Single(_listedAfter, static after => after is null);
    }

    [Fact]
    public void A_standby_that_is_behind_the_newest_base_is_served_from_an_earlier_one()
    {
        _archive.PutThrough(6);
        _archive.Compact();
        _archive.AddSegment();
        ArchiveName newest = _archive.AddBase();
        Assert.Empty(Fetch(after: 0));
        Assert.Equal([newest], _read);
        Assert.Equal([4, 5, 6], Fetch(after: 3));
    }

    [Fact]
    public void A_base_that_is_written_before_its_segments_is_not_loaded()
    {
        Fetch(after: 1);
        _archive.PutThrough(3);
        ArchiveName early = _archive.AddBase();
        Assert.Empty(Fetch(after: 1));
        _archive.AddSegment();
        Assert.Equal([2, 3], Fetch(after: 1));
        Assert.DoesNotContain(early, _read);
    }

    [Theory]
    [InlineData(false, "the entries from 4 to 5 of timeline")]
    [InlineData(true, "is damaged")]
    public void A_hole_is_reported_with_an_unknown_age_until_a_later_base_bridges_it(bool isDamaged, string expected)
    {
        _archive.PutThrough(3);
        _archive.AddSegment();
        _archive.PutThrough(5);
        ArchiveName lost = _archive.AddSegment();
        _archive.Objects[lost] = null;
        if (!isDamaged)
        {
            _archive.Objects.Remove(lost);
        }

        _archive.PutThrough(6);
        _archive.AddSegment();
        Assert.Equal([2, 3], Fetch(after: 1));
        Assert.Contains(expected, _follower.Hole, StringComparison.Ordinal);
        Assert.Null(_follower.EndTimeMs);

        _archive.AddBase();
        Assert.Equal([4, 5, 6], Fetch(after: 3));
        Assert.Null(_follower.Hole);
    }

    [Fact]
    public void The_next_timeline_is_loaded_only_when_the_standby_has_all_of_this_one()
    {
        _archive.PutThrough(4);
        _archive.Compact();
        _archive.AddSegment();
        _archive.Timeline = Names.Second;
        _archive.PutThrough(6);
        _archive.AddBase();
        Assert.Equal([2, 3, 4], Fetch(after: 1));
        Assert.Null(_follower.EndTimeMs);
        Assert.Equal([5, 6], Fetch(after: 4));
    }

    [Fact]
    public void A_gap_whose_revisions_the_next_base_has_compacted_is_reported_and_read_once()
    {
        _archive.PutThrough(3);
        _archive.AddSegment();
        _archive.Timeline = Names.Second;
        _archive.PutThrough(6);
        _archive.Compact();
        _archive.AddBase();
        Assert.Empty(Fetch(after: 3));
        Assert.True(_scratch.Report(new FetchRequest { After = 3 }).IsCompacted);
        Assert.Empty(Fetch(after: 3));
        Assert.Equal(_read.Distinct(), _read);
    }

    [Fact]
    public void A_damaged_base_is_replaced_by_an_earlier_one_and_without_any_the_reason_is_given()
    {
        ArchiveName first = _archive.Objects.Keys.Single();
        byte[] intact = _archive.Read(first);
        _archive.PutThrough(3);
        _archive.AddSegment();
        _archive.Objects[_archive.AddBase()] = null;
        _archive.Objects[first] = null;
        Assert.Contains("is damaged", Assert.Throws<InvalidDataException>(() => Fetch(after: 0)).Message, StringComparison.Ordinal);

        _archive.Objects[first] = intact;
        Fetch(after: 0);
        Assert.Equal(3, _scratch.CurrentRevision);
    }

    [Fact]
    public void Progress_is_told_and_polls_list_only_what_follows_the_last_object()
    {
        ArchiveName first = SegmentThrough(3);
        _follower.Advance(1);
        Assert.Equal("part 1 of 1 of the base at revision 1", _follower.Progress);
        _follower.Advance(1);
        Assert.Equal("at revision 1, with 1 segments to go", _follower.Progress);
        ArchiveName second = SegmentThrough(4);
        Assert.Equal((true, null), (_follower.Advance(1), _follower.EndTimeMs));
        Fetch(after: 1);
        Assert.Equal([null, first, second], _listedAfter);
    }

    [Fact]
    public void The_age_is_unknown_while_the_archive_cannot_be_listed()
    {
        Fetch(after: 1);
        Assert.Equal(100, _follower.EndTimeMs);
        _isDown = true;
        Assert.Throws<IOException>(() => _follower.Advance(1));
        Assert.Null(_follower.EndTimeMs);
    }

    [Fact]
    public void For_a_copy_all_compacted_history_is_reclaimed()
    {
        for (int i = 0; i < 700; i++)
        {
            _archive.Do(new Command { Put = new PutRequest { Key = GrowingArchive.VersionAt(2).Key } });
        }

        _archive.Compact();
        _archive.AddSegment();
        Fetch(after: 0);
        Assert.Equal(701, _scratch.ReclaimedRevision);
    }

    [Fact]
    public void The_base_of_a_copy_is_kept_while_it_has_all_that_the_standby_lacks()
    {
        _archive.PutThrough(3);
        _archive.Compact();
        _archive.AddBase();
        Fetch(after: 0);
        Assert.False(_follower.Advance(3));
    }

    [Fact]
    public void A_damaged_segment_is_read_again_at_the_sixtieth_poll()
    {
        ArchiveName segment = SegmentThrough(3);
        (byte[] intact, _archive.Objects[segment]) = (_archive.Read(segment), null);
        Fetch(after: 1);
        _archive.Objects[segment] = intact;
        Assert.All(Enumerable.Range(2, 58), _ => Assert.False(_follower.Advance(1)));
        Assert.Equal([2, 3], Fetch(after: 1));
        Assert.Null(_follower.Hole);
    }

    [Fact]
    public void A_base_before_a_hole_does_not_bridge_it_and_each_poll_lists_everything_once()
    {
        _archive.Objects.Remove(SegmentThrough(2));
        SegmentThrough(3);
        _follower.Advance(1);
        Assert.All(Enumerable.Range(1, 60), _ => Assert.False(_follower.Advance(1)));
        Assert.Equal(61, _listedAfter.Count(static after => after is null));
    }

    [Fact]
    public void The_next_timeline_may_begin_at_an_earlier_index_and_the_one_before_is_no_hole()
    {
        ArchiveName first = _archive.Objects.Keys.Single();
        SegmentThrough(3);
        Fetch(after: 0);
        _archive.Objects[first with { Stretch = Names.Second }] = _archive.Read(first);
        Fetch(after: 0);
        Assert.Equal(1, _scratch.CurrentRevision);
        Assert.All(Enumerable.Range(1, 60), _ => Assert.Equal((false, null), (_follower.Advance(0), _follower.Hole)));
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    [InlineData(4, true)]
    public void The_next_timeline_waits_only_for_a_standby_that_this_state_can_serve(long standbyRevision, bool isLoaded)
    {
        _archive.Objects.Clear();
        _archive.PutThrough(3);
        _archive.Compact();
        _archive.PutThrough(4);
        _archive.AddBase();
        Fetch(standbyRevision);
        _archive.Timeline = Names.Second;
        _archive.AddBase();
        Assert.Equal(isLoaded, _follower.Advance(standbyRevision));
    }

    [Fact]
    public void An_unfinished_base_of_the_next_timeline_is_a_hole_only_when_segments_follow_it()
    {
        _archive.Objects[Names.State(5, stretch: Names.Second, isLast: false)] = [];
        Fetch(after: 1);
        Assert.Null(_follower.Hole);
        _archive.Objects[Names.Segment(6, 7, stretch: Names.Second)] = [];
        Fetch(after: 1);
        Assert.Equal("the base of its latest timeline is missing or incomplete", _follower.Hole);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_possible_clones_timeline_is_not_followed_and_the_next_confirmed_one_is(bool followsAlready)
    {
        SegmentThrough(3);
        Assert.Equal(followsAlready ? [2, 3] : [], followsAlready ? Fetch(after: 1) : []);
        _archive.Timeline = Names.OfClone;
        _archive.AddBase();
        SegmentThrough(5);
        Assert.Empty(Fetch(after: 3));
        Assert.Contains("possibly by a clone", _follower.Hole, StringComparison.Ordinal);

        _archive.Timeline = Names.Second;
        _archive.AddBase();
        Assert.Equal([4, 5], Fetch(after: 3));
    }

    private ArchiveName SegmentThrough(long revision)
    {
        _archive.PutThrough(revision);
        return _archive.AddSegment();
    }

    private IEnumerable<ArchiveName> List(ArchiveName? after)
    {
        _listedAfter.Add(after);
        return _isDown ? throw new IOException("the storage is down") : _archive.List(after);
    }

    private long[] Fetch(long after)
    {
        for (int steps = 0; _follower.Advance(after); steps++)
        {
            Assert.InRange(steps, 0, 20);
        }

        return [.. _scratch.Report(new FetchRequest { After = after, MaxBytes = 1 << 20 }).Revisions.Select(static change => change.Events[0].Kv.ModRevision)];
    }
}
