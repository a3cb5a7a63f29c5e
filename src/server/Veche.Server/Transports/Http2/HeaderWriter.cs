using System.Text;

namespace Veche.Server.Http2;

/// <summary>An HPACK encoder without state: every field is a literal without indexing, and without Huffman coding (RFC 7541, 6.2.2).</summary>
internal static class HeaderWriter
{
    /// <summary>The longest encoding of an integer.</summary>
    private const int MaxIntegerBytes = 6;

    public static byte[] Block(params IEnumerable<(string Name, string Value)> fields) =>
        Block([.. fields.Select(static field => new HeaderField(Encoding.Latin1.GetBytes(field.Name), Encoding.Latin1.GetBytes(field.Value)))]).ToArray();

    public static ReadOnlySpan<byte> Block(HeaderField[] fields)
    {
        Span<byte> block = new byte[fields.Sum(static field => 1 + (2 * MaxIntegerBytes) + field.Name.Length + field.Value.Length)];
        int length = 0;
        foreach (HeaderField field in fields)
        {
            block[length++] = 0;
            length += WriteString(block[length..], field.Name);
            length += WriteString(block[length..], field.Value);
        }

        return block[..length];
    }

    /// <summary>RFC 7541, 5.1 and 5.2. Returns the bytes written.</summary>
    private static int WriteString(Span<byte> into, ReadOnlySpan<byte> text)
    {
        const int PrefixMask = 0x7f;
        int length = 1;
        into[0] = (byte)Math.Min(text.Length, PrefixMask);
        if (text.Length >= PrefixMask)
        {
            int rest = text.Length - PrefixMask;
            for (; rest >= 0x80; rest >>= 7)
            {
                into[length++] = (byte)(rest | 0x80);
            }

            into[length++] = (byte)rest;
        }

        text.CopyTo(into[length..]);
        return length + text.Length;
    }
}
