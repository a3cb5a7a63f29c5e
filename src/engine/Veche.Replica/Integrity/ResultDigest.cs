using System.Text;
using System.Text.Json;

namespace Veche.Replica.Integrity;

/// <summary>
/// Hashes the stored values in a result's JSON, in any order. Layout, escapes, computed properties, and those that are null, 0 or false do not count. Nor does
/// the wording of a message.
/// </summary>
internal static class ResultDigest
{
    /// <summary>Sets these hashes apart from those of earlier versions.</summary>
    public const string Format = "@values.2";

    public static ulong Of(ReadOnlySpan<byte> json, JsonShape shape)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = int.MaxValue, CommentHandling = JsonCommentHandling.Skip });
        reader.Read();
        return OfValue(ref reader, shape.HasComputed ? shape : null);
    }

    private static ulong OfValue(ref Utf8JsonReader reader, JsonShape? shape)
    {
        if (reader.TokenType == JsonTokenType.StartObject)
        {
            return OfObject(ref reader, shape);
        }

        if (reader.TokenType != JsonTokenType.StartArray)
        {
            ReadOnlySpan<byte> text = TextOf(ref reader);
            return (text.Contains((byte)' ') ? OfMessage(text) : StateDigest.InOrder(text)) + (ulong)reader.TokenType;
        }

        ulong sum = (ulong)JsonTokenType.StartArray;
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            sum += StateDigest.Mix(OfValue(ref reader, shape?.Element));
        }

        return sum;
    }

    private static ulong OfObject(ref Utf8JsonReader reader, JsonShape? shape)
    {
        ulong sum = (ulong)JsonTokenType.StartObject;
        while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
        {
            ulong key = StateDigest.InOrder(TextOf(ref reader));
            string? name = shape is null ? null : reader.GetString();
            JsonShape.Property? property = shape?.Properties.GetValueOrDefault(name!);
            reader.Read();
            if (shape is not null && name == shape.Discriminator)
            {
                shape = shape.Variants.GetValueOrDefault(Encoding.UTF8.GetString(reader.ValueSpan)).Value ?? shape;
            }

            bool isEmpty = reader is { TokenType: JsonTokenType.Null or JsonTokenType.False } or { TokenType: JsonTokenType.Number, ValueSpan: [(byte)'0'] };
            ulong value = OfValue(ref reader, property?.Value ?? shape?.Element);
            sum += isEmpty || property is { IsStored: false } ? 0 : StateDigest.Mix(StateDigest.Mix(value) ^ key);
        }

        return sum;
    }

    /// <summary>A text of several words is for people, and any release may correct it. Its digits are amounts, times or ids, and still count.</summary>
    private static ulong OfMessage(ReadOnlySpan<byte> text)
    {
        ulong hash = 1;
        foreach (byte letter in text)
        {
            hash = char.IsAsciiDigit((char)letter) ? StateDigest.Mix(hash + letter) : hash;
        }

        return hash;
    }

    private static ReadOnlySpan<byte> TextOf(ref Utf8JsonReader reader) => reader.ValueIsEscaped ? Encoding.UTF8.GetBytes(reader.GetString()!) : reader.ValueSpan;
}
