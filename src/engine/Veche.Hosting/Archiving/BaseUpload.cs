using System.Security.Cryptography;
using Veche.Archive;

namespace Veche.Hosting.Archiving;

/// <summary>Cuts a state into objects while it is written. Memory stays at one of them.</summary>
/// <param name="storage">Gets them.</param>
/// <param name="key">Encrypts them; null for not.</param>
/// <param name="first">The name of the first, when more than one is needed.</param>
/// <param name="cancellationToken">Gives up.</param>
internal sealed class BaseUpload(IArchiveStorage storage, ArchiveKey? key, ArchiveName first, CancellationToken cancellationToken) : Stream
{
    private const int PartBytes = 8 << 20;

    private readonly byte[] _part = new byte[PartBytes];
    private readonly List<ArchiveName> _written = [];
    private int _filled;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            if (_filled == PartBytes)
            {
                Send(ArchiveKind.BasePart);
            }

            int count = Math.Min(buffer.Length, PartBytes - _filled);
            buffer[..count].CopyTo(_part.AsSpan(_filled));
            _filled += count;
            buffer = buffer[count..];
        }
    }

    /// <summary>Writes the last part. From then on the state counts.</summary>
    /// <returns>The names of all parts.</returns>
    public IReadOnlyList<ArchiveName> Complete()
    {
        Send(ArchiveKind.BaseEnd);
        return _written;
    }

    public override void Flush()
    {
        // Parts are sent when they are full.
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private void Send(ArchiveKind kind)
    {
        ArchiveName name = first with { Kind = kind, Part = _written.Count };
        byte[] content = ObjectFormat.Encode(name, _part.AsSpan(0, _filled), key, RandomNumberGenerator.GetBytes(ObjectFormat.NonceLength));

        // States are written by a thread that has nothing else to do.
        storage.WriteAsync(name.ToString(), content, cancellationToken).GetAwaiter().GetResult();
        _written.Add(name);
        _filled = 0;
    }
}
