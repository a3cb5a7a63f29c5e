using Google.Protobuf;
using Veche.Api;

namespace Veche.Server.Accounts;

/// <summary>Which prefix a message is charged to.</summary>
internal static class KeyPrefixes
{
    private const int MaxBytes = 128;
    private const int Depth = 2;

    /// <summary>The first key that it names; null without any.</summary>
    public static ByteString? KeyOf(object? message) => message switch
    {
        PutRequest put => put.Key,
        RangeRequest range => range.Key,
        TxnRequest txn => txn.Compare.Count > 0 ? txn.Compare[0].Key : KeyOf(txn.Success.FirstOrDefault()),
        WatchResponse { Events: [var first, ..] } => first.Kv.Key,
        DeleteRangeRequest delete => delete.Key,
        RequestOp op => op.RequestPut?.Key ?? op.RequestRange?.Key ?? op.RequestDeleteRange?.Key ?? KeyOf(op.RequestTxn),
        WatchRequest watch => watch.CreateRequest?.Key,
        LockRequest wanted => Locks.QueueKeys.PrefixOf(wanted.Name),
        CampaignRequest campaign => Locks.QueueKeys.PrefixOf(campaign.Name),
        UnlockRequest unlock => unlock.Key,
        _ => null,
    };

    /// <summary>Through the second slash, such as <c>/registry/pods/</c>. A slash that begins the key is not counted. Empty without any.</summary>
    public static ReadOnlySpan<byte> Of(ByteString key)
    {
        ReadOnlySpan<byte> bytes = key.Span[..Math.Min(key.Length, MaxBytes)];
        int end = bytes is [(byte)'/', ..] ? 1 : 0;
        for (int level = 0; level < Depth; level++)
        {
            end += bytes[end..].IndexOf((byte)'/') + 1;
        }

        return bytes[..end];
    }
}
