using System.Buffers.Binary;

namespace Veche.Log;

/// <summary>Reads segments through one buffer, which holds a mebibyte or the largest intact record. What it returns is valid until the next call.</summary>
/// <param name="whatToDo">The advice for a file that is cut short.</param>
internal sealed class SegmentWindow(string whatToDo)
{
    /// <summary>A segment of up to this size is read once, as a whole.</summary>
    public const int PieceBytes = 1 << 20;

    private byte[] _buffer = [];
    private Segment? _segment;
    private int _start;
    private int _length;

    /// <summary>So many bytes, or those up to the end of the segment.</summary>
    public Memory<byte> Read(Segment segment, int offset, int length)
    {
        length = (int)Math.Min(length, segment.Length - offset);
        if (!ReferenceEquals(segment, _segment) || offset < _start || offset + length > _start + _length)
        {
            Load(segment, segment.Length <= PieceBytes ? 0 : offset, Math.Max(length, PieceBytes));
        }

        return _buffer.AsMemory(offset - _start, length);
    }

    /// <summary>Reads a record as <see cref="Record.TryRead"/> does.</summary>
    public bool TryReadRecord(Segment segment, int offset, uint salt, out Record record, out ReadOnlyMemory<byte> bytes)
    {
        record = default;
        bytes = default;
        if (!Record.TryReadLength(Read(segment, offset, Record.HeaderLength).Span, segment.Length - offset, salt, out int payloadLength))
        {
            return false;
        }

        // A damaged length must not decide how much is allocated.
        int size = Record.SizeOf(payloadLength);
        if (size > _buffer.Length && !HasChecksum(segment, offset, payloadLength))
        {
            return false;
        }

        bytes = Read(segment, offset, size);
        return Record.TryRead(bytes.Span, salt, out record);
    }

    /// <summary>Where the zeros at the end of a segment begin.</summary>
    public int UsedBytes(Segment segment)
    {
        for (int end = checked((int)segment.Length); end > 0; end -= PieceBytes)
        {
            int start = Math.Max(0, end - PieceBytes);
            int last = Read(segment, start, end - start).Span.LastIndexOfAnyExcept((byte)0);
            if (last >= 0)
            {
                return start + last + 1;
            }
        }

        return 0;
    }

    private bool HasChecksum(Segment segment, int offset, int payloadLength)
    {
        uint expected = BinaryPrimitives.ReadUInt32LittleEndian(Read(segment, offset + 4, 4).Span);
        uint crc = Checksum.Begin;
        int end = offset + Record.HeaderLength + payloadLength;
        for (int at = offset + 8; at < end; at += PieceBytes)
        {
            crc = Checksum.Add(crc, Read(segment, at, Math.Min(PieceBytes, end - at)).Span);
        }

        return Checksum.Finish(crc) == expected;
    }

    private void Load(Segment segment, int offset, int length)
    {
        _segment = segment;
        _start = offset;
        _length = (int)Math.Min(length, segment.Length - offset);
        if (_buffer.Length < _length)
        {
            _buffer = new byte[_length];
        }

        if (segment.File.Read(offset, _buffer.AsSpan(0, _length)) != _length)
        {
            throw new LogDamagedException($"{segment.Name} is shorter than its length says.", whatToDo);
        }
    }
}
