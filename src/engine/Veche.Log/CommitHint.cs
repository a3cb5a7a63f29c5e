using System.Buffers.Binary;
using Veche.Raft;

namespace Veche.Log;

/// <summary>
/// A recent committed position, in a file beside the log. After a crash the state is back at its last flush or snapshot, and Raft applies nothing before it
/// hears from a leader. Without this hint a member that lacks a majority would show and back up that old state.
/// The file is never synced: one that is stale, torn or missing only means that less is applied.
/// Layout, little-endian: the log's incarnation (8), index (8), term (8), CRC-32C of those (4).
/// </summary>
internal static class CommitHint
{
    private const string FileName = LogFiles.CommitHint;
    private const int ContentLength = 24;
    private const int Length = ContentLength + sizeof(uint);

    /// <summary>Notes a position that is committed, and durable in the log of this incarnation.</summary>
    /// <exception cref="IOException">The disk does not take it.</exception>
    public static void Write(IDisk disk, ulong incarnation, LogPosition committed)
    {
        Span<byte> bytes = stackalloc byte[Length];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, incarnation);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[8..], committed.Index);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[16..], committed.Term);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[ContentLength..], Checksum.Crc32C(bytes[..ContentLength]));
        using IDiskFile file = disk.Open(FileName);
        file.Write(0, bytes);
    }

    /// <summary>An index of this log that is known to be committed; 0 for none. A log that has the position has the same entries before it (Raft §5.3).</summary>
    public static long Read(IDisk disk, ulong incarnation, WriteAheadLog log) =>
        Read(disk) is { } hint && hint.Incarnation == incarnation && log.PositionAt(hint.Committed.Index) == hint.Committed ? hint.Committed.Index : 0;

    /// <summary>Null for a file that is missing or torn.</summary>
    public static (ulong Incarnation, LogPosition Committed)? Read(IDisk disk)
    {
        if (!disk.Exists(FileName))
        {
            return null;
        }

        Span<byte> bytes = stackalloc byte[Length];
        using IDiskFile file = disk.Open(FileName);
        if (file.Read(0, bytes) != Length
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes[ContentLength..]) != Checksum.Crc32C(bytes[..ContentLength]))
        {
            return null;
        }

        var committed = new LogPosition(BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]), BinaryPrimitives.ReadInt64LittleEndian(bytes[16..]));
        return (BinaryPrimitives.ReadUInt64LittleEndian(bytes), committed);
    }
}
