using System.Buffers;
using System.Globalization;
using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Engine;
using Veche.Store.Engine.Rocks;
using Veche.Store.Mvcc;

namespace Veche.Store.Tests.Formats;

/// <summary>What random values of 4 KiB cost on the disk.</summary>
public sealed class DiskUseTests : IDisposable
{
    private const int Keys = 10_000;
    private const int ValueBytes = 4096;
    private const double DataBytes = Keys * ValueBytes;
    private const long Mebibyte = 1 << 20;

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-disk-use-").FullName;

    /// <summary>Every table that was there after a flush or a collection. Tables are written once, and their names are not used again.</summary>
    private readonly Dictionary<string, long> _tables = [];
    private readonly int[] _lastSeeds = new int[Keys];
    private int _puts;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_list_from_files_allocates_far_less_than_its_values()
    {
        using var store = new StoreHarness(KeyValueStore.Open(new StoreOptions { DataDirectory = _directory }));
        Put(store, Enumerable.Range(0, 500));
        store.Store.Flush();
        var all = new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
        var bytes = new ArrayBufferWriter<byte>(4 << 20);
        using RangeMessage message = store.Store.OpenRangeMessage(all);
        message.MaxBeginningBytes = 0;
        long before = GC.GetAllocatedBytesForCurrentThread();
        message.Measure();
        while (message.WriteNext(bytes, 256 << 10))
        {
            // Each call writes a piece.
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 500 * ValueBytes / 4);
        Assert.Equal(store.Store.Range(all).Kvs, RangeResponse.Parser.ParseFrom(bytes.WrittenSpan).Kvs);
    }

    /// <summary>Format 1 writes 2 bytes for each byte while it is filled, and takes at least twice the data.</summary>
    [Fact]
    public void A_value_is_written_once_and_compacted_history_gives_its_space_back()
    {
        var options = new StoreOptions { DataDirectory = _directory };
        using (var store = new StoreHarness(KeyValueStore.Open(options)))
        {
            Put(store, Enumerable.Range(0, Keys));
            Assert.InRange(_tables.Values.Sum() / DataBytes, 1, 1.1);

            var random = new Random(1);
            Put(store, Enumerable.Range(0, Keys).Select(_ => random.Next(Keys)));
            store.Compact(store.Store.CurrentRevision);
            Assert.False(store.Store.ReclaimSlice(int.MaxValue));
            store.Store.CollectGarbage(TestContext.Current.CancellationToken);
        }

        // Closing has waited for RocksDB's own merges, which keep their inputs until they end.
        Assert.InRange(NoteTables() / DataBytes, 1, 1.35);
        Assert.InRange(_tables.Values.Sum() / (double)(_puts * ValueBytes), 1, 1.6);
        using var again = new StoreHarness(KeyValueStore.Open(options));
        Sequences.AssertEqual([.. _lastSeeds.Select(ValueOf)], [.. again.Range("\0", "\0").Kvs.Select(static kv => kv.Value)]);
    }

    [Fact]
    public void Versions_that_a_reader_held_during_one_collection_go_with_the_next()
    {
        using var store = new StoreHarness(KeyValueStore.Open(new StoreOptions { DataDirectory = _directory }));
        Put(store, Enumerable.Range(0, 3000));
        using (store.Store.Capture())
        {
            store.Delete("key-00100", "key-99999");
            store.Compact(store.Store.CurrentRevision);
            Assert.False(store.Store.ReclaimSlice(int.MaxValue));
            store.Store.CollectGarbage(TestContext.Current.CancellationToken);
            Assert.InRange(NoteTables(), 3000 * ValueBytes, long.MaxValue);
        }

        store.Store.CollectGarbage(TestContext.Current.CancellationToken);
        Assert.InRange(NoteTables(), 100 * ValueBytes, 300 * ValueBytes);
    }

    /// <summary>One of these counts has the collection's own flush start an automatic merge, which must not keep the versions for the collection's view.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void A_collection_frees_space_however_many_files_wait_for_a_merge()
    {
        Assert.All(Enumerable.Range(0, RocksSizes.FilesBeforeMerging + 2), flushes =>
        {
            string directory = Path.Combine(_directory, "store");
            using (var store = new StoreHarness(KeyValueStore.Open(new StoreOptions { DataDirectory = directory })))
            {
                Put(store, Enumerable.Range(0, 2000));
                for (int i = 0; i < flushes; i++)
                {
                    Put(store, [0], waitsForMerges: false);
                }

                store.Delete("key-00100", "key-99999");
                store.Compact(store.Store.CurrentRevision);
                Assert.False(store.Store.ReclaimSlice(int.MaxValue));
                store.Store.CollectGarbage(TestContext.Current.CancellationToken);
            }

            long bytes = NoteTables();
            Directory.Delete(directory, recursive: true);
            Assert.InRange(bytes, 100 * ValueBytes, 300 * ValueBytes);
        });
    }

