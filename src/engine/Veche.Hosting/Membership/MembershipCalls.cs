using System.Text;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>How one step towards a <see cref="MembershipGoal"/> ended.</summary>
internal enum StepStatus : byte
{
    Done = 1,

    /// <summary>The goal is invalid or unsafe. This step changed nothing.</summary>
    Refused = 2,

    /// <summary>The configuration has changed, or the new member is catching up.</summary>
    Progress = 3,

    /// <summary>This step changed nothing, but a later one may succeed.</summary>
    Blocked = 4,

    /// <summary>This step may have changed the configuration.</summary>
    Unknown = 5,

    /// <summary>What answers at the address cannot be added. This step changed nothing. An earlier version takes it for <see cref="Blocked"/>.</summary>
    WrongMember = 6,
}

internal sealed record StepResult(StepStatus Status, string Detail = "");

/// <summary>What a member tells another about itself.</summary>
/// <param name="CommitIndex">Its commit index.</param>
/// <param name="AppliedIndex">Its applied index.</param>
/// <param name="ExcludesCaller">Its configuration is committed, and the caller was removed from it.</param>
internal sealed record MembershipView(long CommitIndex, long AppliedIndex, bool ExcludesCaller)
{
    /// <summary>For a caller that is excluded: see <see cref="Peers.PeerRefusal"/>. Empty from an earlier release.</summary>
    public ReadOnlyMemory<byte> History { get; init; }
}

/// <summary>
/// The calls between members about membership. They travel as ordinary calls, which every version carries, and begin with a magic number that sets them apart
/// from the application's.
/// </summary>
internal static class MembershipCalls
{
    public static byte[] ViewRequest => [.. Magic];

    private static ReadOnlySpan<byte> Magic => "\0veche.membership.1\0"u8;

    public static byte[] StepRequest(MembershipGoal goal, bool mayHaveBegun) => Write(writer =>
    {
        writer.Write(Magic);
        writer.Write(goal.Add.Value);
        writer.Write(goal.Address);
        writer.Write(goal.Remove.Value);
        writer.Write(mayHaveBegun);
    });

    /// <summary>Null for a <see cref="ViewRequest"/>.</summary>
    public static (MembershipGoal Goal, bool MayHaveBegun)? ReadStepRequest(ReadOnlyMemory<byte> request) => request.Length == Magic.Length
        ? null
        : Read(request[Magic.Length..], static reader =>
            (new MembershipGoal(new MemberId(reader.ReadUInt64()), reader.ReadString(), new MemberId(reader.ReadUInt64())), reader.ReadBoolean()));

    public static byte[] Write(StepResult result) => Write(writer =>
    {
        writer.Write(Magic);
        writer.Write((byte)result.Status);
        writer.Write(result.Detail);
    });

    public static StepResult ReadStepResult(ReadOnlyMemory<byte> answer) =>
        Read(BodyOf(answer), static reader => new StepResult((StepStatus)reader.ReadByte(), reader.ReadString()));

    public static byte[] Write(MembershipView view) => Write(writer =>
    {
        writer.Write(Magic);
        writer.Write(view.CommitIndex);
        writer.Write(view.AppliedIndex);
        writer.Write(view.ExcludesCaller);
        writer.Write(view.History.Span);
    });

    public static MembershipView ReadView(ReadOnlyMemory<byte> answer) => Read(BodyOf(answer), reader =>
        new MembershipView(reader.ReadInt64(), reader.ReadInt64(), reader.ReadBoolean()) { History = reader.ReadBytes(answer.Length) });

    /// <summary>At an older version the application's own handler answers, with anything; it may also echo the request.</summary>
    private static ReadOnlyMemory<byte> BodyOf(ReadOnlyMemory<byte> answer) => answer.Span.StartsWith(Magic) && answer.Length > Magic.Length
        ? answer[Magic.Length..]
        : throw new RefusedException(RefusalReason.Unreachable, "the other member runs a version without membership calls");

    private static byte[] Write(Action<BinaryWriter> write)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Encoding.UTF8);
        write(writer);
        return bytes.ToArray();
    }

    private static T Read<T>(ReadOnlyMemory<byte> bytes, Func<BinaryReader, T> read)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes.ToArray()), Encoding.UTF8);
        return read(reader);
    }
}
