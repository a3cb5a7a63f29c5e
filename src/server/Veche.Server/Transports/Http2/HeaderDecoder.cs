using System.Buffers;

namespace Veche.Server.Http2;

/// <summary>The HPACK decoder of one connection (RFC 7541). Field blocks share the dynamic table, so it must decode all of them, in order.</summary>
internal sealed class HeaderDecoder
{
    /// <summary>SETTINGS_MAX_HEADER_LIST_SIZE. The size of a block is no bound: one byte can stand for a field of four kilobytes.</summary>
    public const int MaxListBytes = 32 << 10;

    /// <summary>The initial SETTINGS_HEADER_TABLE_SIZE, which the member does not change.</summary>
    private const int MaxTableBytes = 4096;

    /// <summary>A power of two, and no fewer than the table can hold.</summary>
    private const int MaxEntries = 128;

    /// <summary>A longer string fits neither the list nor the table, even with Huffman codes of 30 bits. It is skipped without being decoded.</summary>
    private const int MaxEncodedStringBytes = 4 * MaxListBytes;

    private HeaderField[] _entries = [];
    private int _newest;
    private int _count;
    private int _tableBytes;
    private int _capacity = MaxTableBytes;

    /// <summary>Changes with the dynamic table. The same block at the same version decodes to the same fields.</summary>
    public int Version { get; private set; }

    /// <summary>
    /// Decodes a block. False when the fields exceed <see cref="MaxListBytes"/>: those that do not fit are left out, and the table stays in step with the
    /// client's, so only that request is refused (RFC 9113, 10.5.1).
    /// </summary>
    /// <exception cref="Http2Exception">The block cannot be decoded.</exception>
    public bool Read(ReadOnlySpan<byte> block, List<HeaderField> into)
    {
        int listBytes = 0;
        bool fits = true;
        bool hasField = false;
        while (!block.IsEmpty)
        {
            if (block[0] is >= 0x20 and < 0x40)
            {
                Violation.Require(!hasField, Violation.LateTableSizeUpdate);
                Resize(ReadInteger(ref block, 5));
                continue;
            }

            hasField = true;
            if (ReadField(ref block) is { } field && listBytes + field.Size <= MaxListBytes)
            {
                listBytes += field.Size;
                into.Add(field);
            }
            else
            {
                fits = false;
            }
        }

        return fits;
    }

    /// <summary>RFC 7541, 5.1.</summary>
    private static int ReadInteger(ref ReadOnlySpan<byte> block, int prefixBits)
    {
        int prefixMask = (1 << prefixBits) - 1;
        int value = block[0] & prefixMask;
        block = block[1..];
        if (value < prefixMask)
        {
            return value;
        }

        for (int shift = 0; shift <= 21 && !block.IsEmpty; shift += 7)
        {
            byte next = block[0];
            block = block[1..];
            value += (next & 0x7f) << shift;
            if (next < 0x80)
            {
                return value;
            }
        }

        throw new Http2Exception(Violation.InvalidInteger);
    }

    /// <summary>RFC 7541, 5.2. Null for a string that is skipped.</summary>
    private static byte[]? ReadString(ref ReadOnlySpan<byte> block)
    {
        Violation.Require(!block.IsEmpty, Violation.TruncatedString);
        bool isHuffman = block[0] >= 0x80;
        int length = ReadInteger(ref block, 7);
        Violation.Require(length <= block.Length, Violation.TruncatedString);
        ReadOnlySpan<byte> text = block[..length];
        block = block[length..];
        if (length > MaxEncodedStringBytes)
        {
            return null;
        }

        if (!isHuffman)
        {
            return text.ToArray();
        }

        byte[] rented = ArrayPool<byte>.Shared.Rent(HuffmanCode.MaxDecodedBytes(length));
        try
        {
            return rented.AsSpan(0, HuffmanCode.Decode(text, rented)).ToArray();
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(rented);
        }
    }

    /// <summary>RFC 7541, 6.1 and 6.2. Null for a field with a string that is skipped.</summary>
    private HeaderField? ReadField(ref ReadOnlySpan<byte> block)
    {
        if (block[0] >= 0x80)
        {
            return Lookup(ReadInteger(ref block, 7));
        }

        bool isIndexed = block[0] >= 0x40;
        int nameIndex = ReadInteger(ref block, isIndexed ? 6 : 4);
        byte[]? name = nameIndex == 0 ? ReadString(ref block) : Lookup(nameIndex).Name;
        byte[]? value = ReadString(ref block);
        HeaderField? field = name is null || value is null ? null : new HeaderField(name, value);
        if (isIndexed)
        {
            Insert(field);
        }

        return field;
    }

    private HeaderField Lookup(int index)
    {
        int age = index - HeaderField.Static.Length - 1;
        Violation.Require(index > 0 && age < _count, Violation.UnknownIndex);
        return age < 0 ? HeaderField.Static[index - 1] : _entries[(_newest - age) & (MaxEntries - 1)];
    }

    /// <summary>A field that is larger than the table empties it (RFC 7541, 4.4).</summary>
    private void Insert(HeaderField? field)
    {
        Version++;
        if (field is null || field.Size > _capacity)
        {
            EvictTo(0);
            return;
        }

        EvictTo(_capacity - field.Size);
        if (_entries.Length == 0)
        {
            _entries = new HeaderField[MaxEntries];
        }

        _newest = (_newest + 1) & (MaxEntries - 1);
        _entries[_newest] = field;
        _count++;
        _tableBytes += field.Size;
    }

    private void Resize(int bytes)
    {
        Violation.Require(bytes <= MaxTableBytes, Violation.TableSizeTooLarge);
        _capacity = bytes;
        Version++;
        EvictTo(bytes);
    }

    private void EvictTo(int bytes)
    {
        while (_tableBytes > bytes)
        {
            _count--;
            ref HeaderField oldest = ref _entries[(_newest - _count) & (MaxEntries - 1)];
            _tableBytes -= oldest.Size;
            oldest = null!;
        }
    }
}
