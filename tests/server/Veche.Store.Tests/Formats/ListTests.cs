using System.Buffers;
using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Replica;

namespace Veche.Store.Tests.Formats;

/// <summary>Lists of values that are stored once.</summary>
public sealed class ListTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-list-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    /// <summary>Each listed value is followed in the history by those of other keys.</summary>
    [Theory]
    [InlineData(0, 0)]
    [InlineData(5, 0)]
    [InlineData(50, 100)]
    public void Values_that_lie_close_together_are_read_without_look_ups_in_whatever_order_they_were_written(int others, int lookUps)
    {
        using var home = new ObservedHome();
        using StoreHarness store = home.Open();
        Command other = StoreHarness.PutOf("other", "");
        store.DoAll([.. Enumerable.Range(0, 100).SelectMany(i => Enumerable.Repeat(other, others).Prepend(new() { Put = Put(i * 37 % 100, 1024) }))]);
        home.HistoryReads = 0;

        Assert.Equal(100, List(store, new RangeRequest { Key = B("k"), RangeEnd = B("l") }, windowBytes: 1 << 20).Kvs.Count);

        Assert.Equal((100, lookUps), (home.References, home.HistoryReads));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(100_000, 0)]
    [InlineData(16 << 20, 0, Traits = ["Category", "Slow"])]
    [InlineData(100_000, 16)]
    [InlineData(100_000, 1024, Traits = ["Category", "Slow"])]
    public void A_list_equals_single_reads_over_files_memory_transactions_deletions_and_compaction(int windowBytes, int cacheMib)
    {
        using var store = new StoreHarness(KeyValueStore.Open(new StoreOptions { DataDirectory = _directory, ValueCacheBytes = cacheMib << 20 }));
        var random = new Random(windowBytes);
        for (int round = 0; round < 12; round++)
        {
            long before = store.Store.CurrentRevision;
            for (int i = 0; i < 20; i++)
            {
                IEnumerable<PutRequest> puts = Enumerable.Range(random.Next(300), random.Next(8) == 0 ? 110 : 1)
                    .Select(key => Put(key, random.Next(200) == 0 ? 600_000 : random.Next(4000)));
                Assert.IsType<TxnResponse>(store.Txn(new TxnRequest { Success = { puts.Select(static put => new RequestOp { RequestPut = put }) } }));
                store.Delete($"k{random.Next(300)}");
            }

            if (round % 3 == 1)
            {
                store.Store.Flush();
                store.Compact(before);
                store.Store.ReclaimSlice(int.MaxValue);
            }

            var request = new RangeRequest { Key = B("k"), RangeEnd = B("l"), Revision = round % 2 * before, Limit = round % 4 * 90 };
            Assert.True(store.Store.Range(request).Equals(List(store, request, windowBytes)), $"round {round}");
        }
    }

    /// <summary>Keys are written again after the list has begun. Every version has the same length, and all are several times the cache.</summary>
    [Fact]
    public void A_list_has_the_values_of_its_revision_whichever_versions_are_in_memory()
    {
        using var store = new StoreHarness(KeyValueStore.Open(new StoreOptions { ValueCacheBytes = 16 << 20 }));
        var random = new Random(1);
        void Write() => store.DoAll([.. Enumerable.Range(0, 200).Select(_ => new Command
        {
            Put = new() { Key = B($"k{random.Next(800)}"), Value = UnsafeByteOperations.UnsafeWrap(StoreFiles.Noise(random.Next(), 40_000)) },
        })]);
        var request = new RangeRequest { Key = B("k"), RangeEnd = B("l") };
        for (int round = 0; round < 8; round++)
        {
            RangeResponse then = store.Store.Range(request);
            Assert.True(then.Equals(List(store, request, windowBytes: 1 << 20, meanwhile: Write)), $"round {round}");
        }
    }

    [Fact]
    public void A_sorted_list_takes_recent_values_from_memory_and_equals_that_of_a_store_without_them()
    {
        using var home = new ObservedHome();
        using StoreHarness cached = new(KeyValueStore.Open(home, new StoreOptions { ValueCacheBytes = 16 << 20 }));
        using StoreHarness plain = new(KeyValueStore.Open(new StoreOptions()));
        foreach (int number in Enumerable.Range(0, 100))
        {
            var put = new PutRequest { Key = B($"k{number % 50}"), Value = UnsafeByteOperations.UnsafeWrap(StoreFiles.Noise(number, 2000 + (number % 2))) };
            Array.ForEach([cached, plain], store => store.DoAll([new Command { Put = put }]));
        }

        var request = new RangeRequest { Key = B("k"), RangeEnd = B("l"), SortTarget = RangeRequest.Types.SortTarget.Value };
        home.HistoryReads = 0;
        Assert.Equal(plain.Store.Range(request).Kvs, cached.Store.Range(request).Kvs);
        Assert.Equal(0, home.HistoryReads);

        request.Revision = cached.Store.CurrentRevision - 25;
        Assert.Equal(plain.Store.Range(request).Kvs, cached.Store.Range(request).Kvs);
    }

    /// <summary>Without other keys between them the values are iterated, and with them looked up.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(50)]
    public void A_damaged_block_of_values_fails_the_list_and_is_reported(int others)
    {
        var options = new StoreOptions { DataDirectory = _directory };
        using (var before = new StoreHarness(KeyValueStore.Open(options)))
        {
            Command other = StoreHarness.PutOf("other", "");
            before.DoAll([.. Enumerable.Range(0, 96).SelectMany(i => Enumerable.Repeat(other, others).Prepend(new() { Put = Put(i, 4096) }))]);
        }

        string table = Directory.GetFiles(_directory, "*.sst", SearchOption.AllDirectories).MaxBy(static path => new FileInfo(path).Length)!;
        byte[] bytes = File.ReadAllBytes(table);
        bytes[bytes.Length / 2] ^= 1;
        File.WriteAllBytes(table, bytes);
        using var store = new StoreHarness(KeyValueStore.Open(options));
        List<string> reported = [];
        store.Store.Damaged = reported.Add;

        Assert.Throws<StateDamagedException>(() => List(store, new RangeRequest { Key = B("k"), RangeEnd = B("l") }, windowBytes: 1 << 20));

        Assert.Contains("checksum", Assert.Single(reported), StringComparison.Ordinal);
    }

    [Fact]
    public void A_batch_that_has_to_wait_for_a_flush_reports_it()
    {
        using var store = new StoreHarness(KeyValueStore.Open(new StoreOptions { DataDirectory = _directory }));
        List<StallCause?> waits = [];
        ((IReportsWaits)store.Store).WaitsFor = waits.Add;
        for (int i = 0; i < 30; i++)
        {
            store.Do(new Command { Put = Put(i, 1 << 20) });
        }

        Assert.Equal([StallCause.Flush, null], waits);
    }

    private static PutRequest Put(int key, int bytes) =>
        new() { Key = B($"k{key}"), Value = UnsafeByteOperations.UnsafeWrap(StoreFiles.Noise(key + bytes, bytes)) };

    private static RangeResponse List(StoreHarness store, RangeRequest request, int windowBytes, Action? meanwhile = null)
    {
        using RangeMessage message = store.Store.OpenRangeMessage(request);
        meanwhile?.Invoke();
        message.MaxBeginningBytes = windowBytes;
        var bytes = new ArrayBufferWriter<byte>((int)message.Measure() + 32);
        while (message.WriteNext(bytes, 20_000))
        {
            // Each call writes a piece.
        }

        return RangeResponse.Parser.ParseFrom(bytes.WrittenSpan);
    }
}
