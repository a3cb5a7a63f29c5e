using System.Globalization;
using Veche.Log;

namespace Veche.Replica.Forks;

/// <summary>An object in an archive that says which history owns it, which one has asked to, or where a member of the owner runs.</summary>
/// <param name="Writer">A random number of the process that made the claim.</param>
/// <param name="Description">Of that process, for an operator.</param>
/// <param name="Place">Equal only for processes that cannot run at the same time, because they lock one directory.</param>
/// <param name="AnswerMs">As the owner, it answers a claim within this time.</param>
/// <remarks>A CRC-32C of the rest, and then the fields as <see cref="Write"/> has them. Later releases may append fields.</remarks>
internal sealed record ArchiveClaim(ulong Writer, string Description, string Place, long AnswerMs)
{
    /// <summary>What the writer had applied.</summary>
    public History History { get; init; } = new(Lineage.Empty, 0);

    public bool IsGranted { get; init; }

    /// <summary>
    /// The granted claim with the highest rank is the owner's. The epoch rises when another history takes over. A claim that is not granted has the rank of
    /// the one that it would replace.
    /// </summary>
    public (long Epoch, long Index) Rank { get; init; }

    /// <summary>The archive's last object when the first claim of this epoch was granted. It may be of an earlier owner.</summary>
    public string EndAtGrant { get; init; } = string.Empty;

    /// <summary>What a restart, a reboot and a new container keep, and a copy that runs elsewhere does not. Empty in the claims of earlier releases.</summary>
    public string Address { get; init; } = string.Empty;

    /// <summary>This owner, or one before it, took over at another address. It may be a clone, until an operator grants it the archive.</summary>
    public bool IsUnconfirmed { get; init; }

    /// <summary>What the first owner had applied when it found the archive empty; 0 for later owners and earlier releases.</summary>
    public long FirstIndex { get; init; }

    /// <summary>It claims nothing, and only records the address of a member of its epoch's owner.</summary>
    public bool IsMember => History.Index == 0;

    public string Name => string.Create(
        CultureInfo.InvariantCulture, $"{(IsGranted ? "owner" : IsMember ? "member" : "claim")}-{Rank.Epoch:x8}-{Rank.Index:x16}-{Writer:x16}");

    /// <summary>Null when it is damaged.</summary>
    public static ArchiveClaim? TryRead(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        try
        {
            if (reader.ReadUInt32() != Checksum.Crc32C(bytes.AsSpan(sizeof(uint))))
            {
                return null;
            }

            var claim = new ArchiveClaim(reader.ReadUInt64(), reader.ReadString(), reader.ReadString(), reader.ReadInt64())
            {
                History = new History(Lineage.TryRead(reader.ReadBytes(reader.ReadUInt16())) ?? Lineage.Empty, reader.ReadInt64()),
                IsGranted = reader.ReadBoolean(),
                Rank = (reader.ReadInt64(), reader.ReadInt64()),
                EndAtGrant = reader.ReadString(),
            };
            return reader.BaseStream.Position == bytes.Length
                ? claim
                : claim with { Address = reader.ReadString(), IsUnconfirmed = reader.ReadBoolean(), FirstIndex = reader.ReadInt64() };
        }
        catch (Exception exception) when (exception is IOException or FormatException)
        {
            return null;
        }
    }

    public ArchiveClaim Granted(long epoch, string end, bool isUnconfirmed) =>
        this with { IsGranted = true, Rank = (epoch, History.Index), EndAtGrant = end, IsUnconfirmed = isUnconfirmed };

    /// <summary>An earlier release's claim counts by the peer URLs at the end of its description, because an upgrade may bring a new container.</summary>
    public bool IsAt(ArchiveClaim process) =>
        Address.Length > 0 ? Address == process.Address : Description.Split(", ")[^1] == process.Description.Split(", ")[^1];

    public byte[] Write()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        byte[] lineage = History.Lineage.Write();
        writer.Write(0u);
        writer.Write(Writer);
        writer.Write(Description);
        writer.Write(Place);
        writer.Write(AnswerMs);
        writer.Write((ushort)lineage.Length);
        writer.Write(lineage);
        writer.Write(History.Index);
        writer.Write(IsGranted);
        writer.Write(Rank.Epoch);
        writer.Write(Rank.Index);
        writer.Write(EndAtGrant);
        writer.Write(Address);
        writer.Write(IsUnconfirmed);
        writer.Write(FirstIndex);
        bytes.Position = 0;
        writer.Write(Checksum.Crc32C(bytes.ToArray().AsSpan(sizeof(uint))));
        return bytes.ToArray();
    }
}
