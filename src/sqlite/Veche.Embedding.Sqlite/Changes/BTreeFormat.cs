using System.Buffers.Binary;
using Veche.Pages;

namespace Veche.Embedding.Sqlite.Changes;

/// <summary>A page that another one points to.</summary>
internal readonly record struct PageLink(int Page, bool IsOverflow);

/// <summary>As much of SQLite's file format as says which pages a table has (sqlite.org/fileformat.html, sections 1.3, 1.6 and 1.7).</summary>
/// <param name="PageBytes">0 for an empty file.</param>
/// <param name="UsableBytes">Of a page, without those that are reserved at its end.</param>
/// <param name="SchemaCookie">Changes with the schema, and with <c>VACUUM</c>.</param>
internal readonly record struct BTreeFormat(int PageBytes, int UsableBytes, int SchemaCookie)
{
    private const byte InteriorIndex = 2, InteriorTable = 5, LeafIndex = 10, LeafTable = 13;

    public static BTreeFormat Of(FileView file)
    {
        Span<byte> header = stackalloc byte[44];
        file.Read(0, header);
        int pageBytes = BinaryPrimitives.ReadUInt16BigEndian(header[16..]) is not 1 and var size ? size : 65536;
        return new BTreeFormat(pageBytes, pageBytes - header[20], BinaryPrimitives.ReadInt32BigEndian(header[40..]));
    }

    /// <summary>Finds the pages that one points to. That is not page 1, which belongs to the schema.</summary>
    /// <exception cref="InvalidDataException">It is no page of a b-tree.</exception>
    public void FindLinks(ReadOnlySpan<byte> page, bool isOverflow, List<PageLink> links)
    {
        links.Clear();
        if (isOverflow)
        {
            links.AddRange(BinaryPrimitives.ReadInt32BigEndian(page) is not 0 and int next ? [new PageLink(next, IsOverflow: true)] : []);
            return;
        }

        byte kind = page[0] is InteriorIndex or InteriorTable or LeafIndex or LeafTable
            ? page[0]
            : throw new InvalidDataException("a table has a damaged page");
        bool isInterior = kind is InteriorIndex or InteriorTable;
        if (isInterior)
        {
            links.Add(new PageLink(BinaryPrimitives.ReadInt32BigEndian(page[8..]), IsOverflow: false));
        }

        ReadOnlySpan<byte> offsets = page.Slice(isInterior ? 12 : 8, 2 * BinaryPrimitives.ReadUInt16BigEndian(page[3..]));
        for (; !offsets.IsEmpty; offsets = offsets[2..])
        {
            ReadOnlySpan<byte> cell = page[BinaryPrimitives.ReadUInt16BigEndian(offsets)..];
            if (isInterior)
            {
                links.Add(new PageLink(BinaryPrimitives.ReadInt32BigEndian(cell), IsOverflow: false));
                cell = cell[4..];
            }

            if (kind != InteriorTable && OverflowOf(cell, hasRowid: kind == LeafTable) is { } overflow)
            {
                links.Add(new PageLink(overflow, IsOverflow: true));
            }
        }
    }

    private static long ReadVarint(ref ReadOnlySpan<byte> bytes)
    {
        long value = 0;
        for (int i = 0; ; i++)
        {
            byte next = bytes[0];
            bytes = bytes[1..];
            value = i == 8 ? (value << 8) | next : (value << 7) | (next & 0x7FL);
            if (i == 8 || next < 0x80)
            {
                return value;
            }
        }
    }

    /// <summary>The first page of the part of a cell's payload that does not fit its own; null when all does.</summary>
    private int? OverflowOf(ReadOnlySpan<byte> cell, bool hasRowid)
    {
        long payload = ReadVarint(ref cell);
        int maxLocal = hasRowid ? UsableBytes - 35 : ((UsableBytes - 12) * 64 / 255) - 23;
        if (payload <= maxLocal)
        {
            return null;
        }

        _ = hasRowid ? ReadVarint(ref cell) : 0;
        int minLocal = ((UsableBytes - 12) * 32 / 255) - 23;
        int local = minLocal + (int)((payload - minLocal) % (UsableBytes - 4));
        return BinaryPrimitives.ReadInt32BigEndian(cell[(local <= maxLocal ? local : minLocal)..]);
    }
}
