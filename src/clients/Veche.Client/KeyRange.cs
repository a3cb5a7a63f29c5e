using Google.Protobuf;

namespace Veche.Client;

/// <summary>A set of keys: one key, a prefix, a half-open interval, or all keys.</summary>
/// <param name="Start">The first key.</param>
/// <param name="End">The exclusive end; empty for the single key, or one zero byte for no upper bound.</param>
public readonly record struct KeyRange(Bytes Start, Bytes End)
{
    /// <summary>All keys.</summary>
    public static KeyRange All { get; } = new(new byte[] { 0 }, new byte[] { 0 });

    /// <summary>One key.</summary>
    public static implicit operator KeyRange(string key) => Of(key);

    /// <summary>One key.</summary>
    public static KeyRange Of(Bytes key) => new(key, default);

    /// <summary>The keys that start with a prefix; all keys if it is empty.</summary>
    public static KeyRange Prefix(Bytes prefix)
    {
        if (prefix.Length == 0)
        {
            return All;
        }

        byte[] end = prefix.Memory.ToArray();
        for (int i = end.Length - 1; i >= 0; i--)
        {
            if (end[i] < 0xFF)
            {
                end[i]++;
                return new KeyRange(prefix, new Bytes(ByteString.CopyFrom(end, 0, i + 1)));
            }
        }

        return new KeyRange(prefix, new byte[] { 0 });
    }

    /// <summary>One key; the named alternative to the implicit conversion.</summary>
    public static KeyRange FromString(string key) => key;
}
