using System.Buffers.Binary;
using System.Security.Cryptography;
using Veche.Hosting.Peers;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Integrity;
using Veche.Replica.Recovery;
using Veche.Replica.Start;

namespace Veche.Hosting;

/// <summary>Restores what <see cref="ReplicaHost.ExportAsync"/> wrote.</summary>
/// <remarks>
/// The format: <c>vechebak</c>, the version (4 bytes), the cluster's id (8), then a snapshot in checksummed blocks, as members send it. Version 2 has the
/// types of the active code before the snapshot, after their length (4).
/// </remarks>
public static class ReplicaBackup
{
    private const string Damaged = "The backup is damaged or incomplete. Restore another copy.";
    private const int HeadLength = 20;
    private const int Version = 1;
    private const int VersionWithTypes = 2;

    private static ReadOnlySpan<byte> Magic => "vechebak"u8;

    /// <summary>
    /// Makes the data directory of one of the first members of a new cluster. Call it for each of them with the same backup, before they start. They refuse a
    /// first member that was restored from another backup, or not at all. After a failure the member does not start until a restore has succeeded.
    /// </summary>
    /// <param name="options">The options that the member will start with: a new cluster id, and a directory without a log.</param>
    /// <param name="backup">Read to the end of the backup, and left open.</param>
    /// <param name="cancellationToken">Cancels the restore.</param>
    /// <returns>The index of the last entry in the backup.</returns>
    /// <exception cref="InvalidOperationException">The options or the directory do not allow it. Nothing has changed.</exception>
    /// <exception cref="InvalidDataException">The stream is not a backup, or is damaged or incomplete.</exception>
    /// <exception cref="IOException">The directory is in use, or cannot be written.</exception>
    public static async Task<long> RestoreAsync(ReplicaHostOptions options, Stream backup, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(backup);
        (ulong source, Dictionary<string, string> types) = await ReadHeadAsync(backup, cancellationToken).ConfigureAwait(false);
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

        void SaveIncarnation(ulong value)
        {
            using var record = new AppliedRecord(disk, value);
            record.WriteTypes(types);
            Incarnation.Create(disk, value);
        }

        uint random = BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(sizeof(uint)));
        return await ReadSnapshotAsync(backup, (point, image) => restore.Run(point.Position, image, random, SaveIncarnation), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Reads a backup to its end, and checks all of its checksums. Returns the index of its last entry.</summary>
    /// <exception cref="InvalidDataException">The stream is not a backup, or is damaged or incomplete.</exception>
    public static Task<long> VerifyAsync(Stream backup, CancellationToken cancellationToken = default) =>
        ReadAsync(backup, static image => image.CopyTo(Stream.Null), cancellationToken);

    /// <summary>Passes the state machine's image on, and returns the index of its last entry.</summary>
    internal static async Task<long> ReadAsync(Stream backup, Action<Stream> read, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(backup);
        await ReadHeadAsync(backup, cancellationToken).ConfigureAwait(false);
        return await ReadSnapshotAsync(backup, (_, image) => read(image), cancellationToken).ConfigureAwait(false);
    }

    internal static bool IsAt(string path)
    {
        using var file = new BinaryReader(File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return Magic.SequenceEqual(file.ReadBytes(Magic.Length));
    }

    internal static async Task WriteAsync(
        Stream destination, ulong clusterId, CapturedState state, Dictionary<string, string> types, CancellationToken cancellationToken)
    {
        byte[] table = types.Count == 0 ? [] : WithLength(AppliedRecord.Encode(types));
        byte[] head = [.. Magic, .. new byte[HeadLength - Magic.Length], .. table, .. SnapshotTransfer.EncodeHeader(Veche.Replica.Replica.ReseedTerm, state.Point)];
        BinaryPrimitives.WriteInt32LittleEndian(head.AsSpan(8), types.Count == 0 ? Version : VersionWithTypes);
        BinaryPrimitives.WriteUInt64LittleEndian(head.AsSpan(12), clusterId);
        await destination.WriteAsync(head, cancellationToken).ConfigureAwait(false);

        // The body of an HTTP response refuses synchronous writes.
        await SnapshotTransfer.WriteBlocksAsync(
            block => destination.WriteAsync(block.ToArray(), cancellationToken).AsTask().GetAwaiter().GetResult(), state.Image.WriteTo).ConfigureAwait(false);
        await destination.FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    private static async Task<long> ReadSnapshotAsync(Stream backup, Action<SnapshotPoint, Stream> read, CancellationToken cancellationToken)
    {
        try
        {
            (_, SnapshotPoint point) = await SnapshotTransfer.ReceiveAsync(backup, read, cancellationToken).ConfigureAwait(false);
            return point.Position.Index;
        }
        catch (Exception exception) when (exception is InvalidDataException or EndOfStreamException)
        {
            throw new InvalidDataException(Damaged, exception);
        }
    }

    private static byte[] WithLength(byte[] table)
    {
        byte[] bytes = [.. new byte[sizeof(int)], .. table];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, table.Length);
        return bytes;
    }

    private static async Task<(ulong ClusterId, Dictionary<string, string> Types)> ReadHeadAsync(Stream backup, CancellationToken cancellationToken)
    {
        async Task<byte[]> ReadAsync(int length, string refusal)
        {
            byte[] bytes = new byte[length];
            int read = await backup.ReadAtLeastAsync(bytes, length, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false);
            return read == length ? bytes : throw new InvalidDataException(refusal);
        }

        const string NoBackup = "This is not a backup that ExportAsync wrote.";
        byte[] head = await ReadAsync(HeadLength, NoBackup).ConfigureAwait(false);
        if (!head.AsSpan().StartsWith(Magic))
        {
            throw new InvalidDataException(NoBackup);
        }

        ulong clusterId = BinaryPrimitives.ReadUInt64LittleEndian(head.AsSpan(12));
        switch (BinaryPrimitives.ReadInt32LittleEndian(head.AsSpan(8)))
        {
            case Version:
                return (clusterId, []);
            case VersionWithTypes:
                int length = BinaryPrimitives.ReadInt32LittleEndian(await ReadAsync(sizeof(int), Damaged).ConfigureAwait(false));
                byte[] table = await ReadAsync(Math.Clamp(length, 0, AppliedRecord.MaxTableBytes), Damaged).ConfigureAwait(false);
                return AppliedRecord.Decode(table) is { Count: > 0 } types ? (clusterId, types) : throw new InvalidDataException(Damaged);
            default:
                throw new InvalidDataException("The backup is of a later version of Veche.");
        }
    }
}
