using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;
using Veche.Store;

namespace Veche.Archive.Tests;

/// <summary>In these archives entry N puts a key of its own at time 100 N, and makes revision N + 1.</summary>
public sealed class ArchiveSearchTests
{
    private readonly Dictionary<ArchiveName, byte[]?> _objects = [];

    [Fact]
    public void With_any_objects_lost_a_point_is_restored_exactly_or_refused_with_an_earlier_one_that_can_be()
    {
        ArchiveName[] losable = [.. AddBase(1), AddSegment(2, 3), AddSegment(4, 5), .. AddBase(5).Take(1), AddSegment(6, 7)];
        AddSegment(8, 9);
        Dictionary<ArchiveName, byte[]?> intact = new(_objects);
        for (int lost = 0; lost < 2 << losable.Length; lost++)
        {
            for (int i = 0; i < losable.Length; i++)
            {
                bool isLost = (lost >> (i + 1) & 1) == 1;
                _objects[losable[i]] = isLost ? null : intact[losable[i]];
                if (isLost && lost % 2 == 0)
                {
                    _objects.Remove(losable[i]);
                }
            }

            bool Has(params int[] objects) => objects.All(i => _objects.GetValueOrDefault(losable[i]) is not null);
            bool IsRestorable(int index) => index switch
            {
                1 => Has(0, 1),
                <= 3 => Has(0, 1, 2),
                4 => Has(0, 1, 2, 3),
                5 => Has(0, 1, 2, 3) || Has(4),
                _ => IsRestorable(5) && Has(5),
            };

            foreach (int index in (int[])[1, 3, 4, 5, 6, 9])
            {
                ArchiveTarget[] targets = [new(index + 1, null), new(null, 100 * index), .. index == 9 ? [default] : (ArchiveTarget[])[]];
                foreach (ArchiveTarget target in targets)
                {
                    ArchiveSearchResult result = Search(target);
                    long last = Enumerable.Range(1, index).LastOrDefault(IsRestorable);
                    Assert.Equal((lost, target, last == index, last == 0 ? null : last + 1), (lost, target, result.IsFound, result.Point?.Revision));
                    Assert.True(result.IsFound || last == 0 || result.Hole is not null, $"no hole is named for {target} with {lost}");
                }
            }
        }
    }

    [Fact]
    public void A_hole_is_named_by_its_entries_or_by_the_damaged_object()
    {
        AddBase(1);
        ArchiveName segment = AddSegment(2, 3);
        AddSegment(4, 5);
        _objects[segment] = null;
        Assert.Equal($"{segment} is damaged", Search(default).Hole!.Description);
        _objects.Remove(segment);
        Assert.StartsWith("the entries from 2 to 3 ", Search(default).Hole!.Description, StringComparison.Ordinal);
    }

    [Fact]
    public void Another_writers_copy_stands_in_for_a_damaged_segment()
    {
        AddBase(1);
        _objects[AddSegment(2, 4)] = null;
        AddSegment(2, 4, writer: 2);
        Assert.True(Search(default) is { IsFound: true, Point.Revision: 5 });
    }

    [Fact]
    public void An_earlier_timeline_does_not_stand_in_for_one_that_lost_its_base()
    {
        AddBase(1);
        AddSegment(2, 6);
        ArchiveName[] parts = AddBase(3, Names.Second);
        ArchiveName segment = AddSegment(4, 4, Names.Second);
        _objects.Remove(parts[0]);
        Assert.True(Search(default) is { IsFound: false, Hole.Timeline: Names.Second, Point: { Timeline: Names.First, Revision: 7 } });
        Assert.False(Search(new ArchiveTarget(5, null)).IsFound);
        Assert.True(Search(new ArchiveTarget(7, null) { Timeline = Names.First }).IsFound);
        _objects.Remove(parts[1]);
        Assert.False(Search(default).IsFound);

        // A base whose upload was interrupted is no hole: nothing was ever restorable from it.
        _objects.Remove(segment);
        _objects[parts[0]] = [];
        Assert.True(Search(default) is { IsFound: true, Point.Timeline: Names.First });
    }

    [Fact]
    public void A_revision_comes_from_the_latest_timeline_that_has_it_or_from_the_one_that_is_named()
    {
        AddBase(1);
        AddSegment(2, 8);
        AddBase(3, Names.Second);
        AddSegment(4, 5, Names.Second);
        Assert.Equal((true, Names.Second, 6), Found(default));
        Assert.Equal((true, Names.Second, 5), Found(new ArchiveTarget(5, null)));
        Assert.Equal((true, Names.First, 8), Found(new ArchiveTarget(8, null)));
        Assert.Equal((true, Names.First, 5), Found(new ArchiveTarget(5, null) { Timeline = Names.First }));
        Assert.Equal((true, Names.First, 9), Found(new ArchiveTarget(null, null) { Timeline = Names.First }));
        Assert.Equal((false, Names.Second, 6), Found(new ArchiveTarget(8, null) { Timeline = Names.Second }));
        Assert.Equal((false, Names.First, 9), Found(new ArchiveTarget(10, null)));
    }

    [Fact]
    public void A_time_in_the_gap_between_two_timelines_is_refused()
    {
        AddBase(1);
        AddSegment(2, 3);
        AddBase(8, Names.Second);
        Assert.Equal((false, Names.First, 4), Found(new ArchiveTarget(null, 500)));
    }

