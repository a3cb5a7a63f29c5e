using System.Buffers;
using System.Runtime.InteropServices;
using CsCheck;
using Veche.Raft;
using Veche.Replica.Wire;

namespace Veche.Replica.Tests;

public sealed class PeerCodecTests
{
    private static readonly MemberId From = new(7);
    private static readonly MemberId To = new(9);

    public static IEnumerable<ITheoryDataRow> Messages => new TheoryData<Message>((Message[])[
        new AppendRequest(From, To, 3, new LogPosition(5, 2), 7, 4)
        {
            Entries = [new Entry(6, 3, EntryKind.NoOp, default), new Entry(7, 3, EntryKind.Command, "data"u8.ToArray())]
        },
        new AppendRequest(From, To, 3, new LogPosition(5, 2), 6, 4)
        {
            Entries = [new Entry(6, 3, EntryKind.NoOp, default)],
            Reports = AppendReports.Received | AppendReports.Applied
        },
        new AppendRequest(From, To, 3, new LogPosition(5, 2), 6, 4) { Entries = [new Entry(6, 3, EntryKind.Command, default)], ForWitness = true },
        new AppendAccepted(From, To, 3, 9),
        new AppendReceived(From, To, 3, 9),
        new AppendRejected(From, To, 3, 9, new LogPosition(4, 1)),
        new Heartbeat(From, To, 3, 5, 6),
        new Heartbeat(From, To, 3, 5, 6) { Copied = 4 },
        new DurableNotice(From, To, 3, 7),
        new HeartbeatReply(From, To, 3, 6),
        new HeartbeatReply(From, To, 3, 6) { IsIll = true },
        new VoteRequest(From, To, 3, new LogPosition(4, 1), PreVote: true, LeaderTransfer: false),
        new VoteReply(From, To, 3, Granted: false, PreVote: true),
        new TimeoutNow(From, To, 3),
        new ReadIndexRequest(From, To, 3, 11),
        new ReadIndexRequest(From, To, 3, 11, AllowLease: true),
        new ReadIndexReply(From, To, 3, 11, 12, Refused: true)]);

    /// <summary>Arrays from 85,000 bytes on are freed only by a full garbage collection.</summary>
    [Theory]
    [InlineData(100)]
    [InlineData(2000)]
    [InlineData(16 << 10)]
    public void Entries_of_a_large_message_outlive_it_in_small_arrays(int entryBytes)
    {
        Entry[] sent = [.. Enumerable.Range(1, (1 << 20) / entryBytes)
            .Select(index => new Entry(index, 1, EntryKind.Command, Enumerable.Repeat((byte)index, entryBytes + (index % 100)).ToArray()))];
        byte[] message = Encode(PeerMessage.Of(new AppendRequest(From, To, 1, LogPosition.Zero, sent.Length, 0) { Entries = sent }));
        IReadOnlyList<Entry> received = ((AppendRequest)PeerCodec.Decode(From, To, message).Body).Entries;
        Array.Clear(message);
        Assert.Equal(sent, received, static (one, other) => one.Data.Span.SequenceEqual(other.Data.Span));
        Assert.All(received, static entry => Assert.True(MemoryMarshal.TryGetArray(entry.Data, out ArraySegment<byte> data) && data.Array!.Length < 85_000));
    }

    [Theory]
    [MemberData(nameof(Messages))]
    internal void Messages_survive_the_wire(Message message)
    {
        var decoded = (Message)PeerCodec.Decode(From, To, Encode(PeerMessage.Of(message))).Body;
        if (message is AppendRequest append)
        {
            var back = (AppendRequest)decoded;
            Assert.Equal(
                (append.From, append.To, append.Term, append.Previous, append.LastIndex, append.Commit, append.Reports, append.ForWitness),
                (back.From, back.To, back.Term, back.Previous, back.LastIndex, back.Commit, back.Reports, back.ForWitness));
            Assert.Equal(
                append.Entries.Select(static entry => (entry.Position, entry.Kind, Convert.ToHexString(entry.Data.Span))),
                back.Entries.Select(static entry => (entry.Position, entry.Kind, Convert.ToHexString(entry.Data.Span))));
        }
        else
        {
            Assert.Equal(message, decoded);
        }
    }

    [Fact]
    public void Commands_survive_the_wire()
    {
        var forwarded = new ForwardedCommands(5, 9, [new byte[] { 1, 2 }, ReadOnlyMemory<byte>.Empty]);
        var back = (ForwardedCommands)PeerCodec.Decode(From, To, Encode(PeerMessage.Of(From, To, forwarded))).Body;
        Assert.Equal((5L, 2, 2), (back.Number, back.Commands.Count, back.Commands[0].Length));
        var refused = (RefusedCommands)PeerCodec.Decode(From, To, Encode(PeerMessage.Of(From, To, new RefusedCommands(2, [3, 4], TooBusy: true)))).Body;
        Assert.Equal(2, refused.Number);
        Assert.Equal([3L, 4L], refused.Sequences);
        Assert.True(refused.TooBusy);
    }

    [Fact]
    public void Rules_survive_the_wire_and_commands_without_them_are_written_as_before()
    {
        AckRule?[] rules =
        [
            null,
            AckRule.Leader(AckStage.Received),
            AckRule.Majority(AckStage.Received),
            AckRule.All(AckStage.Applied),
            AckRule.Members(3, AckStage.Durable),
            AckRule.OfGroups(2, [[From], [To, new MemberId(5)]], AckStage.Durable),
        ];
        var forwarded = new ForwardedCommands(5, 9, [.. rules.Select(static _ => (ReadOnlyMemory<byte>)new byte[] { 1 })]) { Rules = rules };
        var back = (ForwardedCommands)PeerCodec.Decode(From, To, Encode(PeerMessage.Of(From, To, forwarded))).Body;
        Assert.Equal(rules, back.Rules);

        // Kind 11, which members know that have never heard of rules.
        byte[] plain = Encode(PeerMessage.Of(From, To, forwarded with { Rules = null }));
        Assert.Equal(11, plain[0]);
        Assert.Null(((ForwardedCommands)PeerCodec.Decode(From, To, plain).Body).Rules);
        Assert.Equal(1, Encode(PeerMessage.Of(new AppendRequest(From, To, 3, new LogPosition(5, 2), 5, 4)))[0]);
    }

    [Fact]
    public void Acknowledgements_survive_the_wire()
    {
        var acknowledged = (AcknowledgedCommands)PeerCodec.Decode(
            From, To, Encode(PeerMessage.Of(From, To, new AcknowledgedCommands(4, [(7, 12), (8, 13)])))).Body;
        Assert.Equal(4, acknowledged.Term);
        Assert.Equal([(7L, 12L), (8L, 13L)], acknowledged.Commands);
        Assert.Equal(new AppliedThrough(4, 11), PeerCodec.Decode(From, To, Encode(PeerMessage.Of(From, To, new AppliedThrough(4, 11)))).Body);
    }

    [Fact]
    [Trait("Category", "Property")]
    public void Garbage_is_refused_and_nothing_else_is_thrown()
    {
        Gen.Byte.Array[0, 80].ForAll(static bytes =>
        {
            try
            {
                PeerMessage message = PeerCodec.Decode(From, To, bytes);
                Assert.Equal(bytes, Encode(message));
            }
            catch (InvalidDataException)
            {
                // As it should be.
            }
        }, iterations: 20_000);
    }

    private static byte[] Encode(PeerMessage message)
    {
        var buffer = new ArrayBufferWriter<byte>();
        PeerCodec.Encode(message, buffer);
        return buffer.WrittenSpan.ToArray();
    }
}
