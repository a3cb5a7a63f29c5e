using System.Buffers.Binary;
using Veche.Log;

namespace Veche.Replica.Forks;

/// <summary>
/// A log's <see cref="Lineage"/>, beside it. It is saved before the first entry of a term, and in place, which a full disk allows. A file that is missing or
/// torn only means that less can be proved until the next append from a leader.
/// </summary>
/// <remarks>Little-endian: the lineage's length (4 bytes), its CRC-32C (4), the lineage. What follows it is left over.</remarks>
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
        byte[] bytes = new byte[Math.Clamp(file.Length, HeadLength, HeadLength + Lineage.MaxLength)];
        int read = file.Read(0, bytes);
        uint length = BinaryPrimitives.ReadUInt32LittleEndian(bytes);
        if (length > read - HeadLength)
        {
            return Lineage.Empty;
        }

        ReadOnlySpan<byte> content = bytes.AsSpan(HeadLength, (int)length);
        bool isIntact = BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(4)) == Checksum.Crc32C(content);
        return isIntact && Lineage.TryRead(content) is { } lineage ? lineage : Lineage.Empty;
    }

    /// <exception cref="IOException">The disk does not take it.</exception>
    public static void Write(IDisk disk, Lineage lineage)
    {
        byte[] bytes = [.. new byte[HeadLength], .. lineage.Write()];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, bytes.Length - HeadLength);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(4), Checksum.Crc32C(bytes.AsSpan(HeadLength)));
        bool isNew = !disk.Exists(Name);
        using IDiskFile file = disk.Open(Name);
        file.Write(0, bytes);
        file.Sync();
        if (isNew)
        {
            disk.SyncDirectory();
        }
    }
}
