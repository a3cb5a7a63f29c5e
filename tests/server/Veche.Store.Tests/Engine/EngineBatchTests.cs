using Veche.Store.Engine;
using Veche.Store.Engine.Rocks;
using Veche.Store.Integrity;

namespace Veche.Store.Tests.Engine;

/// <summary>What is the same for every engine.</summary>
public sealed class EngineBatchTests
{
    private readonly TracedEngine _engine = new();

    [Fact]
    public void A_batch_hashes_each_write_and_the_value_in_place_of_what_stands_for_it()
    {
        AppliedHash expected = new(), actual = new();
        expected.Put("a"u8, "1"u8);
        expected.Put("b"u8, "2"u8);
        expected.Delete("c"u8);

        _engine.Batch.Hash = actual;
        _engine.Batch.Put("a"u8, "1"u8);
        _engine.Batch.PutInPlaceOf("b"u8, "2"u8, "reference"u8);
        _engine.Batch.Delete("c"u8);
        Assert.Equal(expected.Value, actual.Value);
    }

    [Theory]
    [InlineData(RocksSizes.DueBytes - 1, "commit")]
    [InlineData(RocksSizes.DueBytes, "commit flush")]
    public void A_bulk_load_commits_and_flushes_by_bytes(long unflushedBytes, string calls)
    {
        // A pair counts 16 bytes beside its key and value.
        byte[] half = new byte[(RocksSizes.GatheredBytes / 2) - 17];
        var loader = new BulkLoader(_engine);
        _engine.UnflushedBytes = unflushedBytes;
        loader.Put("a"u8, half);
        Assert.Empty(_engine.Calls);
        loader.Put("b"u8, half);
        Assert.Equal(calls, string.Join(' ', _engine.Calls));
        loader.Put("c"u8, half);
        loader.Put("d"u8, half.AsSpan(1));
        Assert.Equal(calls, string.Join(' ', _engine.Calls));
    }

    [Fact]
    public void An_engine_without_files_is_closed_at_once()
    {
        ((IKeyValueEngine)_engine).Dispose(() => _engine.Calls.Add("closed"));
        Assert.Equal(["dispose", "closed"], _engine.Calls);
    }

    [Theory]
    [InlineData(0, 100)]
    [InlineData(SpillLimits.MinFreeBytes + 900, 800)]
    public void A_batch_may_fill_memory_and_volume_but_for_the_space_of_its_flush(long freeBytes, long batchBytes)
    {
        Assert.Equal(batchBytes, new SpillLimits(100, static _ => { }).MaxBatchBytes(freeBytes));
        Assert.Equal(200, SpillLimits.FlushBytes(800));
    }
}
