using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store.Tests.Mvcc;

public sealed class HistoryGarbageTests
{
    /// <summary>Sizes are in mebibytes. A range is its first part, its end and its size.</summary>
    [Theory]
    [InlineData(new[] { 100 }, new[] { 80 }, "")]
    [InlineData(new[] { 101 }, new[] { 80 }, "0-1:101")]
    [InlineData(new[] { 16, 100 }, new[] { 2, 100 }, "")]
    [InlineData(new[] { 17, 100 }, new[] { 2, 100 }, "0-1:17")]
    [InlineData(new[] { 3 }, new[] { 0 }, "")]
    [InlineData(new[] { 4, 0 }, new[] { 0, 0 }, "0-1:4")]
    [InlineData(new[] { 20, 20, 20 }, new[] { 15, 20, 5 }, "2-3:20")]
    [InlineData(new[] { 8, 8, 8, 8 }, new[] { 0, 8, 0, 0 }, "0-1:8 2-4:16")]
    [InlineData(new[] { 32, 31, 1, 5 }, new[] { 0, 0, 0, 0 }, "0-3:64 3-4:5")]
    public void Parts_are_rewritten_when_that_frees_enough_and_neighbours_are_joined_up_to_a_limit(int[] sizes, int[] kept, string expected)
    {
        List<StoredRange> chosen = HistoryGarbage.Choose(
            [.. sizes.Select(static (size, i) => new StoredRange([(byte)i], [(byte)(i + 1)], (long)size << 20))],
            [.. kept.Select(static size => (long)size << 20)]);
        Assert.Equal(expected, string.Join(' ', chosen.Select(static range => $"{range.Start[0]}-{range.End[0]}:{range.Bytes >> 20}")));
    }

    [Theory]
    [InlineData(50, 100)]
    [InlineData(900, 900)]
    public void A_pass_counts_versions_by_file_and_takes_all_newer_history_for_kept(long newerBytes, long newerKept)
    {
        KeptHistory kept = KeptHistory.ForPass([HistoryKey(3), HistoryKey(3), HistoryKey(5), HistoryKey(8), HistoryKey(9)], through: 7);
        Assert.Equal([[KeyLayout.History], HistoryKey(3), HistoryKey(5), HistoryKey(8)], kept.Starts);
        for (int main = 2; main <= 8; main++)
        {
            kept.Add(new Revision(main, 0), 100 - KeyLayout.MaxHistoryLength);
        }

        kept.Remove(new Revision(6, 0), 100 - KeyLayout.MaxHistoryLength);
        StoredRange[] parts = [new(kept.Starts[0], HistoryKey(5), 999), new(HistoryKey(5), HistoryKey(8), 999), new(HistoryKey(8), [255], newerBytes)];
        Assert.Equal([300, 200, newerKept], kept.BytesOf(parts));
    }

    internal static byte[] HistoryKey(long main, long sub = 0) =>
        KeyLayout.WriteHistory(new byte[KeyLayout.MaxHistoryLength], new Revision(main, sub), tombstone: false).ToArray();
}
