using System.Security.Cryptography;

namespace Veche.Server.Tls;

/// <summary>The blocks of a PEM file (RFC 7468).</summary>
internal static class PemBlocks
{
    /// <summary>Text between blocks is skipped, and so is a block that is damaged.</summary>
    public static List<(string Label, byte[] Der)> In(ReadOnlySpan<char> text)
    {
        List<(string, byte[])> blocks = [];
        while (PemEncoding.TryFind(text, out PemFields fields))
        {
            blocks.Add((text[fields.Label].ToString(), Convert.FromBase64String(text[fields.Base64Data].ToString())));
            text = text[fields.Location.End..];
        }

        return blocks;
    }
}
