using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Images;
using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store.Images;

/// <summary>All pairs of one state.</summary>
internal sealed class StoreImage(IEngineView view, StoreMeta meta) : IStateImage, INativeImage
{
    public LogPosition Applied => meta.Applied;

    public bool HasNativeFormat => meta.Format != StoreMeta.InlineFormat;

    public void WriteTo(Stream destination) => Write(destination, isNative: false);

    public void WriteNativeTo(Stream destination) => Write(destination, isNative: true);

    public void Dispose() => view.Dispose();

    private void Write(Stream destination, bool isNative)
    {
        var pairs = new PairWriter(destination);
        using IEngineIterator iterator = view.OpenIterator();
        byte[] buffer = [];
        for (iterator.Seek([0]); iterator.IsValid; iterator.Next())
        {
            pairs.Write(iterator.Key, isNative ? iterator.Value : InFormat1(iterator, ref buffer));
        }

        pairs.End();
    }

    /// <summary>Equal states give equal images, whatever their stores' formats.</summary>
    private ReadOnlySpan<byte> InFormat1(IEngineIterator pair, scoped ref byte[] buffer) => pair.Key[0] switch
    {
        KeyLayout.Current => ValueReference.Resolve(view, pair.Value, ref buffer),
        KeyLayout.Meta => (byte[])[StoreMeta.InlineFormat, .. pair.Value[1..]],
        _ => pair.Value,
    };
}

/// <summary>
/// Who the members are and who was removed, of a store that has never held a key. A list of what there is, so that what is added
/// to the store later is left out.
/// </summary>
internal sealed class WitnessImage(IEngineView view, LogPosition applied) : IStateImage
{
    public LogPosition Applied => applied;

    public void WriteTo(Stream destination)
    {
        var pairs = new PairWriter(destination);
        pairs.Write([KeyLayout.Meta], new StoreMeta(applied, KeyValueStore.FirstRevision, 0, 0, 0, 0, 0, 0).ToArray());
        using IEngineIterator iterator = view.OpenIterator();
        foreach (byte kind in (ReadOnlySpan<byte>)[KeyLayout.Member, KeyLayout.Removed])
        {
            for (iterator.Seek([kind]); iterator.IsValid && iterator.Key[0] == kind; iterator.Next())
            {
                pairs.Write(iterator.Key, iterator.Value);
            }
        }

        pairs.End();
    }

    public void Dispose() => view.Dispose();
}
