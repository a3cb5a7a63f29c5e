using Veche.Api;

namespace Veche.Client;

/// <summary>A key and its value at some revision.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value.</param>
/// <param name="CreateRevision">The revision at which the key was last created. For a lock or a leader it is the fencing token.</param>
/// <param name="ModRevision">The revision at which it was last written.</param>
/// <param name="Version">The number of writes since it was created, starting at 1.</param>
/// <param name="Lease">The ID of the lease that it is attached to; 0 for none.</param>
public sealed record Item(Bytes Key, Bytes Value, long CreateRevision, long ModRevision, long Version, long Lease)
{
    internal static Item Of(KeyValue kv) => new(new Bytes(kv.Key), new Bytes(kv.Value), kv.CreateRevision, kv.ModRevision, kv.Version, kv.Lease);
}

/// <summary>The metadata of a response.</summary>
/// <param name="Revision">The store's revision when it answered.</param>
/// <param name="Reached">For a write, the write concern it had reached when it was acknowledged; null if the server did not report it.</param>
/// <param name="Token">A causality token for <see cref="CallSettings.After"/>, on any client; null for a write that was answered before its commit.</param>
/// <param name="Age">For a read, how stale the result may be; null if the server did not report it.</param>
/// <param name="Warning">The server's warning, if any.</param>
public sealed record ReplyInfo(long Revision, string? Reached, string? Token, TimeSpan? Age, string? Warning);

/// <summary>The result of a range read.</summary>
/// <param name="Items">The keys found, in the requested order.</param>
/// <param name="Count">The number of keys in the range, regardless of the limit and the revision filters.</param>
/// <param name="More">The limit cut the result short.</param>
/// <param name="Info">The response's metadata.</param>
public sealed record RangeResult(IReadOnlyList<Item> Items, long Count, bool More, ReplyInfo Info)
{
    internal static RangeResult Of(RangeResponse response, ReplyInfo info) => new([.. response.Kvs.Select(Item.Of)], response.Count, response.More, info);
}

/// <summary>The result of a put.</summary>
/// <param name="Previous">The previous key-value, if it was requested and existed.</param>
/// <param name="Info">The response's metadata; its revision is that of the write.</param>
public sealed record PutResult(Item? Previous, ReplyInfo Info)
{
    internal static PutResult Of(PutResponse response, ReplyInfo info) => new(response.PrevKv is { } previous ? Item.Of(previous) : null, info);
}

/// <summary>The result of a deletion.</summary>
/// <param name="Deleted">The number of deleted keys.</param>
/// <param name="Info">The response's metadata.</param>
public sealed record DeleteResult(long Deleted, ReplyInfo Info)
{
    /// <summary>The deleted key-values, if they were requested; otherwise empty.</summary>
    public IReadOnlyList<Item> Previous { get; init; } = [];

    internal static DeleteResult Of(DeleteRangeResponse response, ReplyInfo info) =>
        response.PrevKvs.Count == 0 ? new(response.Deleted, info) : new(response.Deleted, info) { Previous = [.. response.PrevKvs.Select(Item.Of)] };
}

/// <summary>The result of a transaction.</summary>
/// <param name="Succeeded">All conditions were true, so <see cref="Transaction.Then"/> ran; otherwise <see cref="Transaction.Otherwise"/> did.</param>
/// <param name="Reads">For each operation that ran, in order, the keys it read; null if it is not a read.</param>
/// <param name="Info">The response's metadata.</param>
public sealed record TransactionResult(bool Succeeded, IReadOnlyList<IReadOnlyList<Item>?> Reads, ReplyInfo Info)
{
    /// <summary>The full result of each operation that ran, in order.</summary>
    public IReadOnlyList<OperationResult> Results { get; init; } = [];

    internal static TransactionResult Of(TxnResponse response, ReplyInfo info)
    {
        OperationResult[] results = [.. response.Responses.Select(one => OperationResult.Of(one, info))];
        return new TransactionResult(response.Succeeded, [.. results.Select(static result => result.Read?.Items)], info) { Results = results };
    }
}

/// <summary>The result of one operation of a transaction. Exactly one property is set.</summary>
public sealed record OperationResult
{
    /// <summary>The result of a read.</summary>
    public RangeResult? Read { get; init; }

    /// <summary>The result of a put.</summary>
    public PutResult? Put { get; init; }

    /// <summary>The result of a deletion.</summary>
    public DeleteResult? Delete { get; init; }

    /// <summary>The result of a nested transaction.</summary>
    public TransactionResult? Nested { get; init; }

    internal static OperationResult Of(ResponseOp response, ReplyInfo info) => new()
    {
        Read = response.ResponseRange is { } read ? RangeResult.Of(read, info) : null,
        Put = response.ResponsePut is { } put ? PutResult.Of(put, info) : null,
        Delete = response.ResponseDeleteRange is { } delete ? DeleteResult.Of(delete, info) : null,
        Nested = response.ResponseTxn is { } nested ? TransactionResult.Of(nested, info) : null,
    };
}
