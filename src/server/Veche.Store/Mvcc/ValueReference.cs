using System.Buffers.Binary;
using Google.Protobuf;
using Veche.Api;
using Veche.Replica;
using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>
/// A Current record of store format 2 that leaves the value to the version in History: a zero byte, main and sub revision (8 bytes each), the length of the
/// key-value in History (4 bytes), and the key-value without its value. No protobuf message begins with a zero byte. Compaction never removes the newest
/// version of a key that exists, so a reference stays valid for as long as its record is there.
/// </summary>
internal static class ValueReference
{
    /// <summary>
    /// Values of this many bytes or more are referenced. A smaller one is stored twice: a list reads it in the order of keys, and a get with one look-up.
    /// </summary>
    public const int MinValueBytes = 1024;

    private const int HeaderLength = 1 + 8 + 8 + 4;
    private const int LengthDelimited = 2;

    public static bool Is(ReadOnlySpan<byte> record) => record is [0, ..];

    /// <summary>The reference to an encoded key-value; null when its value has fewer bytes than asked for.</summary>
    public static byte[]? To(ReadOnlySpan<byte> keyValue, Revision version, int minValueBytes)
    {
        if (keyValue.Length < minValueBytes
            || FindField(keyValue, KeyValue.ValueFieldNumber) is not (int start, int end, long valueBytes)
            || valueBytes < minValueBytes)
        {
            return null;
        }

        byte[] record = new byte[HeaderLength + start + keyValue.Length - end];
        SetVersion(record, version);
        BinaryPrimitives.WriteInt32LittleEndian(record.AsSpan(17), keyValue.Length);
        keyValue[..start].CopyTo(record.AsSpan(HeaderLength));
        keyValue[end..].CopyTo(record.AsSpan(HeaderLength + start));
        return record;
    }

    /// <summary>A reference that is made from the index, and never stored. Of the key-value it has only the key, so its revisions read as 0.</summary>
    public static ReadOnlySpan<byte> ToIndexed(scoped ReadOnlySpan<byte> key, IndexedVersion version, scoped ref byte[] buffer)
    {
        int length = HeaderLength + 1 + CodedOutputStream.ComputeLengthSize(key.Length) + key.Length;
        buffer = buffer.Length < length ? new byte[2 * length] : buffer;
        SetVersion(buffer, version.At);
        BinaryPrimitives.WriteInt32LittleEndian(buffer.AsSpan(17), version.Length);
        Span<byte> rest = buffer.AsSpan(HeaderLength);
        FieldWriter.WriteLength(ref rest, KeyValue.KeyFieldNumber, key.Length);
        key.CopyTo(rest);
        return buffer.AsSpan(0, length);
    }

    public static Revision VersionOf(ReadOnlySpan<byte> reference) =>
        new(BinaryPrimitives.ReadInt64LittleEndian(Checked(reference)[1..]), BinaryPrimitives.ReadInt64LittleEndian(reference[9..]));

    /// <summary>The modification revision in a Current record of either kind.</summary>
    public static long ModRevisionOf(ReadOnlySpan<byte> record) => FindField(Inline(record), KeyValue.ModRevisionFieldNumber)?.Number ?? 0;

    public static void SetVersion(Span<byte> reference, Revision version)
    {
        BinaryPrimitives.WriteInt64LittleEndian(reference[1..], version.Main);
        BinaryPrimitives.WriteInt64LittleEndian(reference[9..], version.Sub);
    }

    /// <summary>Length of the key-value that a Current record of either kind stands for.</summary>
    public static int FullLength(ReadOnlySpan<byte> record) => Is(record) ? BinaryPrimitives.ReadInt32LittleEndian(Checked(record)[17..]) : record.Length;

    /// <summary>Length of the value that a reference leaves out: what is missing, less a tag and an encoded length.</summary>
    public static int ValueLength(ReadOnlySpan<byte> reference)
    {
        int withLength = FullLength(reference) - Inline(reference).Length - 1;
        return withLength - CodedOutputStream.ComputeLengthSize(withLength - CodedOutputStream.ComputeLengthSize(withLength));
    }

