using Veche.Api;
using Veche.Replica;

namespace Veche.Store.Mvcc;

/// <summary>The fields of a stored key-value, read in place. Those of a <see cref="ValueReference"/> have no value.</summary>
internal readonly ref struct KeyValueFields
{
    private const int LengthDelimited = 2;

    /// <exception cref="StateDamagedException">The record is no key-value.</exception>
    public KeyValueFields(ReadOnlySpan<byte> record)
    {
        ReadOnlySpan<byte> rest = ValueReference.Inline(record);
        while (!rest.IsEmpty)
        {
            long tag = TakeNumber(ref rest);
            switch (tag)
            {
                case (KeyValue.KeyFieldNumber << 3) | LengthDelimited:
                    Key = Take(TakeNumber(ref rest), ref rest);
                    break;
                case (KeyValue.ValueFieldNumber << 3) | LengthDelimited:
                    Value = Take(TakeNumber(ref rest), ref rest);
                    break;
                case KeyValue.CreateRevisionFieldNumber << 3:
                    CreateRevision = TakeNumber(ref rest);
                    break;
                case KeyValue.ModRevisionFieldNumber << 3:
                    ModRevision = TakeNumber(ref rest);
                    break;
                case KeyValue.VersionFieldNumber << 3:
                    Version = TakeNumber(ref rest);
                    break;
                case KeyValue.LeaseFieldNumber << 3:
                    Lease = TakeNumber(ref rest);
                    break;
                default:
                    // An imported record may have fields of a later etcd.
                    this = new KeyValueFields(KeyValue.Parser.ParseFrom(ValueReference.Inline(record)));
                    return;
            }
        }
    }

    public KeyValueFields(KeyValue kv)
    {
        Key = kv.Key.Span;
        Value = kv.Value.Span;
        CreateRevision = kv.CreateRevision;
        ModRevision = kv.ModRevision;
        Version = kv.Version;
        Lease = kv.Lease;
    }

    public ReadOnlySpan<byte> Key { get; }

    public ReadOnlySpan<byte> Value { get; }

    public long CreateRevision { get; }

    public long ModRevision { get; }

    public long Version { get; }

    public long Lease { get; }

    public KeyValue WithoutValue() => new()
    {
        Key = Google.Protobuf.ByteString.CopyFrom(Key),
        CreateRevision = CreateRevision,
        ModRevision = ModRevision,
        Version = Version,
        Lease = Lease,
    };

    private static long TakeNumber(scoped ref ReadOnlySpan<byte> rest)
    {
        long number = 0;
        for (int i = 0; i < rest.Length; i++)
        {
            number |= (long)(rest[i] & 0x7f) << (7 * i);
            if (rest[i] < 0x80)
            {
                rest = rest[(i + 1)..];
                return number;
            }
        }

        throw CutShort();
    }

    private static ReadOnlySpan<byte> Take(long length, scoped ref ReadOnlySpan<byte> rest)
    {
        ReadOnlySpan<byte> taken = (ulong)length <= (ulong)rest.Length ? rest[..(int)length] : throw CutShort();
        rest = rest[taken.Length..];
        return taken;
    }

    private static StateDamagedException CutShort() => new("a stored record makes no sense: a key-value is cut short");
}
