using Google.Protobuf;
using Google.Protobuf.Collections;
using Veche.Api.Commands;

namespace Veche.Api;

/// <summary>
/// Parses the messages that every member reads for every write. The usual forms are read here: compiled ahead of time, the generated parsers spend most of their
/// time on calls through interfaces. They get every other form, so results and exceptions are always theirs.
/// </summary>
internal static class UsualMessages
{
    /// <summary>A shorter value is copied: that costs no more than finding it in the message.</summary>
    internal const int MinBorrowedBytes = 512;

    /// <summary>Large values of the result are slices of <paramref name="owner"/>, if the message is in it.</summary>
    public static PutRequest ParsePut(ReadOnlySpan<byte> message, ReadOnlyMemory<byte> owner) =>
        Put(message, ByteString.Empty, owner) ?? PutRequest.Parser.ParseFrom(message);

    public static RangeRequest ParseRange(ReadOnlySpan<byte> message) => Range(message, ByteString.Empty) ?? RangeRequest.Parser.ParseFrom(message);

    /// <inheritdoc cref="ParsePut"/>
    public static TxnRequest ParseTxn(ReadOnlySpan<byte> message, ReadOnlyMemory<byte> owner = default) => Txn(message, owner) ?? TxnRequest.Parser.ParseFrom(message);

    /// <summary>Large values of the result are slices of the message, which must not change while they are used.</summary>
    public static Command ParseCommand(ReadOnlyMemory<byte> message)
    {
        var fields = new FieldReader(message.Span);
        if (fields.TryBytes(Command.PutFieldNumber, out ReadOnlySpan<byte> body))
        {
            if (fields.IsAtEnd && Put(body, ByteString.Empty, message) is { } put)
            {
                return new Command { Put = put };
            }
        }
        else if (fields.TryBytes(Command.TxnFieldNumber, out body) && fields.IsAtEnd && Txn(body, message) is { } txn)
        {
            return new Command { Txn = txn };
        }

        return Command.Parser.ParseFrom(message.Span);
    }

    public static KeyValue ParseKeyValue(ReadOnlySpan<byte> message) => ParseKeyValue(message, owner: default);

    /// <summary>The same for a message in memory that never changes. A large value is not copied.</summary>
    public static KeyValue ParseKeyValue(ReadOnlySpan<byte> message, ReadOnlyMemory<byte> owner)
    {
        var fields = new FieldReader(message);
        var keyValue = new KeyValue
        {
            Key = ByteString.CopyFrom(fields.Bytes(KeyValue.KeyFieldNumber)),
            CreateRevision = fields.Number(KeyValue.CreateRevisionFieldNumber),
            ModRevision = fields.Number(KeyValue.ModRevisionFieldNumber),
            Version = fields.Number(KeyValue.VersionFieldNumber),
            Value = Value(fields.Bytes(KeyValue.ValueFieldNumber), owner),
            Lease = fields.Number(KeyValue.LeaseFieldNumber),
        };
        return fields.IsAtEnd ? keyValue : KeyValue.Parser.ParseFrom(message);
    }

    /// <summary>A transaction mostly names one key three times; one copy is enough.</summary>
    private static ByteString Key(ReadOnlySpan<byte> key, ByteString known) => key.SequenceEqual(known.Span) ? known : ByteString.CopyFrom(key);

    /// <param name="value">Its bytes.</param>
    /// <param name="owner">The memory that they stand in, when it may be borrowed; else empty.</param>
    private static ByteString Value(ReadOnlySpan<byte> value, ReadOnlyMemory<byte> owner) =>
        value.Length >= MinBorrowedBytes && owner.Span.Overlaps(value, out int offset)
            ? UnsafeByteOperations.UnsafeWrap(owner.Slice(offset, value.Length))
            : ByteString.CopyFrom(value);

    private static PutRequest? Put(ReadOnlySpan<byte> message, ByteString knownKey, ReadOnlyMemory<byte> owner)
    {
        var fields = new FieldReader(message);
        var put = new PutRequest
        {
            Key = Key(fields.Bytes(PutRequest.KeyFieldNumber), knownKey),
            Value = Value(fields.Bytes(PutRequest.ValueFieldNumber), owner),
            Lease = fields.Number(PutRequest.LeaseFieldNumber),
            PrevKv = fields.Number(PutRequest.PrevKvFieldNumber) != 0,
        };
        return fields.IsAtEnd ? put : null;
    }

    private static RangeRequest? Range(ReadOnlySpan<byte> message, ByteString knownKey)
    {
        var fields = new FieldReader(message);
        ReadOnlySpan<byte> key = fields.Bytes(RangeRequest.KeyFieldNumber);
        bool isSerializable = fields.Number(RangeRequest.SerializableFieldNumber) != 0;
        return fields.IsAtEnd ? new RangeRequest { Key = Key(key, knownKey), Serializable = isSerializable } : null;
    }

    private static TxnRequest? Txn(ReadOnlySpan<byte> message, ReadOnlyMemory<byte> owner)
    {
        var fields = new FieldReader(message);
        var txn = new TxnRequest();
        ByteString key = ByteString.Empty;
        while (fields.TryBytes(TxnRequest.CompareFieldNumber, out ReadOnlySpan<byte> body))
        {
            if (ModRevisionCompare(body) is not { } compare)
            {
                return null;
            }

            key = compare.Key;
            txn.Compare.Add(compare);
        }

        return TryOperations(ref fields, TxnRequest.SuccessFieldNumber, key, owner, txn.Success)
            && TryOperations(ref fields, TxnRequest.FailureFieldNumber, key, owner, txn.Failure)
            && fields.IsAtEnd
            ? txn
            : null;
    }

    private static Compare? ModRevisionCompare(ReadOnlySpan<byte> message)
    {
        var fields = new FieldReader(message);
        var result = (Compare.Types.CompareResult)fields.Number(Compare.ResultFieldNumber);
        long target = fields.Number(Compare.TargetFieldNumber);
        ReadOnlySpan<byte> key = fields.Bytes(Compare.KeyFieldNumber);
        return target == (long)Compare.Types.CompareTarget.Mod && fields.TryNumber(Compare.ModRevisionFieldNumber, out long revision) && fields.IsAtEnd
            ? new Compare { Result = result, Target = Compare.Types.CompareTarget.Mod, Key = ByteString.CopyFrom(key), ModRevision = revision }
            : null;
    }

    private static bool TryOperations(ref FieldReader fields, int field, ByteString knownKey, ReadOnlyMemory<byte> owner, RepeatedField<RequestOp> into)
    {
        while (fields.TryBytes(field, out ReadOnlySpan<byte> body))
        {
            if (Operation(body, knownKey, owner) is not { } operation)
            {
                return false;
            }

            into.Add(operation);
        }

        return true;
    }

    private static RequestOp? Operation(ReadOnlySpan<byte> message, ByteString knownKey, ReadOnlyMemory<byte> owner)
    {
        var fields = new FieldReader(message);
        if (fields.TryBytes(RequestOp.RequestPutFieldNumber, out ReadOnlySpan<byte> body))
        {
            return fields.IsAtEnd && Put(body, knownKey, owner) is { } put ? new RequestOp { RequestPut = put } : null;
        }

        return fields.TryBytes(RequestOp.RequestRangeFieldNumber, out body) && fields.IsAtEnd && Range(body, knownKey) is { } range
            ? new RequestOp { RequestRange = range }
            : null;
    }
}
