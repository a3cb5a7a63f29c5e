namespace Veche.Replica;

/// <summary>
/// Takes a saved state: in memory while it is small, and in a temporary file beyond that, so that a snapshot does not multiply the memory in use.
/// It can seek, as the <see cref="MemoryStream"/> that <c>Save</c> may expect. Closing it keeps the content.
/// </summary>
/// <param name="spillTo">Opens the temporary file; null keeps everything in memory.</param>
internal sealed class SpillBuffer(Func<Stream>? spillTo) : Stream
{
    private const int MaxBytesInMemory = 4 << 20;

    private bool _hasSpilled;

    /// <summary>Where the content is. The owner of the buffer disposes of it.</summary>
    public Stream Storage { get; private set; } = new MemoryStream();

    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => true;

    public override long Length => Storage.Length;

    public override long Position
    {
        get => Storage.Position;
        set => Storage.Position = value;
    }

    public void WriteTo(Stream destination)
    {
        Storage.Position = 0;
        Storage.CopyTo(destination);
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        if (spillTo is not null && !_hasSpilled && Position + buffer.Length > MaxBytesInMemory)
        {
            _hasSpilled = true;
            using var memory = (MemoryStream)Storage;
            Storage = spillTo();
            memory.WriteTo(Storage);
            Storage.Position = memory.Position;
        }

        Storage.Write(buffer);
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void WriteByte(byte value) => Write([value]);

    public override int Read(byte[] buffer, int offset, int count) => Storage.Read(buffer, offset, count);

    public override long Seek(long offset, SeekOrigin origin) => Storage.Seek(offset, origin);

    public override void SetLength(long value) => Storage.SetLength(value);

    public override void Flush()
    {
        // The content is only read back through Storage, which has all of it.
    }
}
