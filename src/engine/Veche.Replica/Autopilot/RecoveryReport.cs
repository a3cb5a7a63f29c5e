using Veche.Raft;

namespace Veche.Replica.Autopilot;

/// <summary>What a process holds while it waits for a recovery.</summary>
/// <param name="Generation">Of its data.</param>
/// <param name="HasData">It has a member's files.</param>
/// <param name="Last">The end of its log; null when that cannot be read.</param>
/// <param name="IsRecovering">An operator is recovering the cluster at this process.</param>
internal sealed record RecoveryReport(int Generation, bool HasData, LogPosition? Last, bool IsRecovering = false)
{
    public static RecoveryReport Read(BinaryReader reader) => new(
        reader.ReadInt32(), reader.ReadBoolean(), reader.ReadBoolean() ? new LogPosition(reader.ReadInt64(), reader.ReadInt64()) : null, reader.ReadBoolean());

    public void Write(BinaryWriter writer)
    {
        writer.Write(Generation);
        writer.Write(HasData);
        writer.Write(Last is not null);
        if (Last is { } last)
        {
            writer.Write(last.Index);
            writer.Write(last.Term);
        }

        writer.Write(IsRecovering);
    }
}