    /// <summary>The key-value that a Current record of either kind holds by itself: that of a reference has no value.</summary>
    public static ReadOnlySpan<byte> Inline(ReadOnlySpan<byte> record) => Is(record) ? Checked(record)[HeaderLength..] : record;

    /// <summary>The key-value that a Current record of either kind stands for, as format 1 stores it.</summary>
    /// <exception cref="StateDamagedException">History does not have it.</exception>
    public static ReadOnlySpan<byte> Resolve(IEngineView view, ReadOnlySpan<byte> record)
    {
        byte[] buffer = [];
        return Resolve(view, record, ref buffer);
    }

    /// <summary>The same for many records, one after the other. The result is valid until the buffer is used again.</summary>
    /// <exception cref="StateDamagedException">History does not have it.</exception>
    public static ReadOnlySpan<byte> Resolve(IEngineView view, ReadOnlySpan<byte> record, scoped ref byte[] buffer)
    {
        if (!Is(record))
        {
            return record;
        }

        ReadOnlySpan<byte> found = view.Get(KeyLayout.WriteHistory(stackalloc byte[KeyLayout.MaxHistoryLength], VersionOf(record), tombstone: false), ref buffer);
        return Matches(found, Inline(record), FullLength(record)) ? found : throw Missing(VersionOf(record), view.ReportDamage);
    }

    /// <summary>The same for a reference on the writer's thread, which needs no view.</summary>
    /// <exception cref="StateDamagedException">History does not have it.</exception>
    public static ReadOnlySpan<byte> Resolve(IKeyValueEngine engine, ReadOnlySpan<byte> reference)
    {
        byte[]? found = engine.Get(KeyLayout.WriteHistory(stackalloc byte[KeyLayout.MaxHistoryLength], VersionOf(reference), tombstone: false));
        return Matches(found, Inline(reference), FullLength(reference)) ? found : throw Missing(VersionOf(reference), engine.Damaged);
    }

    /// <summary>Whether what History has is the key-value that a reference describes.</summary>
    public static bool Matches(ReadOnlySpan<byte> found, ReadOnlySpan<byte> inline, int fullLength) =>
        found.Length == fullLength && found.EndsWith(inline[inline.CommonPrefixLength(found)..]);

    /// <summary>Whether a key-value of a reference's key is the one that it stands for: it has the same revisions and version.</summary>
    public static bool IsOfVersion(ReadOnlySpan<byte> keyValue, ReadOnlySpan<byte> reference) =>
        FindField(keyValue, KeyValue.ValueFieldNumber) is (int start, _, _) && Inline(reference).StartsWith(keyValue[..start]);

    public static StateDamagedException Missing(Revision version, Action<string>? report)
    {
        string reason = $"the history does not have the value of a key that was written at revision {version.Main}";
        report?.Invoke(reason);
        return new StateDamagedException(reason);
    }

    private static ReadOnlySpan<byte> Checked(ReadOnlySpan<byte> reference) =>
        reference.Length >= HeaderLength ? reference : throw new StateDamagedException("the stored reference to a value is cut short");

    /// <summary>Where a field begins and ends, and its number or length. Null when there is none, or an unusual field stands before it.</summary>
    private static (int Start, int End, long Number)? FindField(ReadOnlySpan<byte> keyValue, int field)
    {
        for (int at = 0; at < keyValue.Length;)
        {
            int start = at;
            byte tag = keyValue[at++];
            ulong number = 0;
            for (int shift = 0; at < keyValue.Length; shift += 7)
            {
                number |= (ulong)(keyValue[at] & 0x7f) << shift;
                if (keyValue[at++] < 0x80)
                {
                    break;
                }
            }

            if ((tag & 0x87) == LengthDelimited && number <= (ulong)(keyValue.Length - at))
            {
                at += (int)number;
            }
            else if ((tag & 0x87) != 0)
            {
                return null;
            }

            if (tag >> 3 == field)
            {
                return (start, at, (long)number);
            }
        }

        return null;
    }
}