    /// <summary>This index is larger than the block cache. It is read only by a collection that follows no pass, as after a start.</summary>
    [Fact]
    public void A_collection_after_a_pass_does_not_read_the_index()
    {
        using var store = new StoreHarness(KeyValueStore.Open(new StoreOptions { DataDirectory = _directory }));
        store.DoAll([.. Enumerable.Range(0, 10_000).Select(static key => new Command
        {
            Put = new PutRequest { Key = UnsafeByteOperations.UnsafeWrap(StoreFiles.Noise(key, 2000)) },
        })]);
        store.Store.Flush();
        store.Compact(store.Store.CurrentRevision);
        Assert.False(store.Store.ReclaimSlice(int.MaxValue));

        long[] read = [.. Enumerable.Range(0, 2).Select(_ =>
        {
            long before = ReadByThisThread();
            store.Store.CollectGarbage(TestContext.Current.CancellationToken);
            return ReadByThisThread() - before;
        })];

        Assert.InRange(read[0], 0, Mebibyte);
        Assert.InRange(read[1], 10 * Mebibyte, long.MaxValue);
    }

    /// <summary>The pass does not see the versions of keys that it has left behind.</summary>
    [Fact]
    public void History_that_is_written_during_a_pass_is_not_taken_for_garbage()
    {
        using var store = new StoreHarness(KeyValueStore.Open(new StoreOptions { DataDirectory = _directory }));
        Put(store, Enumerable.Range(3000, 1000));
        store.Compact(store.Store.CurrentRevision);
        Assert.True(store.Store.ReclaimSlice(10));
        Put(store, Enumerable.Range(0, 3000));
        Assert.False(store.Store.ReclaimSlice(int.MaxValue));
        long written = _tables.Values.Sum();

        store.Store.CollectGarbage(TestContext.Current.CancellationToken);

        NoteTables();
        Assert.InRange(_tables.Values.Sum() - written, 0, Mebibyte);
    }

    /// <summary>Slices end between keys and between the versions of one key. A version that was counted twice would keep its file.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(1000)]
    public void A_pass_in_slices_finds_the_files_that_hold_only_garbage(int versionsPerSlice)
    {
        using (var store = new StoreHarness(KeyValueStore.Open(new StoreOptions { DataDirectory = _directory })))
        {
            Put(store, Enumerable.Range(0, 4000).Select(static put => put % 1000));
            store.Compact(store.Store.CurrentRevision);
            while (store.Store.ReclaimSlice(versionsPerSlice))
            {
                // Each call removes some.
            }

            store.Store.CollectGarbage(TestContext.Current.CancellationToken);
        }

        Assert.InRange(NoteTables() / (1000.0 * ValueBytes), 1, 1.35);
    }

    [Fact]
    public void A_collection_that_is_cancelled_in_its_pause_rewrites_nothing_more_and_the_next_one_does()
    {
        using StoreHarness store = OpenWithGarbage();
        using var stop = new CancellationTokenSource();

        store.Store.CollectGarbage(stop.Cancel, stop.Token);

        Assert.InRange(NoteTables(), 2000 * ValueBytes, long.MaxValue);
        store.Store.CollectGarbage(TestContext.Current.CancellationToken);
        Assert.InRange(NoteTables(), 100 * ValueBytes, 300 * ValueBytes);
    }

    [Fact]
    public void A_defragmentation_does_not_wait_for_the_pause_of_a_collection()
    {
        using StoreHarness store = OpenWithGarbage();
        long bytesInPause = 0;

        store.Store.CollectGarbage(
            () =>
            {
                OnAnotherThread(store.Store.Defragment);
                bytesInPause = NoteTables();
            },
            TestContext.Current.CancellationToken);

        Assert.InRange(bytesInPause, 100 * ValueBytes, 300 * ValueBytes);
    }

    [Fact]
    public void A_store_closes_in_the_pause_of_a_collection_which_then_fails()
    {
        StoreHarness store = OpenWithGarbage();

        IOException failure = Assert.Throws<IOException>(
            () => store.Store.CollectGarbage(() => OnAnotherThread(store.Dispose), TestContext.Current.CancellationToken));

        Assert.Equal("the store is closed", failure.Message);
    }

    /// <summary>RocksDB records the options that are in force.</summary>
    [Fact]
    public void The_log_of_RocksDB_is_rotated()
    {
        new RocksEngine(_directory).Dispose();
        string[] options = [.. File.ReadLines(Directory.GetFiles(_directory, "OPTIONS-*").Max()!).Select(static line => line.Trim())];
        Assert.Contains("max_log_file_size=1048576", options);
        Assert.Contains("keep_log_file_num=4", options);
    }

