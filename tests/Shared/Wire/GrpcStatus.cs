using System.Text;

namespace Veche.Load.Wire;

/// <summary>
/// Finds the status of a call in a block of headers (RFC 7541). The server was told to keep no table of earlier headers, so each block says everything itself, and
/// nothing but the one field has to be understood.
/// </summary>
internal static class GrpcStatus
{
    /// <summary>The block has no status.</summary>
    public const int Missing = -1;

    /// <summary>The answer was not what was asked for.</summary>
    public const int WrongAnswer = -2;

    /// <summary>The server gave the stream up.</summary>
    public const int Reset = -3;

    private const string Name = "grpc-status";

    // The codes of the few characters that are needed, as RFC 7541 lists them in its appendix B.
    private static readonly Dictionary<char, string> Huffman = new()
    {
        ['0'] = "00000", ['1'] = "00001", ['2'] = "00010", ['a'] = "00011", ['c'] = "00100", ['s'] = "01000", ['t'] = "01001", ['-'] = "010110",
        ['3'] = "011001", ['4'] = "011010", ['5'] = "011011", ['6'] = "011100", ['7'] = "011101", ['8'] = "011110", ['9'] = "011111",
        ['g'] = "100110", ['p'] = "101011", ['r'] = "101100", ['u'] = "101101",
    };

    private static readonly byte[] PlainName = Encoding.ASCII.GetBytes(Name);
    private static readonly byte[] ShortName = Shorten(Name);
    private static readonly (byte[] Plain, byte[] Short)[] Codes = [.. Enumerable.Range(0, 17).Select(static code => (Encoding.ASCII.GetBytes($"{code}"), Shorten($"{code}")))];

    /// <summary>What a status means, for people.</summary>
    public static string Describe(int status) => status switch
    {
        Missing => "the answer ended without a gRPC status",
        WrongAnswer => "the answer was not what was asked for",
        Reset => "the server reset the stream",
        _ => $"gRPC status {status} ({(Grpc.Core.StatusCode)status})",
    };

    public static int Read(ReadOnlySpan<byte> block)
    {
        while (block.Length > 0)
        {
            byte first = block[0];
            if ((first & 0x80) != 0)
            {
                // A whole field of the table that every program knows. The status is not in it.
                TakeNumber(ref block, 7);
                continue;
            }

            if ((first & 0xE0) == 0x20)
            {
                TakeNumber(ref block, 5);
                continue;
            }

            int known = TakeNumber(ref block, (first & 0x40) != 0 ? 6 : 4);
            bool isStatus = known == 0 && IsName(TakeText(ref block, out bool isShortName), isShortName);
            ReadOnlySpan<byte> value = TakeText(ref block, out bool isShort);
            if (isStatus)
            {
                for (int code = 0; code < Codes.Length; code++)
                {
                    if (value.SequenceEqual(isShort ? Codes[code].Short : Codes[code].Plain))
                    {
                        return code;
                    }
                }
            }
        }

        return Missing;
    }

    private static bool IsName(ReadOnlySpan<byte> text, bool isShort) => text.SequenceEqual(isShort ? ShortName : PlainName);

    private static ReadOnlySpan<byte> TakeText(ref ReadOnlySpan<byte> block, out bool isShort)
    {
        isShort = (block[0] & 0x80) != 0;
        int length = TakeNumber(ref block, 7);
        ReadOnlySpan<byte> text = block[..length];
        block = block[length..];
        return text;
    }

    private static int TakeNumber(ref ReadOnlySpan<byte> block, int bits)
    {
        int most = (1 << bits) - 1;
        int number = block[0] & most;
        int taken = 1;
        if (number == most)
        {
            int shift = 0;
            byte next;
            do
            {
                next = block[taken++];
                number = checked(number + ((next & 0x7F) << shift));
                shift += 7;
            }
            while ((next & 0x80) != 0 && shift < 28);
        }

        block = block[taken..];
        return number;
    }

    /// <summary>The same text in Huffman's code, filled up with ones.</summary>
    private static byte[] Shorten(string text)
    {
        string bits = string.Concat(text.Select(static letter => Huffman[letter]));
        bits = bits.PadRight((bits.Length + 7) / 8 * 8, '1');
        return [.. Enumerable.Range(0, bits.Length / 8).Select(i => Convert.ToByte(bits.Substring(i * 8, 8), 2))];
    }
}
