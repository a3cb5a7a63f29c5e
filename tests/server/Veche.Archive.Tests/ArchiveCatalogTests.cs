namespace Veche.Archive.Tests;

public sealed class ArchiveCatalogTests
{
    [Fact]
    public void Names_are_read_back_and_others_are_left_alone()
    {
        foreach (ArchiveName name in new[] { Names.Segment(3, 9), Names.State(12, revision: 4, part: 3, isLast: false), Names.State(12) })
        {
            Assert.Equal(name, ArchiveName.Parse(name.ToString()));
        }

        foreach (string other in new[]
        {
            "",
            "notes.txt",
            "a/b/c",
            Names.Segment(3, 9).ToString()[..^1],
            Names.Segment(3, 9).ToString() + ".part",
            Names.Segment(9, 3).ToString(),
            Names.State(12).ToString()[..^1] + "x",
            Names.State(12, stretch: "not-a-time-0-0000000000000001").ToString()
        })
        {
            Assert.Null(ArchiveName.Parse(other));
        }
    }

    [Fact]
    public void What_several_have_written_is_one_chain_as_far_as_nothing_is_missing()
    {
        ArchiveStretch stretch = ArchiveCatalog.Of([
            Names.State(5),
            Names.Segment(4, 8),
            Names.Segment(9, 12),
            Names.Segment(9, 15, writer: 2),
            Names.Segment(10, 11),
            Names.Segment(16, 20),
            Names.Segment(22, 30)]).Latest!;
        Assert.Equal(20, stretch.End!.Last.Index);
        Assert.Equal([(4, 8), (9, 12), (9, 15), (16, 20)], stretch.Chain.Select(static one => ((int)one.First, (int)one.Last.Index)));
        Assert.Equal(22, Assert.Single(stretch.Unreachable).First);
    }

    [Fact]
    public void A_state_counts_when_its_last_part_and_all_others_are_there()
    {
        ArchiveName[] parts = [Names.State(5, part: 0, isLast: false), Names.State(5, part: 1, isLast: false), Names.State(5, part: 2)];
        Assert.Null(ArchiveCatalog.Of(parts[..2]).Latest);
        Assert.Null(ArchiveCatalog.Of([parts[0], parts[2]]).Latest);
        Assert.Equal(parts, ArchiveCatalog.Of(parts.Reverse()).Latest!.PartsOf(parts[2]));

        // Whoever failed in the middle begins again, at the same place even.
        Assert.Equal(Names.State(5, timeMs: 2000), ArchiveCatalog.Of([parts[0], Names.State(5, timeMs: 2000)]).Latest!.End);
    }

    [Fact]
    public void A_point_is_looked_for_in_the_last_stretch_that_reaches_back_to_it()
    {
        ArchiveCatalog catalog = ArchiveCatalog.Of(
            [
                Names.State(5, revision: 3, timeMs: 1000),
                Names.State(50, revision: 30, timeMs: 2000),
                Names.State(90, revision: 60, timeMs: 5000, stretch: Names.Second)
            ]);
        Assert.Equal(30, new ArchiveTarget(59, null).BeginIn(catalog)!.Value.Base.Revision);
        Assert.Equal(60, new ArchiveTarget(60, null).BeginIn(catalog)!.Value.Base.Revision);
        Assert.Equal(3, new ArchiveTarget(null, 1999).BeginIn(catalog)!.Value.Base.Revision);
        Assert.Equal(60, new ArchiveTarget(null, null).BeginIn(catalog)!.Value.Base.Revision);
        Assert.Null(new ArchiveTarget(2, null).BeginIn(catalog));
    }

    [Fact]
    public void Only_what_no_time_within_the_retention_needs_goes()
    {
        ArchiveName[] all =
        [
            Names.State(5, timeMs: 1000), Names.Segment(6, 50, 2000), Names.State(50, timeMs: 2000), Names.Segment(51, 90, 3000), Names.State(80, timeMs: 2900),
            Names.State(200, timeMs: 9000, stretch: Names.Second), Names.Segment(201, 300, 9500, Names.Second),
        ];
        ArchiveCatalog catalog = ArchiveCatalog.Of(all);
        Assert.Empty(ArchiveRetention.Outdated(catalog, 1_000_000, 0));
        Assert.Empty(ArchiveRetention.Outdated(catalog, 2500, 1000));

        // The state at 2500 is made of the one of 2000 and entries after it.
        Assert.Equal([all[0], all[1]], ArchiveRetention.Outdated(catalog, 3500, 1000));

        // Nothing is known of the time between the stretches, but for the last state before.
        Assert.Equal([all[0], all[1], all[2]], ArchiveRetention.Outdated(catalog, 9500, 1000));
        Assert.Equal(all[..5].ToHashSet(), ArchiveRetention.Outdated(catalog, 10_000, 1000).ToHashSet());
    }

