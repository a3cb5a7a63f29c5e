using System.Buffers;
using Veche.Log;
using Veche.Replica.Wire;

namespace Veche.Pages;

/// <summary>
/// The change of one page: its number (4 bytes), its checksum afterwards (4), runs of new bytes, and 4 zeros. A run is its length (2), its offset (2) and
/// the bytes.
/// </summary>
internal static class PagePatch
{
    /// <summary>A run ends before this many unchanged bytes.</summary>
    private const int Gap = sizeof(long);

    /// <summary>Writes nothing for equal pages.</summary>
    public static void Write(IBufferWriter<byte> destination, int page, ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        int start = after.CommonPrefixLength(before);
        if (start == Page.Bytes)
        {
            return;
        }

        var writer = new WireWriter(destination);
        writer.Int32(page);
        writer.Int32((int)Checksum.Crc32C(after));
        while (start < Page.Bytes)
        {
            int end = start + 1;
            while (end + Gap <= Page.Bytes && BitConverter.ToInt64(after[end..]) != BitConverter.ToInt64(before[end..]))
            {
                end += Gap;
            }

            end = end + Gap > Page.Bytes ? Page.Bytes : end;
            writer.Int32((start << 16) | (end - start));
            destination.Write(after[start..end]);
            start = end + after[end..].CommonPrefixLength(before[end..]);
        }

        writer.Int32(0);
    }

    /// <summary>Applies the patch whose page number has been read, and returns the page's checksum.</summary>
    /// <exception cref="InvalidDataException">The patch is malformed, or its result is not the page that the writer had.</exception>
    public static uint Apply(ref WireReader reader, scoped Span<byte> content)
    {
        uint checksum = (uint)reader.Int32();
        for (int run; (run = reader.Int32()) != 0;)
        {
            (int start, int length) = (run >>> 16, run & 0xFFFF);
            reader.Take(length).CopyTo(start + length <= Page.Bytes ? content[start..] : throw new InvalidDataException("a run ends beyond its page"));
        }

        return Checksum.Crc32C(content) == checksum ? checksum : throw new InvalidDataException("a patched page has another checksum than the writer's");
    }
}
