using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;

namespace Veche.Fuzz;

/// <summary>The hand-written protobuf readers must give the same message, or the same error, as the generated ones.</summary>
internal sealed class ProtobufTarget : IFuzzTarget
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    public static PutRequest Put => new() { Key = Key, Value = Key, Lease = 7, PrevKv = true };

    public static RangeRequest Range => new() { Key = Key, RangeEnd = ByteString.CopyFromUtf8("z"), Limit = 500, Revision = 1, Serializable = true };

    public static TxnRequest Txn => new()
    {
        Compare = { new Compare { Target = Compare.Types.CompareTarget.Mod, Key = Key, ModRevision = 5 } },
        Success = { new RequestOp { RequestPut = Put } },
        Failure = { new RequestOp { RequestRange = new RangeRequest { Key = Key } } },
    };

    public IEnumerable<byte[]> Seeds() => new IMessage[]
    {
        Put, Range, Txn, new Command { Put = Put }, new Command { Txn = Txn },
        new KeyValue { Key = Key, Value = Key, CreateRevision = 1, ModRevision = 300, Version = 2, Lease = -1 },
    }.Select(static message => message.ToByteArray());

    public void Run(byte[] input)
    {
        AssertAgree(input, static bytes => UsualMessages.ParsePut(bytes, default), PutRequest.Parser);
        AssertAgree(input, UsualMessages.ParseRange, RangeRequest.Parser);
        AssertAgree(input, static bytes => UsualMessages.ParseTxn(bytes), TxnRequest.Parser);
        AssertAgree(input, static message => UsualMessages.ParseCommand(message.ToArray()), Command.Parser);
        AssertAgree(input, UsualMessages.ParseKeyValue, KeyValue.Parser);
    }

    private static void AssertAgree<T>(byte[] input, Func<ReadOnlySpan<byte>, T> byHand, MessageParser<T> generated)
        where T : IMessage<T>
    {
        string ours = Outcome(input, byHand);
        string theirs = Outcome(input, generated.ParseFrom);
        if (ours != theirs)
        {
            throw new InvalidOperationException($"{typeof(T).Name}: by hand {ours}, generated {theirs}");
        }
    }

    private static string Outcome<T>(byte[] input, Func<ReadOnlySpan<byte>, T> parse)
        where T : IMessage<T>
    {
        try
        {
            return Convert.ToHexString(parse(input).ToByteArray());
        }
        catch (InvalidProtocolBufferException exception)
        {
            return exception.Message;
        }
    }
}
