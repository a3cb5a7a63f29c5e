using System.Text;
using Veche.Store.Engine;
using Veche.Store.Engine.Rocks;
using Veche.Store.Mvcc;
using static Veche.Store.Tests.Engine.ScratchDatabase;

namespace Veche.Store.Tests.Engine;

/// <summary>Which files a flush makes, and how the keyspace is divided by them.</summary>
public sealed class TableFilesTests : IDisposable
{
    private const int MinHistoryBytes = 256 << 10;

    private readonly ScratchDatabase _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [Theory]
    [InlineData(MinHistoryBytes - 1, "c1")]
    [InlineData(MinHistoryBytes, "c1 h2 i1")]
    public void New_history_gets_a_file_of_its_own_when_there_is_enough(int historyBytes, string firstKeys)
    {
        _scratch.Files.Write([Run("c1 c2 -h1 -h3 i1 i2"), Run("h2", new byte[historyBytes - 6])]);
        Assert.Equal(firstKeys, string.Join(' ', "chi".SelectMany(FirstKeys)));
        Assert.Empty(Directory.GetFiles(_scratch.Location, "gathered-*"));
        Assert.Null(_scratch.Database.ManifestUncertain);
    }

    [Fact]
    public void A_file_ends_at_its_limit_of_bytes()
    {
        const int PairBytes = 128 << 10, Pairs = (int)(RocksSizes.MaxFlushedFileBytes / PairBytes);
        _scratch.Files.Write([Run(string.Join(' ', Enumerable.Range(0, Pairs + 1).Select(static i => $"c{i:D4}")), new byte[PairBytes - 5])]);
        Assert.Equal(["c0000", $"c{Pairs}"], FirstKeys('c'));
    }

    [Theory]
    [InlineData("h1", 200_000, false, 1)]
    [InlineData("c1 h1", 300_000, false, 1)]
    [InlineData("c1 h1", 300_000, true, 2)]
    public void A_flush_reads_its_files_back_but_for_separate_history_that_no_client_reads(string keys, int valueBytes, bool isHistoryRead, int values)
    {
        _scratch.Database.Warmer.NoteRead(isHistoryRead ? "h"u8 : "c"u8);
        long bytes = ThreadCosts.Reads(() => _scratch.Flush(keys, valueBytes)).Bytes;

        // RocksDB itself reads the one block of each file, for its first key.
        Assert.Equal(values + _scratch.Tables().Length, bytes / valueBytes);
    }

    [Fact]
    public void Ranges_are_cut_where_files_begin_and_a_small_one_is_joined_to_the_next()
    {
        _scratch.Flush("h2", 2 << 20);
        _scratch.Flush("h1");
        _scratch.Flush("h3 h5");
        _scratch.Flush("h4");
        _scratch.Flush("i1");
        Assert.Equal(["h1", "h2", "h3", "h4"], FirstKeys('h'));
        List<byte[]> starts = FileRanges.FirstKeys(_scratch.Database, KeyLayout.History);
        List<StoredRange> ranges = FileRanges.Of(_scratch.Database, KeyLayout.History, starts, _scratch.Health);
        Assert.Equal(
            ["h-h3:2", "h3-i:0"],
            ranges.Select(static range => $"{Encoding.UTF8.GetString(range.Start)}-{Encoding.UTF8.GetString(range.End)}:{range.Bytes >> 20}"));
    }

    [Fact]
    public void Compacting_a_range_rewrites_its_file_of_the_last_level_and_not_the_file_at_its_end()
    {
        _scratch.Flush("h10");
        _scratch.Flush("h20");
        string[] before = _scratch.Tables();
        _scratch.Database.Compact(new StoredRange("h10"u8.ToArray(), "h20"u8.ToArray(), 0), _scratch.Health);
        _scratch.Database.WaitForCompactions(timeoutMicroseconds: 0, out _);
        Assert.Equal([false, true], before.Select(File.Exists));
    }

    [Fact]
    public void Reading_files_back_allocates_no_buffer()
    {
        List<string> files = [.. Enumerable.Repeat(Path.Combine(_scratch.Location, "CURRENT"), 100)];
        Assert.InRange(ThreadCosts.AllocatedWhenWarm(() => files.ForEach(PageCacheWarmer.Warm)), 0, 1000 * files.Count);
    }

    private IEnumerable<string> FirstKeys(char kind) => FileRanges.FirstKeys(_scratch.Database, (byte)kind).Select(static key => Encoding.UTF8.GetString(key));
}
