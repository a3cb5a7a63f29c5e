using Veche.Raft;
using Veche.Replica;
using Veche.Store.Engine;
using Veche.Store.Mvcc;
using static Veche.Store.Tests.PlainRequests;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests;

/// <summary>The store's own record, as this release and earlier ones write it.</summary>
public sealed class StoreMetaTests
{
    private static readonly StoreMeta Full = new(new LogPosition(1, 2), 3, 4, 5, 6, 7, 8, 9) { Format = 2, HistoryBytes = 10 };

    [Fact]
    public void A_shorter_record_lacks_the_fields_of_later_releases()
    {
        byte[] bytes = Full.ToArray();
        Assert.Equal(82, bytes.Length);
        Assert.All(Enumerable.Range(0, 41), length => Assert.Throws<StateDamagedException>(() => StoreMeta.Decode(bytes.AsSpan(0, length))));
        for (int length = 41; length <= 82; length++)
        {
            StoreMeta expected = length < 82 ? Full with { HistoryBytes = StoreMeta.Uncounted } : Full;
            expected = length < 74 ? expected with { AppliedHash = 0, AppliedHashSince = 0 } : expected;
            expected = length < 57 ? expected with { DataBytes = StoreMeta.Uncounted, Keys = StoreMeta.Uncounted } : expected;
            Assert.Equal(expected, StoreMeta.Decode(bytes.AsSpan(0, length)));
        }
    }

    [Fact]
    public void A_hash_of_another_format_is_not_taken_over()
    {
        byte[] bytes = Full.ToArray();
        bytes[57]++;
        Assert.Equal(Full with { AppliedHash = 0, AppliedHashSince = 0 }, StoreMeta.Decode(bytes));
    }

    [Theory]
    [InlineData(0, typeof(StateDamagedException))]
    [InlineData(3, typeof(InvalidDataException))]
    public void A_later_format_is_told_from_damage(byte format, Type expected)
    {
        Assert.Throws(expected, () => StoreMeta.Decode((Full with { Format = format }).ToArray()));
    }

    [Fact]
    public void A_missing_sum_is_counted_and_a_known_one_is_trusted()
    {
        using StoreHarness store = InMemory();
        store.DoAll([GrantOf(1), PutOf("a", "1", lease: 1), PutOf("b", new string('v', 2000)), PutOf("c", "1")]);
        store.Delete("c");
        using IEngineView view = store.Store.Engine.OpenView();
        StoreMeta kept = StoreMeta.Decode(view.Get([KeyLayout.Meta]));
        Assert.Equal(kept, (kept with { Keys = StoreMeta.Uncounted }).Counted(view));
        Assert.Equal(kept, (kept with { DataBytes = StoreMeta.Uncounted }).Counted(view));
        Assert.Equal(Full with { HistoryBytes = kept.HistoryBytes }, (Full with { HistoryBytes = StoreMeta.Uncounted }).Counted(view));
        Assert.Equal(Full, Full.Counted(view));
    }
}
