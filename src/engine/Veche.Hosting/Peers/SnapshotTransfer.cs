using System.Buffers.Binary;
using Veche.Hosting.Threads;
using Veche.Log;
using Veche.Raft;

namespace Veche.Hosting.Peers;

/// <summary>
/// A snapshot on a connection of its own. First a header: term (8 bytes; 0 when its receiver has asked for the state, and nobody's term is meant), index (8),
/// term of that index (8), length of the configuration (4), the configuration, and a CRC-32C of all that (4). Then blocks: length (4), CRC-32C (4), bytes. A
/// block of length 0 ends it and carries the number of bytes in all (8) . The receiver answers with one byte once the snapshot is durable.
/// </summary>
internal static class SnapshotTransfer
{
    private const int FixedLength = 28;
    private const int BlockBytes = 256 << 10;
    private const int MaxConfigurationBytes = 64 << 10;
    private const byte Durable = 1;

    /// <summary>How long a sender may say nothing. It reads its state meanwhile, a block at a time.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromMinutes(1);

    /// <summary>How long the receiver may take to make durable what its system still has in memory.</summary>
    private static readonly TimeSpan MaxSyncTime = TimeSpan.FromMinutes(10);

    public static async Task SendAsync(Stream stream, long term, SnapshotPoint point, Action<Stream> writeImage, CancellationToken cancellationToken)
    {
        await stream.WriteAsync(EncodeHeader(term, point), cancellationToken).ConfigureAwait(false);
        await WriteBlocksAsync(stream.Write, writeImage).ConfigureAwait(false);
        await stream.FlushAsync(cancellationToken).ConfigureAwait(false);
        byte[] answer = new byte[1];
        await ReadWithinAsync(MaxSyncTime, stream, answer, cancellationToken).ConfigureAwait(false);
        if (answer[0] != Durable)
        {
            throw new IOException("the receiver could not keep the snapshot");
        }
    }

    /// <summary>What follows the header, on a thread of its own.</summary>
    public static Task WriteBlocksAsync(Action<ReadOnlySpan<byte>> write, Action<Stream> writeImage) => LongWork.RunAsync(() =>
    {
        using var blocks = new BlockSender(write);
        writeImage(blocks);
        blocks.Complete();
    });

    /// <param name="stream">The connection.</param>
    /// <param name="keep">Reads the image to its end, which tells that it is whole, and makes it durable. Runs on a thread of its own.</param>
    /// <param name="cancellationToken">Ends the transfer.</param>
    /// <param name="beforeRead">Is told how many bytes there will be, and throws to end the transfer.</param>
    public static async Task<(long Term, SnapshotPoint Point)> ReceiveAsync(
        Stream stream, Action<SnapshotPoint, Stream> keep, CancellationToken cancellationToken, Action<long>? beforeRead = null)
    {
        (long term, SnapshotPoint point) = await ReadHeaderAsync(stream, cancellationToken).ConfigureAwait(false);
        await LongWork.RunAsync(() =>
        {
            long received = 0;
            using var blocks = new SnapshotBlockReader(BlockBytes, into =>
            {
                beforeRead?.Invoke(received += into.Length);
                ReadWithinAsync(MaxSilence, stream, into, cancellationToken).GetAwaiter().GetResult();
            });
            keep(point, blocks);
        }).ConfigureAwait(false);
        return (term, point);
    }

    public static async Task ConfirmAsync(Stream stream, CancellationToken cancellationToken)
    {
        await stream.WriteAsync(new[] { Durable }, cancellationToken).ConfigureAwait(false);
        await stream.FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Reads exactly so many bytes, or gives up. A process that hangs while its system answers for it would otherwise keep the receiver from taking
    /// anybody else's snapshot, and the sender from compacting its log.
    /// </summary>
    /// <exception cref="IOException">They did not come in time, or the connection ended.</exception>
    internal static async Task ReadWithinAsync(TimeSpan limit, Stream stream, Memory<byte> into, CancellationToken cancellationToken)
    {
        using Deadline timeout = MemberClock.System.Limit(limit, cancellationToken);
        try
        {
            await stream.ReadExactlyAsync(into, timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException exception) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException($"the other member said nothing for {limit.TotalSeconds} s", exception);
        }
    }

    public static byte[] EncodeHeader(long term, SnapshotPoint point)
    {
        ReadOnlySpan<byte> configuration = ConfigurationEntry.Encode(point.Configuration).Span;
        byte[] header = new byte[FixedLength + configuration.Length + 4];
        BinaryPrimitives.WriteInt64LittleEndian(header, term);
        BinaryPrimitives.WriteInt64LittleEndian(header.AsSpan(8), point.Position.Index);
        BinaryPrimitives.WriteInt64LittleEndian(header.AsSpan(16), point.Position.Term);
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(24), configuration.Length);
        configuration.CopyTo(header.AsSpan(FixedLength));
        BinaryPrimitives.WriteUInt32LittleEndian(header.AsSpan(header.Length - 4), Checksum.Crc32C(header.AsSpan(0, header.Length - 4)));
        return header;
    }

    private static async Task<(long Term, SnapshotPoint Point)> ReadHeaderAsync(Stream stream, CancellationToken cancellationToken)
    {
        byte[] fixedPart = new byte[FixedLength];
        await ReadWithinAsync(MaxSilence, stream, fixedPart, cancellationToken).ConfigureAwait(false);
        int length = BinaryPrimitives.ReadInt32LittleEndian(fixedPart.AsSpan(24));
        if (length is < 0 or > MaxConfigurationBytes)
        {
            throw new InvalidDataException($"a snapshot's configuration claims {length} bytes");
        }

        byte[] header = new byte[FixedLength + length + 4];
        fixedPart.CopyTo(header, 0);
        await ReadWithinAsync(MaxSilence, stream, header.AsMemory(FixedLength), cancellationToken).ConfigureAwait(false);
        if (Checksum.Crc32C(header.AsSpan(0, header.Length - 4)) != BinaryPrimitives.ReadUInt32LittleEndian(header.AsSpan(header.Length - 4)))
        {
            throw new InvalidDataException("a snapshot's header was damaged on its way");
        }

        long term = BinaryPrimitives.ReadInt64LittleEndian(header);
        var position = new LogPosition(BinaryPrimitives.ReadInt64LittleEndian(header.AsSpan(8)), BinaryPrimitives.ReadInt64LittleEndian(header.AsSpan(16)));
        bool isOfALeader = term != Veche.Replica.Replica.ReseedTerm;
        if (term < 0 || position.Index < 1 || position.Term < 1 || (isOfALeader && position.Term > term)
            || !ConfigurationEntry.TryDecode(header.AsMemory(FixedLength, length), out Configuration? configuration, out _))
        {
            throw new InvalidDataException("a snapshot's header makes no sense");
        }

        return (term, new SnapshotPoint(position, configuration));
    }

    private sealed class BlockSender(Action<ReadOnlySpan<byte>> write) : BlockStream(BlockBytes)
    {
        /// <summary>Ends the snapshot. Without it the receiver sees that it was cut short.</summary>
        public void Complete()
        {
            EndContent();
            byte[] end = new byte[HeaderLength + 8];
            BinaryPrimitives.WriteInt64LittleEndian(end.AsSpan(HeaderLength), Length);
            write(end);
        }

        protected override void WriteBlock(Span<byte> block)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(block[4..], Checksum.Crc32C(block[HeaderLength..]));
            write(block);
        }
    }
}
