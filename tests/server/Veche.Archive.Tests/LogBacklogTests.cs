namespace Veche.Archive.Tests;

public sealed class LogBacklogTests
{
    private const long MiB = 1 << 20;

    [Theory]
    [InlineData(1_000_000, 100_000 * MiB, 256 * MiB, false)]
    [InlineData(1_000_000, 100_000 * MiB, 255 * MiB, true)]
    [InlineData(1, MiB, 0, false)]
    [InlineData(8 * MiB, 2_000 * MiB, 65_000 * MiB, false)]
    [InlineData((8 * MiB) + 1, 2_000 * MiB, 65_000 * MiB, true)]
    public void Entries_stay_until_the_disk_or_the_memory_is_short(long entries, long logBytes, long freeBytes, bool isFull) =>
        Assert.Equal(isFull, new LogBacklog(256 * MiB, 1024 * MiB).IsFull(entries, logBytes, freeBytes));

    [Theory]
    [InlineData(256 * MiB, false)]
    [InlineData(257 * MiB, true)]
    public void A_log_in_memory_takes_a_quarter_of_it(long logBytes, bool isFull) =>
        Assert.Equal(isFull, new LogBacklog(null, 1024 * MiB).IsFull(1, logBytes, long.MaxValue));
}
