using Veche.Server.Limits;

namespace Veche.Server.Http2;

/// <summary>A copy of DATA that waits for a flow-control window, or of a field block behind it.</summary>
internal sealed class QueuedFrame
{
    /// <summary>Long data is queued in pooled pieces of this size. In one array it would cause full garbage collections.</summary>
    public const int PooledBytes = 64 << 10;

    private readonly byte[] _buffer;

    public QueuedFrame(ReadOnlySpan<byte> bytes, bool isData, bool isLast)
    {
        _buffer = bytes.Length == PooledBytes ? ResponseBuffers.Rent(PooledBytes) : new byte[bytes.Length];
        bytes.CopyTo(_buffer);
        (Bytes, Unsent, IsData, IsLast) = (bytes.Length, _buffer.AsMemory(0, bytes.Length), isData, isLast);
    }

    public bool IsData { get; }

    public bool IsLast { get; }

    /// <summary>The memory that it holds until all of it is sent.</summary>
    public int Bytes { get; }

    public ReadOnlyMemory<byte> Unsent { get; set; }

    /// <summary>Call it once, when the frame is sent or dropped.</summary>
    public void Release()
    {
        if (Bytes == PooledBytes)
        {
            ResponseBuffers.Return(_buffer);
        }
    }
}
