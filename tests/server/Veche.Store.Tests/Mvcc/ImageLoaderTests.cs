using Veche.Store.Integrity;
using Veche.Store.Mvcc;
using Veche.Store.Tests.Engine;
using static Veche.Store.Tests.Mvcc.WriterHarness;

namespace Veche.Store.Tests.Mvcc;

public sealed class ImageLoaderTests
{
    private readonly TracedEngine _engine = new();

    [Theory]
    [InlineData(int.MaxValue, true)]
    [InlineData(ValueReference.MinValueBytes, false)]
    public void An_image_of_either_format_becomes_what_the_writer_would_have_stored(int minReferencedBytes, bool makesReferences)
    {
        ImageLoader loader = Load(Written(minReferencedBytes));
        loader.Commit();
        Assert.Equal(Hex(Written(Large.Length).Engine), Hex(_engine));
        Assert.Equal(makesReferences, loader.HasReferences);
    }

    [Fact]
    public void The_first_change_of_a_revision_is_written_once()
    {
        var source = new WriterHarness();
        source.Writer.MinReferencedBytes = int.MaxValue;
        ImageLoader loader = Load(source.Change("a b", Large).Commit());
        var written = new AppliedHash();
        _engine.Batch.Hash = written;
        loader.Commit();
        Assert.Equal(0UL, written.Value);
    }

    [Fact]
    public void A_key_without_a_current_record_leaves_the_reference_of_the_next_alone()
    {
        var source = new WriterHarness();
        source.Writer.MinReferencedBytes = int.MaxValue;
        source.Change("a b", Large).Engine.Batch.Delete("ca"u8);
        Load(source.Commit()).Commit();
        Assert.Equal(new Revision(3, 0), ValueReference.VersionOf(Assert.Single(_engine.Pairs(KeyLayout.Current)).Value));
    }

    private static WriterHarness Written(int minReferencedBytes)
    {
        var store = new WriterHarness();
        store.Writer.MinReferencedBytes = minReferencedBytes;
        store.Writer.Transact(Txn(PutOp("c", Large), PutOp("b"), PutOp("a", Large), PutOp("d", Large)));
        return store.Commit();
    }

    private static List<(byte[] Key, byte[] Value)> Pairs(TracedEngine engine) =>
        [.. engine.Pairs(KeyLayout.Current), .. engine.Pairs(KeyLayout.History), .. engine.Pairs(KeyLayout.Index)];

    private static List<string> Hex(TracedEngine engine) =>
        Pairs(engine).ConvertAll(static pair => $"{Convert.ToHexString(pair.Key)} {Convert.ToHexString(pair.Value)}");

    private ImageLoader Load(WriterHarness source)
    {
        var loader = new ImageLoader(_engine, Large.Length);
        Pairs(source.Engine).ForEach(pair => loader.Put(pair.Key, pair.Value));
        return loader;
    }
}
