using Veche.Archive;
using Veche.Hosting.Archiving;

namespace Veche.Server.Tests.Archiving;

public sealed class ArchiveClockTests
{
    [Fact]
    public void A_jump_is_noticed_once_and_adds_nothing_to_the_time_that_deletes()
    {
        var time = new TwoClocks { WallMs = 1000 };
        var clock = new ArchiveClock(time);
        Assert.Equal((0, 1000), (clock.TakeStep(), clock.ProvenMs(new ArchiveCatalog())));
        (time.WallMs, time.MonotonicMs) = (901_500, 500);
        Assert.Equal((900_000, 0, 1500), (clock.TakeStep(), clock.TakeStep(), clock.ProvenMs(new ArchiveCatalog())));
        time.WallMs = 1500;
        Assert.Equal(-900_000, clock.TakeStep());
    }

    [Fact]
    public void A_clock_that_is_ahead_at_the_start_counts_from_the_end_of_the_archive()
    {
        var end = new ArchiveName { ClusterId = 1, Stretch = "s", Kind = ArchiveKind.BaseEnd, First = 1, Last = new(1, 1), TimeMs = 1000, Writer = 1 };
        Assert.Equal(1000, new ArchiveClock(new TwoClocks { WallMs = 900_000 }).ProvenMs(ArchiveCatalog.Of([end])));
    }

    [Fact]
    public void Entries_after_a_correction_get_the_corrected_time()
    {
        var times = new AppliedTimes();
        times.Note(1, 900_000);
        times.Note(2, 1000);
        Assert.Equal([900_000, 1000, 2000], times.Of(1, 3, 2000).Select(static mark => mark.TimeMs));
    }

    private sealed class TwoClocks : TimeProvider
    {
        public long WallMs { get; set; }

        public long MonotonicMs { get; set; }

        public override long TimestampFrequency => 1000;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(WallMs);

        public override long GetTimestamp() => MonotonicMs;
    }
}
