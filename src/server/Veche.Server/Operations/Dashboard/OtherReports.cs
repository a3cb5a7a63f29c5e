using System.Buffers.Binary;
using Google.Protobuf;
using Veche.Api.Members;
using Veche.Hosting;
using Veche.Raft;

namespace Veche.Server.Dashboard;

/// <summary>Members tell each other how they are, so that one of them can show all.</summary>
internal sealed class OtherReports(MemberContext member, MemberSamples samples)
{
    /// <summary>
    /// First byte of a call between members that asks for a <see cref="MemberReport"/>. Behind it: since when, in milliseconds, and a byte of 0.
    /// </summary>
    /// <remarks>A member of an earlier version takes what it does not know for a question after a lease if it is 9 bytes long, and refuses all else.</remarks>
    public const byte CallKind = 91;

    private const int QuestionBytes = 10;

    /// <summary>For a member that is there and says nothing: whoever looks should see the others.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>What another member is asked.</summary>
    public static byte[] Question(long sinceMs)
    {
        byte[] question = new byte[QuestionBytes];
        question[0] = CallKind;
        BinaryPrimitives.WriteInt64LittleEndian(question.AsSpan(1), sinceMs);
        return question;
    }

    /// <summary>What this member says to another.</summary>
    public ReadOnlyMemory<byte> Answer(ReadOnlySpan<byte> question) =>
        question.Length < QuestionBytes ? throw new RefusedException(RefusalReason.Unreachable, "a call that makes no sense")
        : member.IsServing ? samples.Report(BinaryPrimitives.ReadInt64LittleEndian(question[1..])).ToByteArray()
        : throw new RefusedException(RefusalReason.Unreachable, "this member is about to start");

    /// <summary>Asks a member, be it this one. A member that says nothing is told of with the reason.</summary>
    public async Task<MemberReport> AskAsync(MemberId id, long sinceMs, CancellationToken cancellationToken)
    {
        if (id == member.Identity.Self)
        {
            return samples.Report(sinceMs);
        }

        using Deadline limit = member.Clock.Limit(Patience, cancellationToken);
        try
        {
            ReadOnlyMemory<byte> answer = await member.Host.CallAsync(id, Question(sinceMs), limit.Token).ConfigureAwait(false);
            return MemberReport.Parser.ParseFrom(answer.Span);
        }
        catch (RefusedException) when (member.Host.IsConnected(id))
        {
            return new MemberReport { Id = id.Value, Silence = "no measurements: it is starting" };
        }
        catch (Exception exception) when (exception is RefusedException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return new MemberReport { Id = id.Value, Silence = "does not answer", IsUnreachable = true };
        }
    }
}
