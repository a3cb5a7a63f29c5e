using System.Text;

namespace Veche.Checking.Histories;

/// <summary>The unread bytes of a history. A reader consumes an event only when it has all of it, so the buffer's limit is the limit of an event.</summary>
internal sealed class HistoryInput
{
    /// <summary>What is read past the last byte.</summary>
    public const int End = -1;

    private const int FirstBufferBytes = 1 << 16;
    private readonly int _maxBytes;
    private readonly char[] _piece = [];
    private StreamReader? _source;
    private Encoder? _encoder;
    private ReadOnlyMemory<byte> _pending;
    private byte[] _buffer;
    private int _start;
    private int _end;

    /// <param name="source">Text in Latin-1 is taken for the bytes themselves, and any other becomes UTF-8.</param>
    /// <param name="maxBytes">Of one event.</param>
    public HistoryInput(StreamReader source, int maxBytes) =>
        (_source, _maxBytes, _buffer, _piece) = (source, maxBytes, new byte[Math.Min(FirstBufferBytes, maxBytes)], new char[4096]);

    public HistoryInput(byte[] text, int line) => (_buffer, _end, Line) = (text, text.Length, line);

    /// <summary>The line of the first unread byte, from 1.</summary>
    public int Line { get; private set; } = 1;

    /// <summary>Valid until more is read.</summary>
    public ReadOnlySpan<byte> Buffered => _buffer.AsSpan(_start, _end - _start);

    public int this[int offset] => _start + offset < _end ? _buffer[_start + offset] : ReadMore() ? this[offset] : End;

    public int LineAt(int offset) => (int)Math.Min(int.MaxValue, (long)Line + Buffered[..offset].Count((byte)'\n'));

    public ReadOnlySpan<byte> Take(int length)
    {
        Line = LineAt(length);
        _start += length;
        return _buffer.AsSpan(_start - length, length);
    }

    /// <summary>Consumes up to and including the first of these bytes, or all that is left.</summary>
    public ReadOnlySpan<byte> TakeThrough(ReadOnlySpan<byte> ends)
    {
        int at;
        while ((at = Buffered.IndexOfAny(ends)) < 0 && ReadMore())
        {
        }

        return Take(at < 0 ? Buffered.Length : at + 1);
    }

    /// <summary>The length in bytes of the white space, comma, no-break space or byte-order mark at an offset; otherwise 0.</summary>
    public int BlankAt(int offset) => this[offset] switch
    {
        ' ' or '\t' or '\r' or '\n' or ',' => 1,
        0xc2 when this[offset + 1] == 0xa0 => 2,
        0xef when this[offset + 1] == 0xbb && this[offset + 2] == 0xbf => 3,
        _ => 0,
    };

    /// <summary>The first offset, from this one on, that is not blank.</summary>
    public int AfterBlanks(int offset)
    {
        while (BlankAt(offset) is > 0 and int length)
        {
            offset += length;
        }

        return offset;
    }

    /// <summary>False at the end. It fills the buffer, so that an event that comes through a pipe is not scanned again for every piece.</summary>
    public bool ReadMore()
    {
        if (_source is null)
        {
            return false;
        }

        Buffered.CopyTo(_buffer);
        (_start, _end) = (0, _end - _start);
        if (_end >= _maxBytes)
        {
            throw new HistoryFormatException(Line, $"is longer than the limit of {_maxBytes} bytes for one event; look for an unclosed bracket or string");
        }

        if (_end == _buffer.Length)
        {
            Array.Resize(ref _buffer, (int)Math.Min(_maxBytes, _buffer.Length * 2L));
        }

        int before = _end;
        while (_end < _buffer.Length && (!_pending.IsEmpty || ReadPiece(_source)))
        {
            int count = Math.Min(_pending.Length, _buffer.Length - _end);
            _pending[..count].CopyTo(_buffer.AsMemory(_end));
            (_pending, _end) = (_pending[count..], _end + count);
        }

        _source = _end < _buffer.Length ? null : _source;
        return _end > before;
    }

    private bool ReadPiece(StreamReader source)
    {
        ReadOnlySpan<char> piece = _piece.AsSpan(0, source.Read(_piece));
        _encoder ??= (source.CurrentEncoding == Encoding.Latin1 ? Encoding.Latin1 : Encoding.UTF8).GetEncoder();
        byte[] bytes = new byte[_encoder.GetByteCount(piece, flush: false)];
        _pending = bytes.AsMemory(0, _encoder.GetBytes(piece, bytes, flush: false));
        return !piece.IsEmpty;
    }
}
