using System.Globalization;
using Veche.Replica;
using Veche.Store.Engine;
using Veche.Store.Engine.Rocks;
using Veche.Store.Mvcc;

namespace Veche.Store.Tests.Engine;

/// <summary>When the engine on disk flushes, rewrites and closes its files.</summary>
public sealed class RocksEngineUpkeepTests : IDisposable
{
    private const int ValueBytes = 300_000;

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-upkeep-").FullName;
    private readonly RocksEngine _engine;

    public RocksEngineUpkeepTests() => _engine = new RocksEngine(_directory);

    public void Dispose()
    {
        _engine.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public void A_flush_is_asked_for_and_then_enforced_at_exactly_their_limits()
    {
        byte[] value = new byte[RocksSizes.GatheredBytes - 1];
        bool isDue = false;
        _engine.FlushIsDue = () => isDue = true;
        List<StallCause?> waits = [];
        for (long bytes = value.Length + 1; bytes <= RocksSizes.MostUnflushedBytes; bytes += value.Length + 1)
        {
            _engine.Batch.Put("c"u8, value);
            _engine.Commit();
            _engine.FlushIfFull(waits.Add);
            Assert.Equal((bytes >= RocksSizes.DueBytes, bytes % RocksSizes.MostUnflushedBytes), (isDue, _engine.UnflushedBytes));
        }

        Assert.Equal([StallCause.Flush, null], waits);
    }

    [Fact]
    public void The_writer_reads_what_it_has_committed_whether_it_is_gathered_sorted_or_flushed()
    {
        var random = new Random(1);
        byte[]?[] expected = new byte[]?[12];

        // Keys that differ early, and keys that differ only after many bytes.
        static byte[] Key(int number) => B($"c{number % 3}----------{number}").ToByteArray();
        for (int step = 1; step <= 300; step++)
        {
            int number = random.Next(expected.Length);
            _engine.Batch.Delete(Key(number));
            if ((expected[number] = random.Next(3) == 0 ? null : BitConverter.GetBytes(step)) is { } value)
            {
                _engine.Batch.Put(Key(number), value);
            }

            _engine.Commit();
            if (step % 100 == 0)
            {
                _engine.Flush();
            }
            else if (random.Next(6) == 0)
            {
                _engine.OpenView().Dispose();
            }

            number = random.Next(expected.Length);
            Assert.Equal(expected[number], _engine.Get(Key(number)));
        }
    }

    [Fact]
    public void Files_are_closed_once_with_the_last_view_and_their_size_stays_known()
    {
        Assert.Equal(_directory, _engine.Location);
        Flush("c1");
        long size = _engine.SizeBytes;
        Assert.InRange(size, ValueBytes, 2 * ValueBytes);
        int closed = 0;
        using (IEngineView view = _engine.OpenView())
        {
            _engine.Dispose(() => closed++);
            _engine.Dispose();
            Assert.Equal(0, closed);
            Assert.NotNull(view.Get("c1"u8));
            Assert.Throws<ObjectDisposedException>(_engine.OpenView);
            Assert.Throws<IOException>(() => Rewrite());
        }

        Assert.Equal((size, 1), (_engine.SizeBytes, closed));
    }

    [Fact]
    public void Readers_share_a_view_until_files_are_released_or_flushed()
    {
        foreach (Action release in new Action[] { _engine.ReleaseFiles, _engine.Flush, _engine.Commit, _engine.Defragment })
        {
            using IEngineView first = _engine.OpenView(), second = _engine.OpenView();
            Assert.Same(first, second);
            release();
            using IEngineView third = _engine.OpenView();
            Assert.NotSame(first, third);
        }
    }

    [Fact]
    public void A_value_that_the_writer_reads_keeps_new_history_in_the_page_cache()
    {
        long unread = ThreadCosts.Reads(() => Flush("h1")).Bytes / ValueBytes;
        _engine.Get("h0"u8);
        Assert.Equal(unread + 1, ThreadCosts.Reads(() => Flush("h2")).Bytes / ValueBytes);
    }

    [Fact]
    public void A_rewrite_flushes_the_deletions_only_when_it_has_ranges_and_then_frees_each()
    {
        Array.ForEach(["h1", "i1", "j1"], Flush);
        _engine.Batch.Delete("h1"u8);
        _engine.Commit();
        Rewrite();
        Assert.NotEqual(0, _engine.UnflushedBytes);

        using (IEngineView view = _engine.OpenView())
        {
            view.OpenIterator("a"u8, "z"u8).Dispose();
        }

        Rewrite("jh");
        _engine.WaitForMerges();
        Assert.Equal(2, _engine.SizeBytes / ValueBytes);
        Assert.False(_engine.HasViewsOlderThanRewrite);
    }

    [Fact]
    public void A_view_counts_as_older_than_every_later_rewrite_until_it_is_disposed()
    {
        IEngineView old = _engine.OpenView();
        Assert.False(_engine.HasViewsOlderThanRewrite);
        Rewrite("h");
        Rewrite("h");
        using IEngineView newer = _engine.OpenView();
        Assert.True(_engine.HasViewsOlderThanRewrite);
        old.Dispose();
        Assert.False(_engine.HasViewsOlderThanRewrite);
    }

    [Fact]
    public void A_range_without_space_fails_the_rewrite_only_after_the_others()
    {
        Flush("h1");
        int last = int.Parse(Path.GetFileNameWithoutExtension(Directory.GetFiles(_directory, "*.sst").Single()), CultureInfo.InvariantCulture);
        for (int number = last + 1; number < last + 10; number++)
        {
            Platform.LinkToFullDevice(Path.Combine(_directory, $"{number:D6}.sst"));
        }

        int begun = 0;
        Assert.Throws<StateFullException>(() => Rewrite("hj", () => begun++));
        Assert.Equal(2, begun);
    }

    private void Flush(string key)
    {
        _engine.Batch.Put(B(key).Span, StoreFiles.Noise(1, ValueBytes));
        _engine.Commit();
        _engine.Flush();
    }

    /// <summary>Rewrites a range for each letter.</summary>
    private void Rewrite(string kinds = "", Action? beforeRange = null) => _engine.Rewrite(
        KeyLayout.History,
        starts: null,
        (_, _) => [.. kinds.Select(static kind => new StoredRange([(byte)kind], [(byte)(kind + 1)], 0))],
        beforeRange,
        CancellationToken.None);
}
