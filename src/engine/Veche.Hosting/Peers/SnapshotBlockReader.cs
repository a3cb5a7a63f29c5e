using System.Buffers.Binary;
using Veche.Log;

namespace Veche.Hosting.Peers;

/// <summary>The image in the blocks of a <see cref="SnapshotTransfer"/>. Each block is checked before any of it is handed out; so is the end.</summary>
/// <param name="maxBlockBytes">A longer block is refused.</param>
/// <param name="readExactly">Fills a buffer from the connection, or throws.</param>
internal sealed class SnapshotBlockReader(int maxBlockBytes, Action<Memory<byte>> readExactly) : Stream
{
    private readonly byte[] _header = new byte[BlockStream.HeaderLength];
    private readonly byte[] _block = new byte[maxBlockBytes];
    private int _filled;
    private int _taken;
    private long _total;
    private bool _hasEnded;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    /// <exception cref="InvalidDataException">A block is damaged, or some are missing.</exception>
    public override int Read(Span<byte> buffer)
    {
        if (_taken == _filled && !_hasEnded && !buffer.IsEmpty)
        {
            ReadBlock();
        }

        int count = Math.Min(buffer.Length, _filled - _taken);
        _block.AsSpan(_taken, count).CopyTo(buffer);
        _taken += count;
        return count;
    }

    public override void Flush()
    {
        // Nothing is written.
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private void ReadBlock()
    {
        readExactly(_header);
        int length = BinaryPrimitives.ReadInt32LittleEndian(_header);
        if (length < 0 || length > maxBlockBytes)
        {
            throw new InvalidDataException($"a snapshot block claims {length} bytes; at most {maxBlockBytes} are allowed");
        }

        if (length == 0)
        {
            ReadEnd();
            return;
        }

        readExactly(_block.AsMemory(0, length));
        if (Checksum.Crc32C(_block.AsSpan(0, length)) != BinaryPrimitives.ReadUInt32LittleEndian(_header.AsSpan(4)))
        {
            throw new InvalidDataException("a snapshot block was damaged on its way");
        }

        (_filled, _taken) = (length, 0);
        _total += length;
    }

    private void ReadEnd()
    {
        byte[] end = new byte[sizeof(long)];
        readExactly(end);
        _hasEnded = BinaryPrimitives.ReadInt64LittleEndian(end) == _total ? true : throw new InvalidDataException("a snapshot ended early");
    }
}
