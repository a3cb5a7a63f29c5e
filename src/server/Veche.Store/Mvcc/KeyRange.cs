using Google.Protobuf;

namespace Veche.Store.Mvcc;

/// <summary>The keys a request is about: one key, or from a key up to but not including another, or to the end of all keys.</summary>
internal readonly struct KeyRange
{
    private readonly ByteString _end;

    public KeyRange(ByteString key, ByteString rangeEnd)
    {
        Key = key;
        _end = rangeEnd;
        IsOpen = rangeEnd.Span is [0];
    }

    /// <summary>Every key that a client can name.</summary>
    public static KeyRange All { get; } = new(ByteString.CopyFrom(0), ByteString.CopyFrom(0));

    public ByteString Key { get; }

    public bool IsSingle => _end.IsEmpty;

    /// <summary>A range end of one zero byte means every key from the first on.</summary>
    public bool IsOpen { get; private init; }

    public bool IsEmpty => !IsBeforeEnd(Key.Span);

    /// <summary>The first key after the range; null when it is open.</summary>
    public ByteString? End => this switch
    {
        { IsOpen: true } => null,
        { IsSingle: true } => After(Key.Span),
        _ => _end,
    };

    /// <summary>From a key up to another, which is not empty; null for no end.</summary>
    public static KeyRange Between(ByteString start, ByteString? end) => new(start, end ?? All._end) { IsOpen = end is null };

    /// <summary>The smallest key after one.</summary>
    public static ByteString After(ReadOnlySpan<byte> key) => UnsafeByteOperations.UnsafeWrap((byte[])[.. key, 0]);

    /// <summary>The part of the range from a key on.</summary>
    public KeyRange From(ByteString start) => Between(start, End);

    public bool Overlaps(KeyRange other) => Contains(other.Key.Span) || other.Contains(Key.Span);

    public bool Covers(KeyRange other) => Contains(other.Key.Span) && (End is not { } end || other.End?.Span.SequenceCompareTo(end.Span) <= 0);

    public bool IsBeforeEnd(ReadOnlySpan<byte> key) =>
        IsSingle ? key.SequenceEqual(Key.Span) : IsOpen || key.SequenceCompareTo(_end.Span) < 0;

    public bool Contains(ReadOnlySpan<byte> key) => key.SequenceCompareTo(Key.Span) >= 0 && IsBeforeEnd(key);
}
