using Google.Protobuf;

namespace Veche.Store;

/// <summary>Writes protobuf fields with numbers below 16, for messages that are made of stored bytes. Each write advances the span.</summary>
internal static class FieldWriter
{
    public const int MaxNumberBytes = 11;

    private const int LengthDelimited = 2;

    /// <summary>The length of a field with so many bytes of content.</summary>
    public static int LengthOf(int bytes) => 1 + CodedOutputStream.ComputeLengthSize(bytes) + bytes;

    /// <summary>Begins a field whose content follows.</summary>
    public static void WriteLength(ref Span<byte> rest, int field, int bytes) => Write(ref rest, (field << 3) | LengthDelimited, bytes);

    public static void WriteNumber(ref Span<byte> rest, int field, long number) => Write(ref rest, field << 3, number);

    /// <summary>The number must not be negative.</summary>
    public static void Write(ref Span<byte> rest, int tag, long number)
    {
        rest[0] = (byte)tag;
        int length = 1;
        for (; number >= 0x80; number >>= 7)
        {
            rest[length++] = (byte)(number | 0x80);
        }

        rest[length++] = (byte)number;
        rest = rest[length..];
    }
}
