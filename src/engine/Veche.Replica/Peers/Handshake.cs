using System.Buffers.Binary;
using Veche.Raft;

namespace Veche.Replica.Peers;

/// <summary>What a connection between members is for.</summary>
internal enum ConnectionPurpose : byte
{
    Messages = 1,
    Snapshot = 2,

    /// <summary>Asked by somebody who does not know the cluster yet: who are its members?</summary>
    Membership = 3,

    /// <summary>A snapshot without data, for a witness.</summary>
    WitnessSnapshot = 4,

    /// <summary>Asked by a member that starts: is there a connection from one with its id already? See <c>PresenceQuery</c>.</summary>
    Presence = 5,

    /// <summary>A snapshot as its sender stores it (<see cref="Images.INativeImage"/>).</summary>
    NativeSnapshot = 6,

    /// <summary>Asked by a leader before it adds a member: see <see cref="Veche.Replica.Newcomer"/>. An earlier release answers Malformed.</summary>
    Newcomer = 7,

    /// <summary>Asked of a seed: see <see cref="Veche.Replica.Autopilot.AutopilotReport"/>. An earlier release answers WrongCluster.</summary>
    Autopilot = 8,
}

/// <summary>The first thing said on a connection: who wants what from whom, in which cluster and which version of the format.</summary>
internal readonly record struct Handshake(ushort Version, ConnectionPurpose Purpose, ulong ClusterId, MemberId From, MemberId To, ulong Incarnation)
{
    public const int Length = 8 + 2 + 1 + 8 + 8 + 8 + 8;

    /// <summary>Version of everything that follows the handshake.</summary>
    public const ushort CurrentVersion = 2;

    public bool IsForSnapshot => Purpose is ConnectionPurpose.Snapshot or ConnectionPurpose.WitnessSnapshot or ConnectionPurpose.NativeSnapshot;

    /// <summary>A question that brings no votes or entries, so the caller need not be a member.</summary>
    public bool IsProbe => Purpose is ConnectionPurpose.Presence or ConnectionPurpose.Newcomer;

    private static ReadOnlySpan<byte> Magic => "vechepr\n"u8;

    public void Write(Span<byte> destination)
    {
        Magic.CopyTo(destination);
        BinaryPrimitives.WriteUInt16LittleEndian(destination[8..], Version);
        destination[10] = (byte)Purpose;
        BinaryPrimitives.WriteUInt64LittleEndian(destination[11..], ClusterId);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[19..], From.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[27..], To.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[35..], Incarnation);
    }

    public static bool TryRead(ReadOnlySpan<byte> source, out Handshake handshake)
    {
        handshake = default;
        if (source.Length < Length || !source[..8].SequenceEqual(Magic))
        {
            return false;
        }

        handshake = new Handshake(
            BinaryPrimitives.ReadUInt16LittleEndian(source[8..]),
            (ConnectionPurpose)source[10],
            BinaryPrimitives.ReadUInt64LittleEndian(source[11..]),
            new MemberId(BinaryPrimitives.ReadUInt64LittleEndian(source[19..])),
            new MemberId(BinaryPrimitives.ReadUInt64LittleEndian(source[27..])),
            BinaryPrimitives.ReadUInt64LittleEndian(source[35..]));
        return true;
    }

    /// <summary>A refusal in words.</summary>
    public static string Explain(HandshakeStatus status) => status == HandshakeStatus.WrongCluster
        ? "it belongs to another cluster; to join a running cluster, a member must be added there first, and then started to join it"
        : status.ToString();

    /// <summary>What this side answers to it.</summary>
    public HandshakeStatus Judge(ulong clusterId, MemberId self, Func<MemberId, ulong, HandshakeStatus> admit) =>
        Version != CurrentVersion ? HandshakeStatus.UnknownVersion
        : Purpose is ConnectionPurpose.Membership or ConnectionPurpose.Autopilot ? HandshakeStatus.Welcome
        : ClusterId != clusterId ? HandshakeStatus.WrongCluster
        : To != self ? HandshakeStatus.WrongMember
        : !(IsForSnapshot || IsProbe || Purpose == ConnectionPurpose.Messages)
            || From.IsNone
            || From == self
            ? HandshakeStatus.Malformed
        : IsProbe ? HandshakeStatus.Welcome
        : admit(From, Incarnation);
}
