namespace Veche.Server.Http2;

/// <summary>
/// The Huffman code of HPACK (RFC 7541, appendix B). It is canonical: codes of one length follow each other in the order of their symbols, so the lengths
/// define it.
/// </summary>
internal static class HuffmanCode
{
    private const int MaxBits = 30;
    private const int Eos = 256;

    /// <summary>Codes of each length: the first of them, how many there are, and where their symbols begin.</summary>
    private static readonly (uint First, int Count, int Start)[] OfLength = new (uint, int, int)[MaxBits + 1];

    private static readonly short[] Symbols = new short[Eos + 1];

    static HuffmanCode()
    {
        ReadOnlySpan<byte> lengths = Lengths;
        uint next = 0;
        int found = 0;
        for (int bits = 1; bits <= MaxBits; bits++)
        {
            next <<= 1;
            int start = found;
            for (int symbol = 0; symbol < lengths.Length; symbol++)
            {
                if (lengths[symbol] == bits)
                {
                    Symbols[found++] = (short)symbol;
                }
            }

            OfLength[bits] = (next, found - start, start);
            next += (uint)(found - start);
        }
    }

    /// <summary>Bits of the code of each symbol, and last of EOS.</summary>
    private static ReadOnlySpan<byte> Lengths =>
    [
        13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 28, 6, 10, 10, 12, 13, 6,
        8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10, 13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7,
        7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6, 15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28, 20, 22, 20,
        20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24, 22, 21, 20, 22, 22, 23, 23, 21,
        23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23, 26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27,
        26, 24, 25, 19, 21, 26, 27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27, 20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23, 26, 27,
        26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26, 30,
    ];

    /// <summary>The most symbols that so many bytes can hold.</summary>
    public static int MaxDecodedBytes(int bytes) => bytes * 8 / 5;

    /// <summary>Decodes a string; returns its length.</summary>
    /// <exception cref="Http2Exception">It holds EOS, or its padding is wrong.</exception>
    public static int Decode(ReadOnlySpan<byte> coded, Span<byte> into)
    {
        int written = 0;
        uint code = 0;
        int bits = 0;
        foreach (byte eight in coded)
        {
            for (int shift = 7; shift >= 0; shift--)
            {
                code = (code << 1) | ((uint)(eight >> shift) & 1);
                if (++bits > MaxBits)
                {
                    throw Invalid();
                }

                (uint first, int count, int start) = OfLength[bits];
                if (code - first < count)
                {
                    short symbol = Symbols[start + (int)(code - first)];
                    into[written++] = symbol == Eos ? throw Invalid() : (byte)symbol;
                    code = 0;
                    bits = 0;
                }
            }
        }

        // What is left of the last byte is filled with ones.
        return bits < 8 && code == (1u << bits) - 1 ? written : throw Invalid();
    }

    private static Http2Exception Invalid() => new(Violation.InvalidHuffmanCode);
}
