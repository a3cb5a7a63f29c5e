using System.Buffers;
using Google.Protobuf;
using Veche.Api;

namespace Veche.Store.Watching;

/// <summary>An event as a field of a <see cref="WatchResponse"/>, made of stored bytes. Hundreds of watchers may read one large revision, so no object is made.</summary>
internal readonly ref struct EncodedEvent
{
    private readonly ReadOnlySpan<byte> _keyValue;
    private readonly ReadOnlySpan<byte> _previous;
    private readonly long _deletedAt;
    private readonly int _keyValueBytes;
    private readonly int _eventBytes;

    /// <param name="keyValue">As the history has it. That of a deletion has only the key.</param>
    /// <param name="deletedAt">The revision of a deletion; 0 for a put.</param>
    /// <param name="previous">The key-value before it; empty for none.</param>
    /// <param name="unreadBytes">Its length in place of it, for an event that is only measured.</param>
    public EncodedEvent(ReadOnlySpan<byte> keyValue, long deletedAt, ReadOnlySpan<byte> previous, int unreadBytes)
    {
        int previousBytes = previous.Length + unreadBytes;
        KeyValues = previousBytes == 0 ? 1 : 2;
        _keyValue = keyValue;
        _previous = previous;
        _deletedAt = deletedAt;
        _keyValueBytes = keyValue.Length + (deletedAt > 0 ? 1 + CodedOutputStream.ComputeInt64Size(deletedAt) : 0);
        _eventBytes = (deletedAt > 0 ? 2 : 0) + FieldWriter.LengthOf(_keyValueBytes) + (previousBytes == 0 ? 0 : FieldWriter.LengthOf(previousBytes));
    }

    public int Length => FieldWriter.LengthOf(_eventBytes);

    public int KeyValues { get; }

    public void WriteTo(IBufferWriter<byte> into)
    {
        Span<byte> rest = into.GetSpan(Length);
        FieldWriter.WriteLength(ref rest, WatchResponse.EventsFieldNumber, _eventBytes);
        if (_deletedAt > 0)
        {
            FieldWriter.WriteNumber(ref rest, Event.TypeFieldNumber, (long)Event.Types.EventType.Delete);
        }

        FieldWriter.WriteLength(ref rest, Event.KvFieldNumber, _keyValueBytes);
        _keyValue.CopyTo(rest);
        rest = rest[_keyValue.Length..];
        if (_deletedAt > 0)
        {
            FieldWriter.WriteNumber(ref rest, KeyValue.ModRevisionFieldNumber, _deletedAt);
        }

        if (!_previous.IsEmpty)
        {
            FieldWriter.WriteLength(ref rest, Event.PrevKvFieldNumber, _previous.Length);
            _previous.CopyTo(rest);
        }

        into.Advance(Length);
    }
}
