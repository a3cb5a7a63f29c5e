using System.Buffers.Binary;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Peers;

namespace Veche.Replica.Recovery;

/// <summary>
/// The first members of a cluster that was restored from a backup. Their logs would pass for equal whatever each was restored from, so the backup's tag
/// is a part of the checksum of the founders. A first member that was not restored is not admitted.
/// </summary>
/// <remarks>The file beside the log: the backup's tag (4 bytes), then the ids (8 each). It has its name once the restore is complete.</remarks>
internal sealed class RestoredFounders(uint tag, IReadOnlyList<MemberId> members)
{
    private const string FileName = LogFiles.Restored;
    private const string IncompleteName = LogFiles.Restoring;

    public uint Tag => tag;

    public IReadOnlyList<MemberId> Members => members;

    public static bool IsIncomplete(IDisk disk) => disk.Exists(IncompleteName);

    /// <summary>Null when the member was not restored.</summary>
    public static RestoredFounders? Read(IDisk disk)
    {
        if (!disk.Exists(FileName))
        {
            return null;
        }

        using IDiskFile file = disk.Open(FileName);
        byte[] bytes = new byte[file.Length];
        return file.Read(0, bytes) % sizeof(ulong) == sizeof(uint)
            ? new RestoredFounders(
                BinaryPrimitives.ReadUInt32LittleEndian(bytes),
                [.. bytes[sizeof(uint)..].Chunk(sizeof(ulong)).Select(static id => new MemberId(BinaryPrimitives.ReadUInt64LittleEndian(id)))])
            : throw new InvalidDataException($"the file '{FileName}' in the data directory is damaged. Delete it, if all members have been running.");
    }

    public static void Complete(IDisk disk)
    {
        disk.Rename(IncompleteName, FileName);
        disk.SyncDirectory();
    }

    public ulong IncarnationWith(uint random) => LogIncarnation.Restored(tag, random).Value;

    public bool Admits(MemberId member, ulong incarnation) => new LogIncarnation(incarnation).IsRestored || !members.Contains(member);

    /// <summary>Marks the directory as incomplete, and removes what an earlier restore has left there.</summary>
    public void Begin(IDisk disk)
    {
        byte[] bytes = new byte[sizeof(uint) + (members.Count * sizeof(ulong))];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, tag);
        foreach ((int index, MemberId member) in members.Index())
        {
            BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(sizeof(uint) + (index * sizeof(ulong))), member.Value);
        }

        using (IDiskFile file = disk.Open(IncompleteName))
        {
            file.Truncate(0);
            file.Write(0, bytes);
            file.Sync();
        }

        disk.SyncDirectory();
        foreach (string name in disk.List().Where(IsOfAMember))
        {
            disk.Delete(name);
        }
    }

    /// <summary>True for the files that hold a member's log, state and identity. The application may keep others beside them.</summary>
    public static bool IsOfAMember(string name) =>
        name is LogFiles.Incarnation or HardStateCopy.FileName || SnapshotFormat.TryParse(name, out _) || Segment.TryParse(name, out _);
}