    [Theory]
    [InlineData(5500)]
    [InlineData(10_000)]
    public void Removal_that_stops_at_any_object_leaves_no_hole(long nowMs)
    {
        ArchiveName[] all =
        [
            Names.State(5, timeMs: 1000), Names.Segment(6, 20, 1500), Names.Segment(21, 50, 2000), Names.State(50, timeMs: 2000), Names.Segment(51, 90, 3000),
            Names.State(80, timeMs: 2900), Names.Segment(91, 100, 4000), Names.State(100, timeMs: 4000), Names.Segment(101, 110, 4500),
            Names.Segment(111, 120, 5000), Names.State(200, timeMs: 9000, stretch: Names.Second),
        ];
        IReadOnlyList<ArchiveName> outdated = ArchiveRetention.Outdated(ArchiveCatalog.Of(all), nowMs, 1000);

        // The oldest go first, so a lock on the newer ones does not keep them.
        Assert.Equal(all[..3], outdated.Take(3));
        for (int removed = 0; removed <= outdated.Count; removed++)
        {
            Assert.All(ArchiveCatalog.Of(all.Except(outdated.Take(removed))).Stretches, static timeline => Assert.Empty(timeline.Unreachable));
        }
    }

    [Fact]
    public void A_possible_clones_retention_leaves_the_originals_last_state()
    {
        ArchiveName[] all = [Names.State(5, timeMs: 1000), Names.State(9, timeMs: 2000, stretch: Names.OfClone), Names.State(20, timeMs: 3000, stretch: Names.Second)];
        Assert.Empty(ArchiveRetention.Outdated(ArchiveCatalog.Of(all[..2]), 9000, 1000));
        Assert.Equal(all[..2], ArchiveRetention.Outdated(ArchiveCatalog.Of(all), 9000, 1000));
        ArchiveName clonesNext = all[2] with { Stretch = Names.Second.Replace('-', '_') };
        Assert.Equal([all[1]], ArchiveRetention.Outdated(ArchiveCatalog.Of([.. all[..2], clonesNext]), 9000, 1000));
    }

    [Fact]
    public void A_base_at_the_very_time_serves_a_restore_and_the_retention()
    {
        ArchiveName[] all = [Names.State(5, timeMs: 1000), Names.State(9, timeMs: 2000)];
        Assert.Equal(all[1], new ArchiveTarget(null, 2000).BeginIn(ArchiveCatalog.Of(all))?.Base);
        Assert.Empty(ArchiveRetention.Outdated(ArchiveCatalog.Of(all), 2999, 1000));
        Assert.Equal([all[0]], ArchiveRetention.Outdated(ArchiveCatalog.Of(all), 3000, 1000));
    }

    [Theory]
    [InlineData(0, 2)]
    [InlineData(1, 3)]
    public void An_unfinished_base_goes_after_a_day_or_when_a_later_one_is_kept(long beyondADayMs, int outdated)
    {
        ArchiveName[] all =
        [
            Names.State(1), Names.State(3, stretch: Names.Second, isLast: false), Names.State(9, stretch: Names.Second, isLast: false),
            Names.State(5, stretch: Names.Second, isLast: false), Names.State(5, stretch: Names.Second, part: 1), Names.Segment(6, 9, stretch: Names.Second),
        ];
        Assert.Equal(all[..outdated], ArchiveRetention.Outdated(ArchiveCatalog.Of(all), 1000 + 86_400_000 + beyondADayMs, 1));
    }

    [Theory]
    [InlineData(0, 2, 0, "the base of timeline")]
    [InlineData(3, 2, 1, "the entries from 4 to 6 of")]
    [InlineData(3, 8, 1, "the entries from 4 to 6 of")]
    [InlineData(7, 8, 1, "unreadable")]
    public void A_hole_is_blamed_only_on_an_object_that_would_have_filled_it(long index, long damagedFirst, int bases, string expected)
    {
        ArchiveName damaged = Names.Segment(damagedFirst, damagedFirst + 1);
        ArchiveStretch timeline = ArchiveCatalog.Of([damaged, .. Enumerable.Repeat(Names.State(6), bases)]).Stretches.Single();
        ArchiveHole? hole = ArchiveHole.After(timeline, index, new Dictionary<ArchiveName, string> { [damaged] = "unreadable" });
        Assert.StartsWith(expected, hole?.Description, StringComparison.Ordinal);
    }
}
