using System.IO.Hashing;
using Google.Protobuf;

namespace Veche.Store.Mvcc;

/// <summary>Keys by their bytes, whether they are strings of bytes or lie in somebody's memory.</summary>
internal sealed class KeyComparer : IComparer<ByteString>, IEqualityComparer<ByteString>, IAlternateEqualityComparer<ReadOnlySpan<byte>, ByteString>
{
    public static readonly KeyComparer Instance = new();

    public int Compare(ByteString? left, ByteString? right) => (left ?? ByteString.Empty).Span.SequenceCompareTo((right ?? ByteString.Empty).Span);

    public bool Equals(ByteString? left, ByteString? right) => ReferenceEquals(left, right) || (left is not null && right is not null && left.Span.SequenceEqual(right.Span));

    public int GetHashCode(ByteString key) => GetHashCode(key.Span);

    public bool Equals(ReadOnlySpan<byte> alternate, ByteString other) => alternate.SequenceEqual(other.Span);

    public int GetHashCode(ReadOnlySpan<byte> alternate) => (int)XxHash3.HashToUInt64(alternate);

    public ByteString Create(ReadOnlySpan<byte> alternate) => ByteString.CopyFrom(alternate);
}
