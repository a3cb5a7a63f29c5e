using System.Buffers.Binary;

namespace Veche.Log;

/// <summary>
/// Cuts what is written into blocks: length (4 bytes), checksum (4), content. All but the last are full. What the checksum covers, where blocks go
/// and how their end is told is for who derives from it.
/// </summary>
internal abstract class BlockStream(int blockBytes) : Stream
{
    public const int HeaderLength = 8;

    private readonly byte[] _block = new byte[HeaderLength + blockBytes];
    private int _filled;
    private long _total;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    /// <summary>Bytes of content so far.</summary>
    public override long Length => _total;

    public override long Position
    {
        get => _total;
        set => throw new NotSupportedException();
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            int taken = Math.Min(buffer.Length, blockBytes - _filled);
            buffer[..taken].CopyTo(_block.AsSpan(HeaderLength + _filled));
            _filled += taken;
            _total += taken;
            buffer = buffer[taken..];
            if (_filled == blockBytes)
            {
                EndBlock();
            }
        }
    }

    public override void Flush()
    {
        // Blocks are written when they are full.
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    /// <summary>Writes the last block, unless nothing is left for one.</summary>
    protected void EndContent()
    {
        if (_filled > 0)
        {
            EndBlock();
        }
    }

    /// <summary>Fills in the checksum, and writes the block.</summary>
    protected abstract void WriteBlock(Span<byte> block);

    private void EndBlock()
    {
        BinaryPrimitives.WriteInt32LittleEndian(_block, _filled);
        WriteBlock(_block.AsSpan(0, HeaderLength + _filled));
        _filled = 0;
    }
}
