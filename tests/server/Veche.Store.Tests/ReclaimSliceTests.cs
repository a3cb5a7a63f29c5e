namespace Veche.Store.Tests;

/// <summary>No write is applied during a slice, so none may be long.</summary>
public sealed class ReclaimSliceTests
{
    [Theory]
    [InlineData(1, 2)]
    [InlineData(1, 500)]
    [InlineData(1, 1001)]
    [InlineData(4, 100)]
    [InlineData(1000, 2)]
    [InlineData(1000, 1001)]
    public void A_slice_is_bounded_however_many_versions_are_newer_than_the_compaction(int keys, long compacted)
    {
        using StoreHarness store = StoreHarness.InMemory();
        store.DoAll([.. Enumerable.Range(0, 1000).Select(i => StoreHarness.PutOf($"k{i % keys:D4}", "v"))]);
        store.Compact(compacted);
        int slices = 1;
        while (store.Store.ReclaimSlice(10))
        {
            slices++;
        }

        Assert.InRange(slices, 100, 112);
    }
}
