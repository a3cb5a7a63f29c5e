namespace Veche.Log;

/// <summary>A temporary file as a stream. It is never synced, and is deleted when it is closed.</summary>
internal sealed class ScratchFile(IDisk disk, string name) : Stream
{
    private readonly IDiskFile _file = disk.Open(name);
    private bool _isClosed;

    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => true;

    public override long Length => _file.Length;

    public override long Position { get; set; }

    public override int Read(byte[] buffer, int offset, int count)
    {
        int read = _file.Read(Position, buffer.AsSpan(offset, count));
        Position += read;
        return read;
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        _file.Write(Position, buffer);
        Position += buffer.Length;
    }

    public override long Seek(long offset, SeekOrigin origin) => Position = offset + origin switch
    {
        SeekOrigin.Current => Position,
        SeekOrigin.End => Length,
        _ => 0,
    };

    public override void SetLength(long value) => _file.Truncate(value);

    public override void Flush()
    {
        // Every write goes straight to the file.
    }

    protected override void Dispose(bool disposing)
    {
        if (!_isClosed)
        {
            _isClosed = true;
            _file.Dispose();
            disk.Delete(name);
        }

        base.Dispose(disposing);
    }
}
