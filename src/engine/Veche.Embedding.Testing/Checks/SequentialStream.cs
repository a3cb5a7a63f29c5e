namespace Veche.Embedding.Testing.Checks;

/// <summary>A snapshot in memory that, like a real one, cannot seek, has no length while it is read, and returns fewer bytes than are asked for.</summary>
/// <param name="content">What it reads; null for a stream that is written.</param>
/// <param name="readsShort">False only in an experiment.</param>
internal sealed class SequentialStream(byte[]? content = null, bool readsShort = true) : Stream
{
    /// <summary>Reads of up to this size get one byte: half of a small number is often all of its value.</summary>
    private const int SmallReadBytes = 16;

    private readonly MemoryStream _bytes = content is null ? new MemoryStream() : new MemoryStream(content, writable: false);

    public override bool CanRead => content is not null;

    public override bool CanWrite => content is null;

    public override bool CanSeek => false;

    public override long Length => CanWrite ? _bytes.Length : throw CannotSeek();

    public override long Position
    {
        get => _bytes.Position;
        set => throw CannotSeek();
    }

    public byte[] ToArray() => _bytes.ToArray();

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int Read(Span<byte> buffer)
    {
        int available = (int)Math.Min(buffer.Length, _bytes.Length - _bytes.Position);
        return _bytes.Read(buffer[..(!readsShort ? available : available <= SmallReadBytes ? Math.Min(available, 1) : available / 2)]);
    }

    public override void Write(byte[] buffer, int offset, int count) => _bytes.Write(buffer, offset, count);

    public override void Write(ReadOnlySpan<byte> buffer) => _bytes.Write(buffer);

    public override void Flush() => _bytes.Flush();

    public override long Seek(long offset, SeekOrigin origin) => throw CannotSeek();

    public override void SetLength(long value) => throw CannotSeek();

    private static NotSupportedException CannotSeek() =>
        new("A snapshot is a sequential stream: it cannot seek, and its length is not known while it is read.");
}
