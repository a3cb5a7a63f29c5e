using Veche.Api;
using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>What a key is now, read without its value where that is a <see cref="ValueReference"/>. The default stands for a key that does not exist.</summary>
/// <param name="Kv">Complete, but for the value of a reference.</param>
/// <param name="Reference">The stored record, when it is a reference.</param>
internal readonly record struct CurrentRecord(KeyValue? Kv, byte[]? Reference = null)
{
    /// <summary>Length of the key-value with its value.</summary>
    public int FullLength => Reference is null ? Kv!.CalculateSize() : ValueReference.FullLength(Reference);

    public int ValueLength => Reference is null ? Kv!.Value.Length : ValueReference.ValueLength(Reference);

    public static CurrentRecord Read(ReadOnlySpan<byte> stored) =>
        new(UsualMessages.ParseKeyValue(ValueReference.Inline(stored)), ValueReference.Is(stored) ? stored.ToArray() : null);

    /// <summary>The key-value with its value, from what is committed. Only on the writer's thread.</summary>
    public KeyValue? Resolve(IKeyValueEngine engine) => Reference is null ? Kv : UsualMessages.ParseKeyValue(ValueReference.Resolve(engine, Reference));
}
