using Google.Protobuf;
using Veche.Api.Members;
using Veche.Store.Engine.Rocks;
using Veche.Store.Mvcc;

namespace Veche.Store.Tests;

/// <summary>What counts against the quota, and which prefixes it belongs to.</summary>
public sealed class UsageTests : IDisposable
{
    private const int ValueBytes = 10_000;

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-usage-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("", 1, "a/:2:2:3 /r/:1:1:0 b:0:0:1")]
    [InlineData("", 2, "a/x/:1:1:2 a/y:1:1:1 /r/s/:1:1:0 b:0:0:1")]
    [InlineData("a/", 1, "a/x/:1:1:2 a/y:1:1:1")]
    [InlineData("c", 1, "")]
    public void Current_values_and_history_are_summed_by_prefix(string prefix, int depth, string expected)
    {
        using StoreHarness store = Filled();
        UsageReply usage = store.Store.MeasureUsage(new UsageRequest { Prefix = B(prefix), Depth = depth }, CancellationToken.None);
        Assert.Equal(
            expected.Split(' ', StringSplitOptions.RemoveEmptyEntries).Order(),
            usage.Largest.Select(static one => $"{one.Prefix.ToStringUtf8()}:{one.Keys}:{one.CurrentBytes / ValueBytes}:{one.HistoryBytes / ValueBytes}").Order());
        Assert.Equal(usage.Largest.OrderByDescending(static one => one.CurrentBytes + one.HistoryBytes), usage.Largest);
    }

    [Fact]
    public void The_quota_counts_each_version_once_and_equals_the_total_of_the_prefixes()
    {
        using StoreHarness store = Filled();
        UsageReply usage = store.Store.MeasureUsage(new UsageRequest { Limit = 1 }, CancellationToken.None);
        Assert.Equal(ByteString.CopyFromUtf8("a/"), Assert.Single(usage.Largest).Prefix);
        Assert.Equal(usage.Total.CurrentBytes + usage.Total.HistoryBytes, store.Store.UsedBytes);
        Assert.InRange(store.Store.UsedBytes, 7 * ValueBytes, (7 * ValueBytes) + 500);

        store.Compact(store.Store.CurrentRevision);
        store.Store.Tidy();
        Assert.InRange(store.Store.UsedBytes, 3 * ValueBytes, (3 * ValueBytes) + 500);
    }

    [Fact]
    public void A_store_that_an_earlier_release_has_written_is_counted_when_it_is_opened()
    {
        long used;
        using (StoreHarness store = Filled())
        {
            store.Store.Flush();
            used = store.Store.UsedBytes;
        }

        using (var engine = new RocksEngine(Path.Combine(_directory, "store-1")))
        {
            engine.Batch.Put([KeyLayout.Meta], engine.Get([KeyLayout.Meta]).AsSpan(..^sizeof(long)));
            engine.Commit();
            engine.Flush();
        }

        using StoreHarness again = Open();
        Assert.Equal(used, again.Store.UsedBytes);
    }

    private StoreHarness Open() => new(KeyValueStore.Open(new StoreOptions { DataDirectory = _directory }));

    private StoreHarness Filled()
    {
        StoreHarness store = Open();
        foreach (string key in "a/x/1 a/x/1 a/x/1 a/y a/y b /r/s/t".Split(' '))
        {
            store.Put(key, new string('v', ValueBytes));
        }

        store.Delete("b");
        return store;
    }
}
