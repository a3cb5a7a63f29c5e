using Veche.Log;
using Veche.Raft;

namespace Veche.Replica.Peers;

/// <summary>
/// A checksum of a log's first members; 0 when unknown. Where two differ, their quorums need not intersect, and entries of both logs would pass for equal by
/// index and term. It is stored and sent as the <see cref="PeerIdentity"/> of id 0, which has the standing of a member when the sender's log has entries.
/// </summary>
internal readonly record struct Founders(ulong Value)
{
    public bool AreKnown => Value != 0;

    public static Founders Of(IReadOnlyList<MemberId> members, uint backupTag) => members.Count == 0
        ? default
        : new((1ul << 32) | (Checksum.Crc32C([.. members.Order().SelectMany(static member => BitConverter.GetBytes(member.Value))]) ^ backupTag));

    public static Founders In(IEnumerable<PeerIdentity> records, out bool hasEntries)
    {
        PeerIdentity found = records.FirstOrDefault(static record => record.Member.IsNone);
        hasEntries = found.Standing == PeerStanding.Member;
        return new(found.Incarnation);
    }

    public static IEnumerable<PeerIdentity> Without(IEnumerable<PeerIdentity> records) => records.Where(static record => !record.Member.IsNone);

    public PeerIdentity[] ToRecords(bool hasEntries) => AreKnown ? [new(MemberId.None, Value, hasEntries ? PeerStanding.Member : PeerStanding.Unknown)] : [];
}
