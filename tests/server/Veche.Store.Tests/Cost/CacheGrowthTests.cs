using Google.Protobuf;
using Veche.Api;
using Veche.Store.Engine.Rocks;
using Veche.Store.Mvcc;

namespace Veche.Store.Tests.Cost;

/// <summary>The caches grow with the data, and not with how often it is written.</summary>
public sealed class CacheGrowthTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-cache-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void The_blocks_of_replaced_files_leave_the_cache()
    {
        const int Keys = 100, ValueBytes = 10_000;
        using var engine = new RocksEngine(_directory);
        engine.SetCacheBytes(64 << 20);
        for (int round = 0; round < 5; round++)
        {
            byte[] value = StoreFiles.Noise(round, ValueBytes);
            for (byte key = 0; key < Keys; key++)
            {
                engine.Batch.Put([KeyLayout.Current, key], value);
            }

            engine.Commit();
            engine.Flush();
            engine.Defragment();
            engine.WaitForMerges();
            Assert.All(Enumerable.Range(0, Keys), key => Assert.True(value.AsSpan().SequenceEqual(engine.Get([KeyLayout.Current, (byte)key]))));
        }

        Assert.InRange(engine.CachedBytes, Keys * ValueBytes, 3 * Keys * ValueBytes);
    }

    [Fact]
    public void A_large_value_keeps_its_place_while_its_revision_and_version_rise()
    {
        RecentKeyValues cache = RecentKeyValues.ForLargeValues(1 << 20);
        var quiet = new KeyValue { Key = B("quiet"), Value = ByteString.CopyFrom(new byte[400_000]) };
        cache.Set(quiet.Key.Span, quiet);
        for (long revision = 1; revision < int.MaxValue; revision *= 10)
        {
            var busy = new KeyValue { Key = B("busy"), Value = quiet.Value, ModRevision = revision, Version = revision };
            cache.Set(busy.Key.Span, busy);
            Assert.Equal(busy, KeyValue.Parser.ParseFrom(cache.RecordOf(busy.Key.Span)));
        }

        Assert.True(quiet.Equals(KeyValue.Parser.ParseFrom(cache.RecordOf(quiet.Key.Span))));
    }
}
