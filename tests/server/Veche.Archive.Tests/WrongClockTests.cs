using Veche.Store;

namespace Veche.Archive.Tests;

public sealed class WrongClockTests
{
    private const long Minute = 60_000;
    private const long Day = 24 * 60 * Minute;

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    [InlineData(-60)]
    public void A_restore_by_time_is_right_or_refused(int wrongMinutes)
    {
        const int Revisions = 12;
        static long TrueTime(long revision) => Day + (revision * Minute);
        var random = new Random(1);
        for (int round = 0; round < 60; round++)
        {
            int from = random.Next(3, Revisions);
            int until = Math.Min(from + random.Next(1, 4), Revisions);
            using var archive = new GrowingArchive { TimeOfEntry = index => TrueTime(index) + (index >= from && index < until ? wrongMinutes * Minute : 0) };
            for (int revision = 2; revision <= Revisions; revision++)
            {
                archive.PutThrough(revision);
                _ = revision is 2 or Revisions || random.Next(2) == 0 ? archive.AddSegment() : null;
                _ = revision == 2 || random.Next(6) == 0 ? archive.AddBase() : null;
            }

            var catalog = ArchiveCatalog.Of(archive.Objects.Keys);
            using var store = KeyValueStore.Open(new StoreOptions());
            for (int revision = 2; revision <= Revisions; revision++)
            {
                ArchiveSearchResult result = new ArchiveSearch(catalog, archive.Read).Run(store, new ArchiveTarget(null, TrueTime(revision)));
                Assert.True(
                    result.IsFound ? store.CurrentRevision == revision : wrongMinutes != 0 && result.Hole!.Description.Contains("clock", StringComparison.Ordinal),
                    $"round {round}, wrong from {from} until {until}, revision {revision}: {result}");
            }

            Assert.Equal(TrueTime(Revisions), new ArchiveSearch(catalog, archive.Read).Run(store, default).Point!.TimeMs);
            Assert.Equal(TrueTime(Revisions), catalog.Latest!.EndTimeMs);
        }
    }

    [Theory]
    [InlineData(new[] { 401, 402, 403, 404, 405, 406 }, 406, 2)]
    [InlineData(new[] { 401, 402, 403, 404 }, 769, 0)]
    [InlineData(new[] { 401, 402, 403, 38, 404, 404, 404, 404 }, 404, 0)]
    [InlineData(new[] { 401, 767, 403, 404, 405, 406, 407 }, 407, 3)]
    public void A_retention_of_three_days_keeps_three_days_of_bases(int[] days, int today, int deleted)
    {
        var catalog = ArchiveCatalog.Of(days.Select(static (day, i) => Names.State(i + 1, timeMs: day * Day)));
        Assert.Equal(deleted, ArchiveRetention.Outdated(catalog, today * Day, new ArchivePolicy { RetentionMs = 3 * Day }).Count);
    }

    [Fact]
    public void A_timeline_that_seems_to_begin_long_ago_supersedes_no_recent_one()
    {
        var catalog = ArchiveCatalog.Of([Names.State(1, timeMs: 403 * Day), Names.State(9, timeMs: 38 * Day, stretch: Names.Second)]);
        Assert.Empty(ArchiveRetention.Outdated(catalog, 404 * Day, 3 * Day));
    }
}
