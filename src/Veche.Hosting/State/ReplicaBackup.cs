using System.Buffers.Binary;
using System.Security.Cryptography;
using Veche.Hosting.Peers;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Recovery;

namespace Veche.Hosting;

/// <summary>Restores what <see cref="ReplicaHost.ExportAsync"/> wrote.</summary>
/// <remarks>The format: <c>vechebak</c>, the version (4 bytes), the cluster's id (8), then a snapshot in checksummed blocks, as members send it.</remarks>
public static class ReplicaBackup
{
    private const int HeadLength = 20;
    private const int Version = 1;

    private static ReadOnlySpan<byte> Magic => "vechebak"u8;

    /// <summary>
    /// Makes the data directory of one of the first members of a new cluster. Call it for each of them with the same backup, before they start. They refuse a
    /// first member that was restored from another backup, or not at all. After a failure the member does not start until a restore has succeeded.
    /// </summary>
    /// <param name="options">As the member will start: with a new cluster id, and a directory without a log.</param>
    /// <param name="backup">Read to the end of the backup, and left open.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The index of the last entry in the backup.</returns>
    /// <exception cref="InvalidOperationException">The options or the directory do not allow it. Nothing has changed.</exception>
    /// <exception cref="InvalidDataException">It is no backup, or is damaged or incomplete.</exception>
    /// <exception cref="IOException">The directory is in use, or cannot be written.</exception>
    public static async Task<long> RestoreAsync(ReplicaHostOptions options, Stream backup, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(backup);
        ulong source = await ReadHeadAsync(backup, cancellationToken).ConfigureAwait(false);
        using var disk = new RealDisk(options.DataDirectory ?? throw new InvalidOperationException("A restore needs a DataDirectory."));
        var restore = new BackupRestore(disk, OpenedStorage.LogOptionsOf(options), source);
        if (restore.Check() is { } refusal)
        {
            throw new InvalidOperationException(refusal switch
            {
                RestoreRefusal.NotFirstMembers => "A backup is restored at the first members, without Join and without witnesses.",
                RestoreRefusal.SameClusterId =>
                    $"The backup is of cluster {source}. Give the restored cluster another ClusterId, so that a member of the old one cannot disturb it.",
                _ => $"{options.DataDirectory} holds a member already. Restore into an empty directory.",
            });
        }

        uint random = BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(sizeof(uint)));
        try
        {
            (_, SnapshotPoint restored) = await SnapshotTransfer.ReceiveAsync(
                backup, (point, image) => restore.Run(point.Position, image, random, value => Incarnation.Create(disk, value)), cancellationToken)
                .ConfigureAwait(false);
            return restored.Position.Index;
        }
        catch (Exception exception) when (exception is InvalidDataException or EndOfStreamException)
        {
            throw new InvalidDataException("The backup is damaged or incomplete. Restore another copy.", exception);
        }
    }

    internal static async Task WriteAsync(Stream destination, ulong clusterId, CapturedState state, CancellationToken cancellationToken)
    {
        byte[] head = [.. Magic, .. new byte[HeadLength - Magic.Length], .. SnapshotTransfer.EncodeHeader(Veche.Replica.Replica.ReseedTerm, state.Point)];
        BinaryPrimitives.WriteInt32LittleEndian(head.AsSpan(8), Version);
        BinaryPrimitives.WriteUInt64LittleEndian(head.AsSpan(12), clusterId);
        await destination.WriteAsync(head, cancellationToken).ConfigureAwait(false);

        // The body of an HTTP response refuses synchronous writes.
        await SnapshotTransfer.WriteBlocksAsync(
            block => destination.WriteAsync(block.ToArray(), cancellationToken).AsTask().GetAwaiter().GetResult(), state.Image.WriteTo).ConfigureAwait(false);
        await destination.FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    private static async Task<ulong> ReadHeadAsync(Stream backup, CancellationToken cancellationToken)
    {
        byte[] head = new byte[HeadLength];
        int read = await backup.ReadAtLeastAsync(head, HeadLength, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false);
        return read < HeadLength || !head.AsSpan().StartsWith(Magic) ? throw new InvalidDataException("This is not a backup that ExportAsync wrote.")
            : BinaryPrimitives.ReadInt32LittleEndian(head.AsSpan(8)) != Version ? throw new InvalidDataException("The backup is of a later version of Veche.")
            : BinaryPrimitives.ReadUInt64LittleEndian(head.AsSpan(12));
    }
}