    [Fact]
    public void A_time_after_the_end_of_a_later_timeline_comes_from_an_earlier_one_that_goes_on()
    {
        AddBase(1);
        AddSegment(2, 8);
        AddBase(3, Names.Second);
        AddSegment(4, 5, Names.Second);
        Assert.Equal((true, Names.First, 8), Found(new ArchiveTarget(null, 700)));
        Assert.False(Search(new ArchiveTarget(null, 900)).IsFound);
    }

    [Fact]
    public void Beyond_all_timelines_the_latest_is_named_unless_an_earlier_one_comes_nearer_to_a_revision()
    {
        AddBase(1);
        AddSegment(2, 8);
        AddBase(3, Names.Second);
        Assert.Equal((true, Names.First, 9), Found(new ArchiveTarget(null, 800)));
        Assert.Equal((false, Names.Second, 4), Found(new ArchiveTarget(null, 801)));
        AddSegment(4, 8, Names.Second);
        Assert.Equal((false, Names.Second, 9), Found(new ArchiveTarget(10, null)));
    }

    [Theory]
    [InlineData(3, null, true)]
    [InlineData(4, null, false)]
    [InlineData(null, 299, true)]
    [InlineData(null, 300, false)]
    public void A_timeline_that_lost_its_base_hides_only_the_points_from_that_base_on(int? revision, int? timeMs, bool isFound)
    {
        AddBase(1);
        AddSegment(2, 6);
        _objects.Remove(AddBase(3, Names.Second)[0]);
        AddSegment(4, 4, Names.Second);
        Assert.Equal(isFound, Search(new ArchiveTarget(revision, timeMs)).IsFound);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_a_finished_base_shows_that_nothing_changed_until_its_time(bool isFinished)
    {
        AddBase(1);
        _objects[Names.State(1, 2, 500, isLast: isFinished)] = [];
        Assert.Equal(isFinished, Search(new ArchiveTarget(null, 400)).IsFound);
    }

    [Fact]
    public void A_missing_key_or_a_timeout_ends_the_search_and_another_failure_makes_a_hole()
    {
        ArchiveName part = AddBase(1)[0];
        using KeyValueStore store = KeyValueStore.Open(new StoreOptions());
        ArchiveSearchResult Failing(Exception failure) => new ArchiveSearch(ArchiveCatalog.Of(_objects.Keys), _ => throw failure).Run(store, default);
        Assert.Throws<ArchiveKeyException>(() => Failing(new ArchiveKeyException("no key")));
        Assert.Throws<IOException>(() => Failing(new IOException("no answer", new TimeoutException())));
        Assert.Equal($"{part} cannot be read: denied", Failing(new IOException("denied")).Hole?.Description);
    }

    [Fact]
    public void A_segment_that_is_read_and_makes_no_sense_is_not_read_again_or_taken_for_the_end()
    {
        AddBase(1);
        _objects[AddSegment(2, 3)] = [];
        using KeyValueStore store = KeyValueStore.Open(new StoreOptions());
        int reads = 0;
        var search = new ArchiveSearch(ArchiveCatalog.Of(_objects.Keys), name =>
        {
            Assert.True(name.Kind != ArchiveKind.Segment || ++reads == 1);
            return _objects[name]!;
        });
        Assert.True(Record.Exception(() => Assert.False(search.Run(store, default).IsFound)) is null or InvalidDataException);
    }

    private static Entry[] Entries(long first, long last) => [.. Enumerable.Range((int)first, (int)(last - first + 1)).Select(static index => new Entry(
        index,
        1,
        EntryKind.Command,
        CommandHeader.Wrap(new MemberId(1), index, new Command { Put = new PutRequest { Key = ByteString.CopyFromUtf8($"k{index}") } }.ToByteArray())))];

    private (bool, string, long) Found(ArchiveTarget target) =>
        Search(target) is { Point: { } point } result ? (result.IsFound, point.Timeline, point.Revision) : default;

    private ArchiveSearchResult Search(ArchiveTarget target)
    {
        using KeyValueStore store = KeyValueStore.Open(new StoreOptions());
        var search = new ArchiveSearch(ArchiveCatalog.Of(_objects.Keys), name => _objects[name] ?? throw new InvalidDataException($"{name} is damaged"));
        ArchiveSearchResult result = search.Run(store, target);
        Assert.True(!result.IsFound || (store.CurrentRevision, store.Keys) == (result.Point!.Revision, result.Point.Revision - 1));
        return result;
    }

    private ArchiveName AddSegment(long first, long last, string timeline = Names.First, ulong writer = 1)
    {
        Entry[] entries = Entries(first, last);
        ArchiveName name = Names.Segment(first, last, 100 * last, timeline, writer);
        _objects[name] = SegmentFormat.Encode(entries, [.. entries.Select(static entry => new TimeMark(entry.Index, 100 * entry.Index))]);
        return name;
    }

    /// <returns>Its two parts.</returns>
    private ArchiveName[] AddBase(long index, string timeline = Names.First)
    {
        using KeyValueStore store = KeyValueStore.Open(new StoreOptions());
        new ArchiveReplay(store, default, 0).Apply(Entries(1, index), []);
        using IStateImage image = store.Capture(out long revision);
        using var content = new MemoryStream();
        image.WriteTo(content);
        ArchiveName[] parts = [.. Enumerable.Range(0, 2).Select(part => Names.State(index, revision, 100 * index, timeline, part, isLast: part == 1))];
        _objects[parts[0]] = content.ToArray()[..10];
        _objects[parts[1]] = content.ToArray()[10..];
        return parts;
    }
}