    /// <summary>The filter of this file has 750 KB, more than a shard of the block cache.</summary>
    [Fact]
    public void A_look_up_among_many_small_records_reads_a_few_blocks()
    {
        const int Records = 600_000;
        static byte[] KeyOf(int number) => [KeyLayout.Current, (byte)(number >> 16), (byte)(number >> 8), (byte)number];
        using var engine = new RocksEngine(_directory);
        var loader = new BulkLoader(engine);
        for (int number = 0; number < Records; number++)
        {
            loader.Put(KeyOf(number), [1]);
        }

        loader.Commit();
        engine.Flush();
        engine.Defragment();
        long before = ReadByThisThread();
        Assert.All(Enumerable.Range(0, 100), number => Assert.NotNull(engine.Get(KeyOf(number * (Records / 100)))));
        Assert.InRange((ReadByThisThread() - before) / 100, 1, 32 << 10);
    }

    [Theory]
    [InlineData(true, 1, 1.2)]
    [InlineData(false, 0.005, 0.2)]
    public void A_flush_reads_history_back_into_the_page_cache_only_while_values_are_read(bool readsValues, double least, double most)
    {
        using var store = new StoreHarness(KeyValueStore.Open(new StoreOptions { DataDirectory = _directory }));
        store.DoAll([.. Enumerable.Range(0, 1000).Select(static key => new Command { Put = new PutRequest { Key = B($"key-{key}"), Value = ValueOf(key) } })]);
        Assert.Single(store.Range("key-1", more: request => request.KeysOnly = !readsValues).Kvs);
        long before = ReadByThisThread();
        store.Store.Flush();
        Assert.InRange((ReadByThisThread() - before) / (1000.0 * ValueBytes), least, most);
    }

    [Theory]
    [InlineData(new[] { 100, 90, 80, 70 }, new int[0])]
    [InlineData(new[] { 100, 40, 100, 70 }, new[] { 1 })]
    [InlineData(new[] { 30, 100, 40, 60 }, new[] { 0, 2 })]
    [InlineData(new[] { 5, 300, 300, 300 }, new[] { 0 })]
    public void The_emptiest_files_are_rewritten_and_no_more_than_needed(int[] keptMebibytes, int[] expected)
    {
        StoredRange[] parts = [.. keptMebibytes.Select(static (_, i) => new StoredRange([(byte)i], [(byte)(i + 1)], 100 * Mebibyte))];
        long[] kept = [.. keptMebibytes.Select(static count => count * Mebibyte)];
        Assert.Equal(expected, HistoryGarbage.Choose(parts, kept).Select(static part => (int)part.Start[0]));
    }

    /// <summary>Linux counts the bytes that a thread has read, from the page cache or not.</summary>
    private static long ReadByThisThread()
    {
        Platform.NeedsLinux("/proc");
        return long.Parse(File.ReadLines("/proc/thread-self/io").First().Split(' ')[1], CultureInfo.InvariantCulture);
    }

    private static ByteString ValueOf(int seed) => UnsafeByteOperations.UnsafeWrap(StoreFiles.Noise(seed, ValueBytes));

    private static void OnAnotherThread(Action work) => Task.Factory.StartNew(work, TaskCreationOptions.LongRunning).Wait();

    /// <summary>100 values are kept of 2,000, and the files still have all.</summary>
    private StoreHarness OpenWithGarbage()
    {
        var store = new StoreHarness(KeyValueStore.Open(new StoreOptions { DataDirectory = _directory }));
        Put(store, Enumerable.Range(0, 2000));
        store.Delete("key-00100", "key-99999");
        store.Compact(store.Store.CurrentRevision);
        Assert.False(store.Store.ReclaimSlice(int.MaxValue));
        return store;
    }

    /// <param name="store">The store.</param>
    /// <param name="keys">Flushed by the thousand.</param>
    /// <param name="waitsForMerges">All stores of the process share one thread for merges, and what a merge writes depends on the files that came before it began.</param>
    private void Put(StoreHarness store, IEnumerable<int> keys, bool waitsForMerges = true)
    {
        foreach (int[] batch in keys.Chunk(1000))
        {
            store.DoAll([.. batch.Select(key => new Command
            {
                Put = new PutRequest { Key = B($"key-{key:D5}"), Value = ValueOf(_lastSeeds[key] = ++_puts) },
            })]);

            // The flush meets a reader's view, as it does in a server.
            Assert.Single(store.Range("\0", "\0", static request => request.Limit = 1).Kvs);
            store.Store.Flush();
            NoteTables();
            if (waitsForMerges)
            {
                ((RocksEngine)store.Store.Engine).WaitForMerges();
                NoteTables();
            }
        }
    }

    /// <returns>The bytes of those that are there now.</returns>
    private long NoteTables()
    {
        long bytes = 0;

        // A merge may delete one meanwhile. Exists reads its length too.
        foreach (FileInfo table in new DirectoryInfo(_directory).GetFiles("*.sst", SearchOption.AllDirectories).Where(static table => table.Exists))
        {
            bytes += _tables[table.Name] = table.Length;
        }

        return bytes;
    }
}
