using System.Buffers.Binary;
using Veche.Raft;

namespace Veche.Replica.Peers;

/// <summary>What is known of a member id. On disk and on the wire: id (8 bytes), incarnation (8), standing (1); little-endian.</summary>
/// <param name="Member">The id.</param>
/// <param name="Incarnation">The number of the first log that it was seen with; 0 for none yet.</param>
/// <param name="Standing">Whether it has been a member, and still is.</param>
internal readonly record struct PeerIdentity(MemberId Member, ulong Incarnation, PeerStanding Standing)
{
    public const int Length = 17;

    public static PeerIdentity Read(ReadOnlySpan<byte> source) => new(
        new MemberId(BinaryPrimitives.ReadUInt64LittleEndian(source)), BinaryPrimitives.ReadUInt64LittleEndian(source[8..]), (PeerStanding)source[16]);

    public void Write(Span<byte> destination)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(destination, Member.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[8..], Incarnation);
        destination[16] = (byte)Standing;
    }
}

/// <summary>What the committed configurations have said of an id.</summary>
internal enum PeerStanding : byte
{
    Unknown = 0,
    Member = 1,
    Removed = 2,
}
