using Veche.Raft;

namespace Veche.Replica.Autopilot;

/// <summary>A member and where it listens, as host and port.</summary>
internal readonly record struct MemberAddress(MemberId Id, string Address);

/// <summary>An id only ever moves forward through these. The numbers are stored.</summary>
internal enum AutopilotPhase : byte
{
    /// <summary>It belongs to no cluster.</summary>
    Spare = 0,

    /// <summary>It will found one particular cluster or none, and waits until the other founders say the same.</summary>
    Promised = 1,

    Member = 2,

    /// <summary>Its data is to be put aside. The process then is a spare with a new id.</summary>
    Removed = 3,
}

/// <summary>What a process keeps on its disk for autopilot. It is durable before any peer is told of it.</summary>
/// <param name="Id">Drawn at random, and the member's id once it is one.</param>
internal sealed record AutopilotState(MemberId Id)
{
    private const byte Version = 1;

    public AutopilotPhase Phase { get; init; }

    public ulong ClusterId { get; init; }

    /// <summary>The founders at first; later the last committed members that it was one of.</summary>
    public IReadOnlyList<MemberAddress> Members { get; init; } = [];

    public bool Joins { get; init; }

    /// <summary>A committed index at which it was a member; null when it knows of none.</summary>
    public long? MemberAt { get; init; }

    /// <summary>It has seen a log with entries, so it takes no part in founding a cluster, also under a later id.</summary>
    public bool KnowsCluster { get; init; }

    /// <summary>How often an operator has paused or resumed. Members take over the highest count that they see.</summary>
    public long Switches { get; init; }

    public bool IsPaused => Switches % 2 == 1;

    /// <summary>The spare that follows this id.</summary>
    public AutopilotState Renewed(MemberId id) => new(id) { KnowsCluster = KnowsCluster };

    public bool IsMemberOf(ulong cluster) => Phase == AutopilotPhase.Member && ClusterId == cluster;

    /// <exception cref="IOException">The bytes are no such state.</exception>
    public static AutopilotState Read(BinaryReader reader) => reader.ReadByte() != Version
        ? throw new IOException("it is of a later version")
        : new AutopilotState(new MemberId(reader.ReadUInt64()))
        {
            Phase = (AutopilotPhase)reader.ReadByte(),
            ClusterId = reader.ReadUInt64(),
            Members = ReadMembers(reader),
            Joins = reader.ReadBoolean(),
            MemberAt = reader.ReadInt64() is >= 0 and long index ? index : null,
            KnowsCluster = reader.ReadBoolean(),
            Switches = reader.ReadInt64(),
        };

    public void Write(BinaryWriter writer)
    {
        writer.Write(Version);
        writer.Write(Id.Value);
        writer.Write((byte)Phase);
        writer.Write(ClusterId);
        WriteMembers(writer, Members);
        writer.Write(Joins);
        writer.Write(MemberAt ?? -1);
        writer.Write(KnowsCluster);
        writer.Write(Switches);
    }

    public static MemberAddress[] ReadMembers(BinaryReader reader) => reader.ReadUInt16() is var count && count <= Configuration.MaxMembers
        ? [.. Enumerable.Range(0, count).Select(_ => new MemberAddress(new MemberId(reader.ReadUInt64()), reader.ReadString()))]
        : throw new IOException($"it lists {count} members");

    public static void WriteMembers(BinaryWriter writer, IReadOnlyList<MemberAddress> members)
    {
        writer.Write((ushort)members.Count);
        foreach ((MemberId id, string address) in members)
        {
            writer.Write(id.Value);
            writer.Write(address);
        }
    }
}
