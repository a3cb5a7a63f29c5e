using Google.Protobuf;
using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>Fills an engine with the pairs of an image of either store format, and writes large current values as references.</summary>
/// <param name="engine">An empty one.</param>
/// <param name="minValueBytes">Values of so many bytes become references.</param>
internal sealed class ImageLoader(IKeyValueEngine engine, int minValueBytes)
{
    private readonly BulkLoader _loader = new(engine);

    /// <summary>True when it has made a reference of a value.</summary>
    public bool HasReferences { get; private set; }

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (key[0] == KeyLayout.Current && !ValueReference.Is(value) && ValueReference.To(value, default, minValueBytes) is { } reference)
        {
            // A key-value does not name its sub revision, and the index comes later in the image. Most transactions change one key.
            ValueReference.SetVersion(reference, new Revision(ValueReference.ModRevisionOf(reference), 0));
            value = reference;
            HasReferences = true;
        }

        _loader.Put(key, value);
    }

    /// <summary>Makes every pair visible to views.</summary>
    public void Commit()
    {
        _loader.Commit();
        if (HasReferences)
        {
            CorrectSubRevisions();
            _loader.Commit();
        }
    }

    /// <summary>Walks over the index and the current records side by side.</summary>
    private void CorrectSubRevisions()
    {
        using IEngineView view = engine.OpenView().ForLongWalk();
        using IEngineIterator current = view.OpenIterator();
        current.Seek([KeyLayout.Current]);
        IndexWalk.ForEachAt(view, new KeyRange(ByteString.CopyFrom(0), ByteString.CopyFrom(0)), long.MaxValue, (key, newest, _) =>
        {
            if (MvccReader.AdvanceTo(current, key) && ValueReference.Is(current.Value) && ValueReference.VersionOf(current.Value) != newest.At)
            {
                byte[] reference = current.Value.ToArray();
                ValueReference.SetVersion(reference, newest.At);
                _loader.Put(current.Key, reference);
            }

            return true;
        });
    }
}
