using System.Buffers;
using System.Text;
using Google.Protobuf;
using Veche.Remote;

namespace Veche.Cli.Input;

/// <summary>
/// Bytes as text and back again without loss. What is UTF-8 is itself; each byte that is not is a character from U+DC80 to U+DCFF, which no text
/// has by itself (PEP 383 does the same).
/// </summary>
internal static class ByteText
{
    private const char First = '\udc80';
    private const char Last = '\udcff';
    private const int Base = 0xdc00;

    public static string Decode(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder(bytes.Length);
        while (!bytes.IsEmpty)
        {
            if (Rune.DecodeFromUtf8(bytes, out Rune rune, out int length) == OperationStatus.Done)
            {
                text.Append(rune.ToString());
            }
            else
            {
                foreach (byte other in bytes[..length])
                {
                    text.Append(OfByte(other));
                }
            }

            bytes = bytes[length..];
        }

        return text.ToString();
    }

    /// <exception cref="CommandFailedException">Half a character, as only Windows can hand it over: there are no bytes for it.</exception>
    public static ByteString Encode(string text)
    {
        var bytes = new ArrayBufferWriter<byte>(Math.Max(text.Length, 1));
        for (int i = 0; i < text.Length;)
        {
            if (Rune.TryGetRuneAt(text, i, out Rune rune))
            {
                bytes.Advance(rune.EncodeToUtf8(bytes.GetSpan(4)));
                i += rune.Utf16SequenceLength;
            }
            else if (IsByte(text[i]))
            {
                bytes.Write([(byte)(text[i++] - Base)]);
            }
            else
            {
                throw new CommandFailedException(ExitCode.Usage, $"character {i + 1} of '{text}' is an unpaired surrogate, which cannot be encoded");
            }
        }

        return ByteString.CopyFrom(bytes.WrittenSpan);
    }

    /// <summary>A byte by itself. Several that follow each other may be UTF-8 together again.</summary>
    public static char OfByte(byte value) => value < 0x80 ? (char)value : (char)(Base + value);

    /// <summary>Holds bytes that are no UTF-8.</summary>
    public static bool HasOtherBytes(string text)
    {
        for (int i = 0; i < text.Length; i++)
        {
            if (char.IsHighSurrogate(text[i]))
            {
                i++;
            }
            else if (IsByte(text[i]))
            {
                return true;
            }
        }

        return false;
    }

    private static bool IsByte(char character) => character is >= First and <= Last;
}
