using System.Security.Cryptography;
using Google.Protobuf;
using Veche.Api;
using Veche.Hosting.Threads;
using Veche.Store.Backups;

namespace Veche.Server.Snapshots;

/// <summary>A backup as etcd streams it: pieces, each with what is still to come, and the SHA-256 of all of them at the end.</summary>
internal static class SnapshotStream
{
    /// <summary>With its frames, a piece stays below 64 KiB: the most that Linux sends as one packet.</summary>
    private const int PieceBytes = 63 << 10;

    /// <summary>Sends all of it, no faster than the client takes it. A piece is valid until its task ends.</summary>
    public static Task SendAsync(StoreBackup backup, Func<SnapshotResponse, Task> send, CancellationToken cancellationToken) => LongWork.RunAsync(() =>
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var pieces = new Pieces(backup.SizeBytes, (piece, left) =>
        {
            cancellationToken.ThrowIfCancellationRequested();
            hash.AppendData(piece.Span);
            send(new SnapshotResponse { RemainingBytes = (ulong)left, Blob = UnsafeByteOperations.UnsafeWrap(piece) }).GetAwaiter().GetResult();
        });
        backup.WriteTo(pieces);
        send(new SnapshotResponse { Blob = ByteString.CopyFrom(hash.GetHashAndReset()) }).GetAwaiter().GetResult();
    });

    /// <summary>Cuts a file of a known length into pieces, and passes each on with the number of bytes that follow it.</summary>
    private sealed class Pieces(long length, Action<ReadOnlyMemory<byte>, long> send) : Stream
    {
        private readonly byte[] _piece = new byte[PieceBytes];
        private long _left = length;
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
            ArgumentOutOfRangeException.ThrowIfGreaterThan(buffer.Length, _left - _filled);
            while (!buffer.IsEmpty)
            {
                int bytes = Math.Min(buffer.Length, _piece.Length - _filled);
                buffer[..bytes].CopyTo(_piece.AsSpan(_filled));
                buffer = buffer[bytes..];
                _filled += bytes;
                if (_filled == Math.Min(_left, PieceBytes))
                {
                    send(_piece.AsMemory(0, _filled), _left -= _filled);
                    _filled = 0;
                }
            }
        }

        public override void Flush()
        {
            // The last piece is sent with its last byte.
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
