using Veche.Raft;
using Veche.Replica.Forks;

namespace Veche.Replica.Autopilot;

/// <summary>What a process tells a peer that asks. Later releases may append fields.</summary>
/// <param name="State">As it is on its disk.</param>
/// <param name="Token">Of its settings. A spare with another one is meant for another cluster.</param>
/// <param name="Address">Where it says that it listens.</param>
/// <param name="Size">The number of voters that its settings ask for.</param>
/// <param name="Status">What it has last decided.</param>
internal sealed record AutopilotReport(AutopilotState State, string Token, string Address, int Size, AutopilotStatus Status)
{
    public bool MayFound { get; init; }

    public bool HasEntries { get; init; }

    public long CommitIndex { get; init; }

    /// <summary>-1 while its state or its log is being repaired.</summary>
    public long AppliedIndex { get; init; }

    /// <summary>The members at <see cref="CommitIndex"/>; empty when it does not know them.</summary>
    public IReadOnlyList<MemberAddress> Members { get; init; } = [];

    /// <summary>Empty from an earlier release.</summary>
    public Lineage Lineage { get; init; } = Lineage.Empty;

    /// <summary>It is a member that knows no leader, so it serves no writes.</summary>
    public bool IsLeaderless { get; init; }

    /// <summary>Processes that fail together are in one zone. Empty when it is not known.</summary>
    public string Zone { get; init; } = string.Empty;

    /// <summary>Its revision, voters and times, for an operator who must choose a history. Empty from an earlier release.</summary>
    public string Summary { get; init; } = string.Empty;

    /// <summary>Null unless it waits for a recovery.</summary>
    public RecoveryReport? Recovery { get; init; }

    /// <summary>Spares that still have an id which its cluster has removed. Peers would refuse them, so they are added only under a new one.</summary>
    public IReadOnlyList<MemberId> RemovedSpares { get; init; } = [];

    public MemberId Id => State.Id;

    /// <exception cref="IOException">The bytes are no report.</exception>
    public static AutopilotReport Read(Stream stream)
    {
        using var reader = new BinaryReader(stream);
        try
        {
            var report = new AutopilotReport(
                AutopilotState.Read(reader),
                reader.ReadString(),
                reader.ReadString(),
                reader.ReadInt32(),
                new AutopilotStatus((AutopilotActivity)reader.ReadByte(), reader.ReadString()))
            {
                MayFound = reader.ReadBoolean(),
                HasEntries = reader.ReadBoolean(),
                CommitIndex = reader.ReadInt64(),
                AppliedIndex = reader.ReadInt64(),
                Members = AutopilotState.ReadMembers(reader),
            };
            return stream.Position == stream.Length ? report : report with
            {
                IsLeaderless = reader.ReadBoolean(),
                Lineage = Lineage.TryRead(reader.ReadBytes(reader.ReadUInt16())) ?? throw new IOException("its lineage cannot be read"),
                Zone = reader.ReadString(),
                Summary = reader.ReadString(),
                Recovery = reader.ReadBoolean() ? RecoveryReport.Read(reader) : null,
                RemovedSpares = stream.Position == stream.Length ? [] : [.. Enumerable.Range(0, reader.ReadByte()).Select(_ => new MemberId(reader.ReadUInt64()))],
            };
        }
        catch (FormatException exception)
        {
            throw new IOException("its answer cannot be read", exception);
        }
    }

    public byte[] Write()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        State.Write(writer);
        writer.Write(Token);
        writer.Write(Address);
        writer.Write(Size);
        writer.Write((byte)Status.Activity);
        writer.Write(Status.Detail);
        writer.Write(MayFound);
        writer.Write(HasEntries);
        writer.Write(CommitIndex);
        writer.Write(AppliedIndex);
        AutopilotState.WriteMembers(writer, Members);
        writer.Write(IsLeaderless);
        byte[] lineage = Lineage.Write();
        writer.Write((ushort)lineage.Length);
        writer.Write(lineage);
        writer.Write(Zone);
        writer.Write(Summary);
        writer.Write(Recovery is not null);
        Recovery?.Write(writer);
        writer.Write((byte)RemovedSpares.Count);
        foreach (MemberId spare in RemovedSpares)
        {
            writer.Write(spare.Value);
        }

        return bytes.ToArray();
    }
}
