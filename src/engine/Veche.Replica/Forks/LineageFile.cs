using System.Buffers.Binary;
using Veche.Log;

namespace Veche.Replica.Forks;

/// <summary>
/// A log's <see cref="Lineage"/>, beside it. It is saved before the first entry of a term, and in place, which a full disk allows. A file that is missing or
/// torn only means that less can be proved until the next append from a leader.
/// </summary>
/// <remarks>Little-endian: the lineage's length (4 bytes), its CRC-32C (4), the lineage; then all that once more, which earlier releases
/// neither write nor read. What follows is left over.</remarks>
internal static class LineageFile
{
    public const string Name = LogFiles.Lineage;

    private const int HeadLength = 8;

    public static Lineage Read(IDisk disk)
    {
        if (!disk.Exists(Name))
        {
            return Lineage.Empty;
        }

        using IDiskFile file = disk.Open(Name);
        byte[] buffer = new byte[Math.Min(file.Length, 2 * (HeadLength + Lineage.MaxLength))];
        ReadOnlySpan<byte> bytes = buffer.AsSpan(0, file.Read(0, buffer));
        if (ReadCopy(bytes) is { } first)
        {
            return first;
        }

        // The first copy's length may be what is damaged.
        for (int length = Lineage.TermLength; HeadLength + length < bytes.Length; length += Lineage.TermLength)
        {
            if (ReadCopy(bytes[(HeadLength + length)..]) is { } second && second.Write().Length == length)
            {
                return second;
            }
        }

        return Lineage.Empty;
    }

    /// <exception cref="IOException">The disk does not take it.</exception>
    public static void Write(IDisk disk, Lineage lineage)
    {
        byte[] bytes = [.. new byte[HeadLength], .. lineage.Write()];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, bytes.Length - HeadLength);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(4), Checksum.Crc32C(bytes.AsSpan(HeadLength)));
        bool isNew = !disk.Exists(Name);
        using IDiskFile file = disk.Open(Name);
        file.Write(0, [.. bytes, .. bytes]);
        file.Sync();
        if (isNew)
        {
            disk.SyncDirectory();
        }
    }

    private static Lineage? ReadCopy(ReadOnlySpan<byte> bytes)
    {
        if (!BinaryPrimitives.TryReadUInt32LittleEndian(bytes, out uint length) || length > bytes.Length - HeadLength)
        {
            return null;
        }

        ReadOnlySpan<byte> content = bytes.Slice(HeadLength, (int)length);
        return BinaryPrimitives.ReadUInt32LittleEndian(bytes[4..]) == Checksum.Crc32C(content) ? Lineage.TryRead(content) : null;
    }
}
