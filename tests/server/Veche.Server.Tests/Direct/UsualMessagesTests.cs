using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;

namespace Veche.Server.Tests.Direct;

/// <summary>The parsers that are written by hand, held against the generated ones: with whole messages, and with bytes changed, cut off and repeated.</summary>
public sealed class UsualMessagesTests
{
    private readonly Random _random = new(1);

    [Fact]
    public void Puts_are_read_as_protobuf_reads_them() => Check(Put, static bytes => UsualMessages.ParsePut(bytes, default), PutRequest.Parser);

    [Fact]
    public void Ranges_are_read_as_protobuf_reads_them() => Check(Range, UsualMessages.ParseRange, RangeRequest.Parser);

    [Fact]
    public void Transactions_are_read_as_protobuf_reads_them() => Check(Txn, static bytes => UsualMessages.ParseTxn(bytes), TxnRequest.Parser);

    [Fact]
    public void Commands_are_read_as_protobuf_reads_them() => Check(
        () => OneIn(2) ? new Command { Put = Put(), SessionId = OneIn(5) ? 1 : 0 } : new Command { Txn = Txn(), Caller = OneIn(5) ? new Caller() : null },
        static message => UsualMessages.ParseCommand(message.ToArray()),
        Command.Parser);

    [Fact]
    public void Key_values_are_read_as_protobuf_reads_them() => Check(
        () => new KeyValue { Key = Text(), Value = Text(), CreateRevision = Number(), ModRevision = Number(), Version = Number(), Lease = Number() },
        UsualMessages.ParseKeyValue,
        KeyValue.Parser);

    [Fact]
    public void An_update_as_Kubernetes_sends_it_has_one_copy_of_its_key()
    {
        TxnRequest read = UsualMessages.ParseTxn(new TxnRequest
        {
            Compare = { new Compare { Target = Compare.Types.CompareTarget.Mod, Key = B("pod"), ModRevision = 0 } },
            Success = { new RequestOp { RequestPut = new PutRequest { Key = B("pod"), Value = B("new") } } },
            Failure = { new RequestOp { RequestRange = new RangeRequest { Key = B("pod") } } },
        }.ToByteArray());
        Assert.Same(read.Compare[0].Key, read.Success[0].RequestPut.Key);
        Assert.Same(read.Compare[0].Key, read.Failure[0].RequestRange.Key);
    }

    private static string Outcome<T>(Func<ReadOnlySpan<byte>, T> parse, byte[] bytes)
        where T : IMessage<T>
    {
        try
        {
            return Convert.ToHexString(parse(bytes).ToByteArray());
        }
        catch (InvalidProtocolBufferException exception)
        {
            return exception.Message;
        }
    }

    private void Check<T>(Func<T> make, Func<ReadOnlySpan<byte>, T> parse, MessageParser<T> generated)
        where T : IMessage<T>
    {
        for (int i = 0; i < 10_000; i++)
        {
            byte[] whole = make().ToByteArray();
            int place = _random.Next(whole.Length);
            byte[] bytes = _random.Next(5) switch
            {
                0 => whole[..place],
                1 => [.. whole, .. make().ToByteArray()],
                2 or 3 when whole.Length > 0 => [.. whole[..place], (byte)(whole[place] ^ (1 << _random.Next(8))), .. whole[(place + 1)..]],
                _ => whole,
            };
            Assert.True(Outcome<T>(generated.ParseFrom, bytes) == Outcome(parse, bytes), Convert.ToHexString(bytes));
        }
    }

    private bool OneIn(int times) => _random.Next(times) == 0;

    private long Number() => OneIn(3) ? 0 : _random.NextInt64(long.MinValue, long.MaxValue) >> _random.Next(64);

    private ByteString Text() => B(new string(OneIn(2) ? 'a' : 'b', OneIn(20) ? 200 : _random.Next(3)));

    private PutRequest Put() => new() { Key = Text(), Value = Text(), Lease = Number(), PrevKv = OneIn(2), IgnoreLease = OneIn(9), IgnoreValue = OneIn(9) };

    private RangeRequest Range() => new() { Key = Text(), Serializable = OneIn(2), KeysOnly = OneIn(9), RangeEnd = OneIn(9) ? Text() : ByteString.Empty };

    private TxnRequest Txn() => new() { Compare = { Some(Comparison) }, Success = { Some(Operation) }, Failure = { Some(Operation) } };

    private IEnumerable<T> Some<T>(Func<T> make) => Enumerable.Range(0, _random.Next(3)).Select(_ => make());

    private Compare Comparison() => OneIn(9)
        ? new Compare { Key = Text(), Version = Number(), Result = (Compare.Types.CompareResult)_random.Next(4) }
        : new Compare { Key = Text(), ModRevision = Number(), Target = Compare.Types.CompareTarget.Mod, RangeEnd = OneIn(9) ? Text() : ByteString.Empty };

    private RequestOp Operation() => OneIn(12) ? new() { RequestTxn = Txn() } : OneIn(2) ? new() { RequestPut = Put() } : new() { RequestRange = Range() };
}
