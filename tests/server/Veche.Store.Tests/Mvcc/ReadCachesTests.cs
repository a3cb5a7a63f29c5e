using Google.Protobuf;
using Veche.Api;
using Veche.Store.Mvcc;
using Veche.Store.Tests.Engine;

namespace Veche.Store.Tests.Mvcc;

/// <summary>The caches keep what was written last, as much as their limits allow.</summary>
public sealed class ReadCachesTests
{
    /// <summary>The header of a cached entry, and a key of 4 bytes.</summary>
    private const int EntryOverheadBytes = 24;

    [Theory]
    [InlineData(1024, 1000, 1000)]
    [InlineData(1024, 2500, 1023)]
    [InlineData(100_000, 25, 9)]
    public void The_newest_records_take_the_place_of_the_oldest(int entryBytes, int count, int kept)
    {
        var recent = new RecentKeyValues(1 << 20);
        byte[] noise = StoreFiles.Noise(1, entryBytes + count);
        ReadOnlySpan<byte> RecordOf(int i) => noise.AsSpan(i, entryBytes - EntryOverheadBytes);
        for (int life = 0; life < 2; life++)
        {
            for (int i = 0; i < count; i++)
            {
                recent.SetReference(BitConverter.GetBytes(i), RecordOf(i));
                Assert.False(recent.RecordOf(BitConverter.GetBytes(i)).IsEmpty);

                // A record of the same size is replaced where it is.
                recent.SetReference(BitConverter.GetBytes(i), RecordOf(i + 1));
            }

            Assert.DoesNotContain(Enumerable.Range(count - kept, kept), i => !recent.RecordOf(BitConverter.GetBytes(i)).SequenceEqual(RecordOf(i + 1)));
            Assert.DoesNotContain(Enumerable.Range(0, count).SkipLast((1 << 20) / entryBytes), i => !recent.RecordOf(BitConverter.GetBytes(i)).IsEmpty);
            recent.Clear();
            Assert.False(recent.TryGet(BitConverter.GetBytes(count - 1), out _));
        }
    }

    [Theory]
    [InlineData(64 << 10, 64 << 10)]
    [InlineData((64 << 10) + 1, 192 << 10)]
    public void The_cache_doubles_only_when_it_is_full(int entryBytes, int arrayBytes)
    {
        byte[] record = new byte[entryBytes - EntryOverheadBytes];
        long bytes = ThreadCosts.AllocatedWhenWarm(() => new RecentKeyValues(firstBytes: 64 << 10).SetReference("four"u8, record));
        Assert.InRange(bytes, arrayBytes, arrayBytes * 3 / 2);
    }

    [Theory]
    [InlineData(512 << 10, true)]
    [InlineData((512 << 10) + 1, false)]
    public void An_entry_of_more_than_half_a_mebibyte_is_not_kept(int entryBytes, bool isKept)
    {
        var recent = new RecentKeyValues();
        recent.Set("gone"u8, null);
        recent.SetReference("four"u8, new byte[entryBytes - EntryOverheadBytes]);
        Assert.Equal(isKept, !recent.RecordOf("four"u8).IsEmpty);
        Assert.True(recent.TryGet("gone"u8, out CurrentRecord gone));
        Assert.Null(gone.Kv);
    }

    [Fact]
    public void Keys_of_one_bucket_are_told_apart()
    {
        var recent = new RecentKeyValues(firstBytes: 1024, bytesPerBucket: 1024);
        string[] keys = ["a", "b", "ab"];
        Array.ForEach(keys, key => recent.SetReference(B(key).Span, B(key).Span));
        Assert.All(keys, key => Assert.Equal(B(key), ByteString.CopyFrom(recent.RecordOf(B(key).Span))));
    }

    [Theory]
    [InlineData(16 << 20, 2, 0, true)]
    [InlineData((16 << 20) - 1, 2, 0, false)]
    [InlineData(16 << 20, 3, 0, false)]
    [InlineData(16 << 20, 2, 1, false)]
    public void A_large_value_is_copied_only_for_its_own_version_and_length(long cacheBytes, long revision, int longerBy, bool isCopied)
    {
        var values = new RecentValues(cacheBytes);
        values.Set(new KeyValue { Key = B("k"), ModRevision = 2, Value = B("v") });
        byte[] wanted = new KeyValue { Key = B("k"), ModRevision = revision, Value = B(new string('v', 1 + longerBy)) }.ToByteArray();
        byte[] target = new byte[wanted.Length];
        Assert.Equal(isCopied, values.TryCopy(ValueReference.To(wanted, default, 1), target));
        Assert.Equal(isCopied ? wanted : new byte[wanted.Length], target);
    }

    [Fact]
    public void The_counts_of_the_last_1024_different_pages_are_remembered()
    {
        var pages = new PageCounts();
        for (int revision = 1; revision <= 1025; revision++)
        {
            pages.Remember(B("a"), B("z"), revision, 10 * revision);
            pages.Remember(B("a"), B("z"), revision, 10 * revision);
        }

        Assert.Null(pages.Find(B("a\0"), B("z"), 1));
        Assert.Equal(20, pages.Find(B("a\0"), B("z"), 2));
        Assert.Null(pages.Find(B("a\0"), B("y"), 2));
    }

    [Theory]
    [InlineData(1023, true)]
    [InlineData(1024, false)]
    public void A_page_with_long_keys_is_not_remembered(int endBytes, bool isRemembered)
    {
        var pages = new PageCounts();
        ByteString end = B(new string('z', endBytes));
        pages.Remember(B("a"), end, 1, 5);
        Assert.Equal(isRemembered, pages.Find(B("a\0"), end, 1) == 5);
    }
}
