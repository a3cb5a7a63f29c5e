using System.Buffers;
using System.Text;

namespace Veche.Server.Http;

/// <summary>
/// How the name is read by which a client calls this server (HTTP/2 <c>:authority</c>, HTTP/1 <c>Host</c>). Kestrel refuses requests in which it is no host,
/// but clients of etcd send their whole endpoint, several of them, the path of a socket file, or <c>#initially=[...]</c>, and etcd accepts all that. So what is
/// no host is read as an empty text, which Kestrel accepts: the way to say how headers are decoded is the only one that it offers to influence its judgement.
/// </summary>
internal sealed class HostText : Encoding
{
    private static readonly HostText Instance = new();
    private static readonly SearchValues<byte> NameLetters = SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._"u8);
    private static readonly SearchValues<byte> AddressLetters = SearchValues.Create("0123456789abcdefABCDEF:."u8);
    private static readonly SearchValues<byte> Digits = SearchValues.Create("0123456789"u8);

    /// <summary>For Kestrel: how to decode a header. Its own UTF-8 decoder throws on invalid bytes, and that closes the connection.</summary>
    public static Encoding Select(string header) => header is "Host" or ":authority" ? Instance : UTF8;

    public override int GetByteCount(char[] chars, int index, int count) => ASCII.GetByteCount(chars, index, count);

    public override int GetBytes(char[] chars, int charIndex, int charCount, byte[] bytes, int byteIndex) =>
        ASCII.GetBytes(chars, charIndex, charCount, bytes, byteIndex);

    public override int GetCharCount(byte[] bytes, int index, int count) => IsHost(bytes.AsSpan(index, count)) ? count : 0;

    public override int GetChars(byte[] bytes, int byteIndex, int byteCount, char[] chars, int charIndex) =>
        IsHost(bytes.AsSpan(byteIndex, byteCount)) ? ASCII.GetChars(bytes, byteIndex, byteCount, chars, charIndex) : 0;

    public override int GetMaxByteCount(int charCount) => charCount;

    public override int GetMaxCharCount(int byteCount) => byteCount;

    /// <summary>A name or an address, IPv6 in brackets, and perhaps a port.</summary>
    internal static bool IsHost(ReadOnlySpan<byte> text)
    {
        int end = text.StartsWith("["u8) ? text.IndexOf((byte)']') + 1 : text.IndexOfAnyExcept(NameLetters);
        if (end < 0)
        {
            return true;
        }

        bool isAddress = end > 3 && text[0] == '[';
        return end > 0 && (text[0] != '[' || (isAddress && !text[1..(end - 1)].ContainsAnyExcept(AddressLetters)))
            && (end == text.Length || (text[end] == ':' && text.Length - end is > 1 and <= 6 && !text[(end + 1)..].ContainsAnyExcept(Digits)));
    }
}
