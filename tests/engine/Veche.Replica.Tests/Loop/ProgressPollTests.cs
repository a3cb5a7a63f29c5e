using System.Buffers;
using Veche.Raft;
using Veche.Replica.Wire;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Loop;

/// <summary>A follower's command with a rule is committed at index 1, and its leader is replaced before it has acknowledged that.</summary>
public sealed class ProgressPollTests
{
    [Theory]
    [InlineData(AckStage.Durable, 2, 1, 0, true)]
    [InlineData(AckStage.Durable, 2, 0, 0, false)]
    [InlineData(AckStage.Applied, 2, 1, 1, true)]
    [InlineData(AckStage.Applied, 2, 1, 0, false)]
    [InlineData(AckStage.Applied, 3, 1, 1, false)]
    public void The_origin_checks_the_rule_by_the_replies_of_its_term(AckStage stage, long term, long durable, long applied, bool isReached)
    {
        ScriptedReplica member = Waiting(Command(1, AckRule.All(stage)));
        Assert.Equal(2, RequestsAt(member, 25));
        Assert.Empty(Reply(member, Second, new ProgressReply(2, 1, 1)));
        Assert.Equal(isReached ? [new AcknowledgedSubmission(1, At(1))] : [], Reply(member, Third, new ProgressReply(term, durable, applied)));
        Assert.Equal(isReached ? 0 : 2, RequestsAt(member, 50));
    }

    [Fact]
    public void The_poll_ends_at_the_deadline()
    {
        ScriptedReplica member = Waiting(Command(1, AckRule.All(AckStage.Durable)) with { DeadlineNs = 40 * Ms });
        Assert.Equal(25 * Ms, member.Hear().DeadlineNs);
        Assert.Equal(2, RequestsAt(member, 25));
        Assert.Equal(0, RequestsAt(member, 50));
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(0, 2)]
    public void Only_an_acknowledgement_of_the_last_attempt_ends_the_poll(long term, int requests)
    {
        ScriptedReplica member = Waiting(Command(1, AckRule.All(AckStage.Durable)));
        member.Receive(PeerMessage.Of(Second, Self, new AcknowledgedCommands(term, [(1, 1)])));
        Assert.Equal(requests, RequestsAt(member, 25));
    }

    [Fact]
    public void A_reply_counts_only_entries_that_are_both_committed_and_synced()
    {
        ScriptedReplica member = Following(Defaults);
        long DurableIndex() => Assert.Single(Sent<ProgressReply>(member.Receive(OverWire(PeerMessage.Of(Third, Self, new ProgressRequest()))))).DurableIndex;
        member.Append(through: 3, commit: 2);
        Assert.Equal(0, DurableIndex());
        member.Persist();
        Assert.Equal(2, DurableIndex());
    }

    private static ScriptedReplica Waiting(Submission command)
    {
        ScriptedReplica member = Following(Defaults);
        member.Submit(command);
        member.Receive(new AppendRequest(Second, Self, 1, At(0), 1, 1) { Entries = [new Entry(1, 1, EntryKind.Command, command.Data)] });
        member.Persist();
        member.Applied(1);
        member.HearNextTerm();
        return member;
    }

    private static int RequestsAt(ScriptedReplica member, long ms) => Sent<ProgressRequest>(member.TickAt(ms * Ms)).Count;

    private static List<AcknowledgedSubmission> Reply(ScriptedReplica member, MemberId from, ProgressReply reply) =>
        member.Receive(OverWire(PeerMessage.Of(from, Self, reply))).Acknowledged;

    private static PeerMessage OverWire(PeerMessage message)
    {
        var bytes = new ArrayBufferWriter<byte>();
        PeerCodec.Encode(message, bytes);
        return PeerCodec.Decode(message.From, message.To, bytes.WrittenSpan);
    }
}
