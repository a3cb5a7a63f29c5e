using System.Globalization;
using System.Text;
using Google.Protobuf;
using Veche.Api;

namespace Veche.Server.Locks;

/// <summary>The keys of a lock or an election, named as etcd's clients name them, and the requests that read and change them.</summary>
internal static class QueueKeys
{
    public static ByteString PrefixOf(ByteString name) => ByteString.CopyFrom([.. name.Span, (byte)'/']);

    /// <summary>The end of the range of all keys with the prefix.</summary>
    public static ByteString EndOf(ByteString name) => ByteString.CopyFrom([.. name.Span, '/' + 1]);

    public static ByteString KeyOf(ByteString name, long lease) =>
        ByteString.CopyFrom([.. PrefixOf(name).Span, .. Encoding.ASCII.GetBytes(lease.ToString("x", CultureInfo.InvariantCulture))]);

    public static Compare CreatedAt(ByteString key, long revision) =>
        new() { Key = key, Target = Compare.Types.CompareTarget.Create, Result = Compare.Types.CompareResult.Equal, CreateRevision = revision };

    /// <summary>Reads the oldest key.</summary>
    public static RangeRequest First(ByteString name) => new()
    {
        Key = PrefixOf(name),
        RangeEnd = EndOf(name),
        SortTarget = RangeRequest.Types.SortTarget.Create,
        SortOrder = RangeRequest.Types.SortOrder.Ascend,
        Limit = 1,
    };

    /// <summary>Reads the key right ahead of a place, at a revision, or now.</summary>
    public static RangeRequest Ahead(Place place, long revision = 0) => new(First(place.Name))
    {
        MaxCreateRevision = place.CreateRevision - 1,
        SortOrder = RangeRequest.Types.SortOrder.Descend,
        Revision = revision,
    };

    /// <summary>A transaction that succeeds when no key is older than the given one, and otherwise runs the operations.</summary>
    public static RequestOp UnlessFirst(ByteString name, KeyValue own, params RequestOp[] operations)
    {
        var isFirst = new Compare
        {
            Key = PrefixOf(name),
            RangeEnd = EndOf(name),
            Target = Compare.Types.CompareTarget.Create,
            Result = Compare.Types.CompareResult.Greater,
            CreateRevision = own.CreateRevision - 1,
        };
        return new RequestOp { RequestTxn = new TxnRequest { Compare = { isFirst }, Failure = { operations } } };
    }

    public static RequestOp Put(Place place, ByteString? value) =>
        new() { RequestPut = new PutRequest { Key = place.Key, Value = value ?? ByteString.Empty, Lease = place.Lease } };

    /// <summary>Changes only the mod revision of a key.</summary>
    public static RequestOp Touch(ByteString key) => new() { RequestPut = new PutRequest { Key = key, IgnoreValue = true, IgnoreLease = true } };

    public static RequestOp Delete(ByteString key) => new() { RequestDeleteRange = new DeleteRangeRequest { Key = key } };

    /// <summary>Runs the operations if the key has this mod revision, which is 0 for a missing key. Otherwise it reads the key.</summary>
    public static TxnRequest IfUnchanged(ByteString key, long modRevision, params RequestOp[] operations) => new()
    {
        Compare =
        {
            new Compare { Key = key, Target = Compare.Types.CompareTarget.Mod, Result = Compare.Types.CompareResult.Equal, ModRevision = modRevision },
        },
        Success = { operations },
        Failure = { new RequestOp { RequestRange = new RangeRequest { Key = key, KeysOnly = true } } },
    };

    /// <summary>The key that <see cref="IfUnchanged"/> has read; null when it is missing, or the transaction has succeeded.</summary>
    public static KeyValue? Found(TxnResponse response) => response.Succeeded ? null : response.Responses[0].ResponseRange.Kvs.FirstOrDefault();
}
