using System.Buffers.Binary;
using Veche.Raft;

namespace Veche.Archive;

/// <summary>When entries were applied: all through this index, by that time.</summary>
/// <param name="Index">The last of them.</param>
/// <param name="TimeMs">Milliseconds since 1970, by the clock of the writer.</param>
internal readonly record struct TimeMark(long Index, long TimeMs);

/// <summary>
/// Entries of the log as an archive keeps them. Little-endian: number of entries (4), number of marks (4); for each entry index (8), term (8), kind (1), length
/// (4), data; for each mark index (8) and milliseconds since 1970 (8). The high bit of a kind is that of <see cref="SkippedEntries"/>.
/// </summary>
internal static class SegmentFormat
{
    private const int HeadLength = 8;
    private const int EntryHeadLength = 21;
    private const int MarkLength = 16;

    /// <summary>Writes entries.</summary>
    public static byte[] Encode(IReadOnlyList<Entry> entries, IReadOnlyList<TimeMark> marks)
    {
        byte[] bytes = new byte[HeadLength + entries.Sum(static entry => EntryHeadLength + entry.Data.Length) + (marks.Count * MarkLength)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, entries.Count);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(4), marks.Count);
        Span<byte> rest = bytes.AsSpan(HeadLength);
        foreach (Entry entry in entries)
        {
            BinaryPrimitives.WriteInt64LittleEndian(rest, entry.Index);
            BinaryPrimitives.WriteInt64LittleEndian(rest[8..], entry.Term);
            rest[16] = (byte)entry.Kind;
            BinaryPrimitives.WriteInt32LittleEndian(rest[17..], entry.Data.Length);
            entry.Data.Span.CopyTo(rest[EntryHeadLength..]);
            rest = rest[(EntryHeadLength + entry.Data.Length)..];
        }

        foreach (TimeMark mark in marks)
        {
            BinaryPrimitives.WriteInt64LittleEndian(rest, mark.Index);
            BinaryPrimitives.WriteInt64LittleEndian(rest[8..], mark.TimeMs);
            rest = rest[MarkLength..];
        }

        return bytes;
    }

    /// <summary>Reads entries, and checks that they are those that the name promises.</summary>
    /// <exception cref="InvalidDataException">They are not.</exception>
    public static (IReadOnlyList<Entry> Entries, IReadOnlyList<TimeMark> Marks) Decode(ArchiveName name, ReadOnlyMemory<byte> bytes)
    {
        List<Entry> entries = [];
        List<TimeMark> marks = [];
        try
        {
            int entryCount = BinaryPrimitives.ReadInt32LittleEndian(bytes.Span);
            int markCount = BinaryPrimitives.ReadInt32LittleEndian(bytes.Span[4..]);
            ReadOnlyMemory<byte> rest = bytes[HeadLength..];
            for (int i = 0; i < entryCount; i++)
            {
                ReadOnlySpan<byte> head = rest.Span;
                int length = BinaryPrimitives.ReadInt32LittleEndian(head[17..]);
                entries.Add(new Entry(
                    BinaryPrimitives.ReadInt64LittleEndian(head),
                    BinaryPrimitives.ReadInt64LittleEndian(head[8..]),
                    (EntryKind)head[16],
                    rest.Slice(EntryHeadLength, length)));
                rest = rest[(EntryHeadLength + length)..];
            }

            for (int i = 0; i < markCount; i++)
            {
                marks.Add(new TimeMark(BinaryPrimitives.ReadInt64LittleEndian(rest.Span), BinaryPrimitives.ReadInt64LittleEndian(rest.Span[8..])));
                rest = rest[MarkLength..];
            }
        }
        catch (ArgumentOutOfRangeException exception)
        {
            throw new InvalidDataException($"{name} is damaged: it ends too early", exception);
        }

        for (int i = 0; i < entries.Count; i++)
        {
            if (entries[i].Index != name.First + i)
            {
                throw new InvalidDataException($"{name} is damaged: entry {name.First + i} should be where {entries[i].Index} is");
            }
        }

        return entries.Count > 0 && entries[^1].Position == name.Last
            ? (entries, marks)
            : throw new InvalidDataException($"{name} is damaged: it does not end where its name says");
    }
}
