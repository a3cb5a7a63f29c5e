using Veche.Server.Limits;

namespace Veche.Server.Http2;

/// <summary>Collects a field block that comes in HEADERS and CONTINUATION frames (RFC 9113, 4.3). The connection is charged for it.</summary>
internal sealed class FieldBlockBuffer(ConnectionMemory memory)
{
    /// <summary>grpc-go's default limit for the headers of a call. A block that large is refused, but it does not cost the connection.</summary>
    public const int MaxBytes = 16 << 20;

    private byte[] _buffer = [];
    private int _length;

    public ReadOnlySpan<byte> Block => _buffer.AsSpan(0, _length);

    /// <exception cref="Http2Exception">The block is too large. It cannot be skipped, because it may change the dynamic table.</exception>
    public void Append(ReadOnlySpan<byte> fragment)
    {
        int length = _length + fragment.Length;
        if (length > _buffer.Length)
        {
            int capacity = Math.Min(Math.Max(length, 2 * _buffer.Length), MaxBytes);
            Violation.Require(length <= MaxBytes && memory.TryHold(capacity - _buffer.Length), Violation.FieldBlockTooLarge);
            Array.Resize(ref _buffer, capacity);
        }

        fragment.CopyTo(_buffer.AsSpan(_length));
        _length = length;
    }

    public void Clear()
    {
        memory.Add(-_buffer.Length);
        _buffer = [];
        _length = 0;
    }
}
