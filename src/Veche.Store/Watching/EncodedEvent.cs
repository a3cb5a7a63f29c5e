using System.Buffers;
using Google.Protobuf;
using Veche.Api;

namespace Veche.Store.Watching;

/// <summary>An event as a field of a <see cref="WatchResponse"/>, made of stored bytes. Hundreds of watchers may read one large revision, so no object is made.</summary>
internal readonly ref struct EncodedEvent
{
    private const int LengthDelimited = 2;

    private readonly ReadOnlySpan<byte> _keyValue;
    private readonly ReadOnlySpan<byte> _previous;
    private readonly long _deletedAt;
    private readonly int _keyValueBytes;
    private readonly int _eventBytes;

    /// <param name="keyValue">As the history has it. That of a deletion has only the key.</param>
    /// <param name="deletedAt">The revision of a deletion; 0 for a put.</param>
    /// <param name="previous">The key-value before it; empty for none.</param>
    public EncodedEvent(ReadOnlySpan<byte> keyValue, long deletedAt, ReadOnlySpan<byte> previous)
    {
        _keyValue = keyValue;
        _previous = previous;
        _deletedAt = deletedAt;
        _keyValueBytes = keyValue.Length + (deletedAt > 0 ? 1 + CodedOutputStream.ComputeInt64Size(deletedAt) : 0);
        _eventBytes = (deletedAt > 0 ? 2 : 0) + FieldLength(_keyValueBytes) + (previous.IsEmpty ? 0 : FieldLength(previous.Length));
    }

    public int Length => FieldLength(_eventBytes);

    public int KeyValues => _previous.IsEmpty ? 1 : 2;

    public void WriteTo(IBufferWriter<byte> into)
    {
        Span<byte> rest = into.GetSpan(Length);
        Write(ref rest, WatchResponse.EventsFieldNumber, _eventBytes, LengthDelimited);
        if (_deletedAt > 0)
        {
            Write(ref rest, Event.TypeFieldNumber, (long)Event.Types.EventType.Delete);
        }

        Write(ref rest, Event.KvFieldNumber, _keyValueBytes, LengthDelimited);
        _keyValue.CopyTo(rest);
        rest = rest[_keyValue.Length..];
        if (_deletedAt > 0)
        {
            Write(ref rest, KeyValue.ModRevisionFieldNumber, _deletedAt);
        }

        if (!_previous.IsEmpty)
        {
            Write(ref rest, Event.PrevKvFieldNumber, _previous.Length, LengthDelimited);
            _previous.CopyTo(rest);
        }

        into.Advance(Length);
    }

    private static int FieldLength(int bytes) => 1 + CodedOutputStream.ComputeLengthSize(bytes) + bytes;

    private static void Write(ref Span<byte> rest, int field, long number, int wireType = 0)
    {
        rest[0] = (byte)((field << 3) | wireType);
        int length = 1;
        for (; number >= 0x80; number >>= 7)
        {
            rest[length++] = (byte)(number | 0x80);
        }

        rest[length++] = (byte)number;
        rest = rest[length..];
    }
}
