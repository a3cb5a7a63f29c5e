using System.Buffers;
using System.Globalization;
using Veche.Raft;
using Veche.Replica.Wire;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Wire;

/// <summary>The bytes of each message, which other releases read. A field is a byte, or has 4 bytes after an i and 8 after an l.</summary>
public sealed class WireFormatTests
{
    private const string Ruled = "23 l5 l3 i1 i1 9";

    private static readonly AppendRequest Question = new(Self, Second, 3, new LogPosition(5, 2), 5, 4);
    private static readonly ForwardedCommands Forward = new(5, 3, [new byte[] { 9 }]);

    private static readonly Dictionary<string, PeerMessage> Messages = new()
    {
        ["1 l3 l5 l2 l4 i1 l6 l3 2 i1 9"] = PeerMessage.Of(Question with { Entries = [new Entry(6, 3, EntryKind.Configuration, new byte[] { 9 })] }),
        ["2 l3 l5"] = PeerMessage.Of(new AppendAccepted(Self, Second, 3, 5)),
        ["3 l3 l5 l4 l1"] = PeerMessage.Of(new AppendRejected(Self, Second, 3, 5, At(4))),
        ["4 l3 l5 l0"] = PeerMessage.Of(new Heartbeat(Self, Second, 3, 5, 0)),
        ["5 l3 l5"] = PeerMessage.Of(new HeartbeatReply(Self, Second, 3, 5)),
        ["6 l3 l4 l1 0 1"] = PeerMessage.Of(new VoteRequest(Self, Second, 3, At(4), PreVote: false, LeaderTransfer: true)),
        ["7 l3 1 0"] = PeerMessage.Of(new VoteReply(Self, Second, 3, Granted: true, PreVote: false)),
        ["8 l3"] = PeerMessage.Of(new TimeoutNow(Self, Second, 3)),
        ["9 l3 l5"] = PeerMessage.Of(new ReadIndexRequest(Self, Second, 3, 5)),
        ["10 l3 l5 l6 0"] = PeerMessage.Of(new ReadIndexReply(Self, Second, 3, 5, 6, Refused: false)),
        ["11 l5 l3 i1 i1 9"] = PeerMessage.Of(Self, Second, Forward),
        ["12 l5 0 i2 l7 l8"] = PeerMessage.Of(Self, Second, new RefusedCommands(5, [7, 8], TooBusy: false)),
        ["20 l3 2 l5 l2 l4 i0"] = PeerMessage.Of(Question with { Reports = AppendReports.Applied }),
        ["21 l3 l5"] = PeerMessage.Of(new AppendReceived(Self, Second, 3, 5)),
        ["22 l3 l5"] = PeerMessage.Of(Self, Second, new AppliedThrough(3, 5)),
        [Ruled + " 1 2 4 i1 i2 i0 i1 l3"] = PeerMessage.Of(Self, Second, Forward with { Rules = [AckRule.OfGroups(1, [[], [Third]], AckStage.Applied)] }),
        ["24 l3 i1 l7 l8"] = PeerMessage.Of(Self, Second, new AcknowledgedCommands(3, [(7, 8)])),
        ["40 l3 l5"] = PeerMessage.Of(new ReadIndexRequest(Self, Second, 3, 5, AllowLease: true)),
        ["50 l3 l5 l2 l4 i0"] = PeerMessage.Of(Question with { ForWitness = true, Reports = AppendReports.Applied }),
        ["55 l5"] = PeerMessage.Of(Self, Second, new StateWanted(5)),
        ["60 l3 l5"] = PeerMessage.Of(new DurableNotice(Self, Second, 3, 5)),
    };

    public static TheoryData<string> Encodings => new(Messages.Keys);

    [Theory]
    [MemberData(nameof(Encodings))]
    public void A_message_has_exactly_these_bytes(string fields)
    {
        byte[] bytes = Bytes(fields);
        PeerMessage decoded = PeerCodec.Decode(Self, Second, bytes);
        Assert.Equal(bytes, Encode(Messages[fields]));
        Assert.Equal(bytes, Encode(decoded));
        Assert.Equal((Self, Second), (decoded.From, decoded.To));
        AssertRefused([.. bytes, 0]);
        Assert.All(Enumerable.Range(0, bytes.Length), length => AssertRefused(bytes[..length]));
    }

    [Theory]
    [InlineData("", "an empty message")]
    [InlineData("13 l3", "unknown kind 13")]
    [InlineData("8 l-1", "from 0 up")]
    [InlineData("7 l3 2 0", "a flag is 2")]
    [InlineData("4 l3 l5 l6 l0", "would not have been written")]
    [InlineData("5 l3 l5 0", "would not have been written")]
    [InlineData("20 l3 0 l5 l2 l4 i0", "unknown reports 0")]
    [InlineData("20 l3 5 l5 l2 l4 i0", "unknown reports 5")]
    [InlineData("1 l3 l5 l2 l4 i1 l6 l3 3 i0", "an entry of unknown kind 3")]
    [InlineData("12 l5 0 i-1", "cannot fit")]
    [InlineData("12 l5 0 i2147483647", "cannot fit")]
    [InlineData(Ruled + " 1 3 0 i0 i0", "unknown stage 3")]
    [InlineData(Ruled + " 1 0 5 i0 i0", "a rule of unknown kind 5")]
    [InlineData(Ruled + " 1 0 0 i1 i0", "does not ask for")]
    [InlineData(Ruled + " 1 0 0 i0 i1 i0", "does not ask for")]
    [InlineData(Ruled + " 1 0 3 i0 i0", "cannot hold")]
    public void A_value_that_no_member_writes_is_refused_with_the_reason(string fields, string reason) =>
        Assert.Contains(reason, AssertRefused(Bytes(fields)).Message, StringComparison.Ordinal);

    private static InvalidDataException AssertRefused(byte[] bytes) => Assert.Throws<InvalidDataException>(() => PeerCodec.Decode(Self, Second, bytes));

    private static byte[] Bytes(string fields) => [.. fields.Split(' ', StringSplitOptions.RemoveEmptyEntries).SelectMany(static field =>
        BitConverter.GetBytes(long.Parse(field.TrimStart('i', 'l'), CultureInfo.InvariantCulture)).Take(field[0] switch { 'l' => 8, 'i' => 4, _ => 1 }))];

    private static byte[] Encode(PeerMessage message)
    {
        var buffer = new ArrayBufferWriter<byte>();
        PeerCodec.Encode(message, buffer);
        return buffer.WrittenSpan.ToArray();
    }
}
