using System.Buffers.Binary;
using Veche.Log;
using Veche.Raft;
using Veche.Replica.Recovery;

namespace Veche.Replica.Peers;

/// <summary><see cref="PeerIdentities"/> beside the log: version (1 byte), a <see cref="PeerIdentity"/> for each id, CRC-32C (4).</summary>
internal static class PeerFile
{
    public const string Name = LogFiles.Peers;

    private const string TemporaryName = LogFiles.Peers + ".tmp";
    private const byte Version = 1;

    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public static PeerIdentities Open(IDisk disk, MemberId self, RaftStart start)
    {
        var restored = RestoredFounders.Read(disk);
        var identities = new PeerIdentities(self, disk.Exists(Name) ? Read(disk) : [], restored);
        if (start is { Entries.Count: 0, Base.Position.Index: 0, LostThroughTerm: null })
        {
            identities.Founders = Founders.Of(start.Base.Configuration.AllMembers, restored?.Tag ?? 0);
        }
        else if (restored is not null && !identities.Founders.AreKnown)
        {
            identities.Founders = Founders.Of(restored.Members, restored.Tag);
        }

        return identities;
    }

    /// <exception cref="IOException">They stay unsaved, and the next call tries again.</exception>
    public static void Save(IDisk disk, PeerIdentities identities)
    {
        if (!identities.IsUnsaved)
        {
            return;
        }

        IReadOnlyList<PeerIdentity> records = identities.Tell(hasEntries: false);
        byte[] bytes = new byte[LengthOf(records.Count)];
        bytes[0] = Version;
        foreach ((int index, PeerIdentity identity) in records.Index())
        {
            identity.Write(bytes.AsSpan(1 + (index * PeerIdentity.Length)));
        }

        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(^4..), Checksum.Crc32C(bytes.AsSpan(..^4)));
        using (IDiskFile file = disk.Open(TemporaryName))
        {
            file.Truncate(0);
            file.Write(0, bytes);
            file.Sync();
        }

        disk.Rename(TemporaryName, Name);
        disk.SyncDirectory();
        identities.IsUnsaved = false;
    }

    private static PeerIdentity[] Read(IDisk disk)
    {
        using IDiskFile file = disk.Open(Name);
        byte[] bytes = new byte[Math.Min(file.Length, LengthOf(PeerIdentities.MaxCount))];
        if (file.Read(0, bytes) < LengthOf(0) || bytes.Length % PeerIdentity.Length != LengthOf(0) || bytes[0] != Version
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(^4..)) != Checksum.Crc32C(bytes.AsSpan(..^4)))
        {
            throw new InvalidDataException(
                $"the file '{Name}' in the data directory is damaged, or of a later version. Delete it while the other members run: they tell what it held.");
        }

        return [.. bytes[1..^4].Chunk(PeerIdentity.Length).Select(static record => PeerIdentity.Read(record))];
    }

    private static int LengthOf(int count) => 1 + (count * PeerIdentity.Length) + sizeof(uint);
}
