namespace Veche.Archive.Tests;

/// <summary>A writer lists and keeps few names. On random timelines, it must decide as one would that knew them all.</summary>
public sealed class PartialListingTests
{
    private const int Timelines = 300;

    [Fact]
    public void The_end_is_found_from_the_segments_since_the_last_base_but_one()
    {
        int shortened = 0;
        for (int seed = 0; seed < Timelines; seed++)
        {
            List<ArchiveName> names = Written(new Random(seed));
            (ArchiveStretch found, long after) = FindEnd(names);

            Assert.Equal(ArchiveCatalog.Of(names).Latest!.End!.Last, found.End!.Last);
            Assert.Contains(after, new[] { 0, found.Bases.SkipLast(1).LastOrDefault()?.Last.Index ?? 0 });
            shortened += after > 0 ? 1 : 0;
        }

        Assert.InRange(shortened, Timelines / 2, Timelines - 1);
    }

    [Fact]
    public void A_hole_after_the_last_base_ends_the_timeline()
    {
        ArchiveName[] whole = [Names.State(10), Names.Segment(11, 20), Names.State(20), Names.Segment(21, 30), Names.State(30), Names.Segment(31, 40)];

        Assert.Equal(whole[^1], FindEnd([.. whole, Names.Segment(51, 60)]).Timeline.End);
        Assert.Equal(whole[1], FindEnd([.. whole.Except([whole[3]])]).Timeline.End);
    }

    [Fact]
    public void A_segment_that_began_long_ago_may_be_what_leads_to_the_end()
    {
        ArchiveName[] names =
            [Names.State(10), Names.Segment(11, 50), Names.State(20), Names.Segment(25, 35, writer: 2), Names.State(30), Names.Segment(51, 60)];

        Assert.Equal(names[^1], FindEnd(names).Timeline.End);
    }

    [Fact]
    public void The_chain_reaches_back_to_the_entry_that_is_asked_for()
    {
        for (int seed = 0; seed < Timelines; seed++)
        {
            var random = new Random(seed);
            List<ArchiveName> names = Written(random);
            long index = random.Next(2, (int)names.Max(static name => name.Last.Index));

            Assert.InRange(FindEnd(names, index).Timeline.Chain[0].First, 2, index);
        }
    }

    [Fact]
    public void A_plan_keeps_one_segment_and_knows_the_end_and_its_time()
    {
        for (int seed = 0; seed < Timelines; seed++)
        {
            (ArchivePlan plan, ArchiveCatalog all) = (new(new ArchivePolicy(), 1), new());
            foreach (ArchiveName name in Written(new Random(seed)))
            {
                plan.Add([name]);
                all.Add([name]);

                (ArchiveStretch kept, ArchiveStretch whole) = (plan.Catalog.Latest!, all.Latest!);
                Assert.Equal(whole.End!.Last, kept.End!.Last);
                Assert.Equal(whole.EndTimeMs, kept.EndTimeMs);
                Assert.InRange(kept.Objects.Count(static one => one.Kind == ArchiveKind.Segment), 0, 1);
            }
        }
    }

    [Fact]
    public void Retention_needs_no_segment_after_the_first_retained_base()
    {
        int removed = 0;
        for (int seed = 0; seed < Timelines; seed++)
        {
            var random = new Random(seed);
            List<ArchiveName> names = [.. Written(random), .. Written(random).Select(static name => name with { Stretch = Names.Second })];
            var policy = new ArchivePolicy { RetentionMs = random.Next(1, 100_000), BaseEveryMs = random.Next(1, 200_000) };
            (ArchiveCatalog all, long nowMs) = (ArchiveCatalog.Of(names), random.Next(1_000_000, 1_200_000));
            var listed = ArchiveCatalog.Of(all.Stretches.SelectMany(timeline => timeline.Objects.Where(name =>
                name.Kind != ArchiveKind.Segment || name.First < ArchiveRetention.KeepsFrom(timeline, nowMs, policy.RetentionMs))));

            Assert.Equal(ArchiveRetention.Outdated(all, nowMs, policy), ArchiveRetention.Outdated(listed, nowMs, policy));
            removed += ArchiveRetention.Outdated(listed, nowMs, policy).Count;
        }

        Assert.True(removed > Timelines);
    }

    private static (ArchiveStretch Timeline, long ListedAfter) FindEnd(IReadOnlyList<ArchiveName> names, long index = long.MaxValue)
    {
        var catalog = ArchiveCatalog.Of(names.Where(static name => name.Kind != ArchiveKind.Segment));
        long listedAfter = -1;
        foreach (long after in catalog.Latest!.ListingsToFindEnd(index))
        {
            catalog.Add(names.Where(name => name.First > after));
            listedAfter = after;
        }

        return (catalog.Latest, listedAfter);
    }

    /// <summary>In the order of writing. A base may be ahead of the segments, a second writer repeats entries, and the clock jumps both ways.</summary>
    private static List<ArchiveName> Written(Random random)
    {
        (long end, long timeMs) = (1, 1_000_000);
        List<ArchiveName> names = [Names.State(end, timeMs: timeMs)];
        while (names.Count < 60)
        {
            timeMs += random.Next(10) == 0 ? -random.Next(10_000) : random.Next(5000);
            bool isRepeated = random.Next(10) == 0 && names[^1].Kind == ArchiveKind.Segment;
            names.Add(random.Next(10) == 0 && names.Count > 1
                ? Names.State(end + random.Next(5), timeMs: timeMs)
                : Names.Segment(isRepeated ? Math.Max(names[^1].First + 1, end) : end + 1, end += random.Next(1, 10), timeMs, writer: isRepeated ? 2u : 1u));
        }

        return names;
    }
}
