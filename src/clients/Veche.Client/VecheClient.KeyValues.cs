using Grpc.Core;
using Veche.Api;

namespace Veche.Client;

/// <summary>Keys and values.</summary>
public sealed partial class VecheClient
{
    /// <summary>Reads a key.</summary>
    /// <returns>Null when the key does not exist.</returns>
    public async Task<Item?> GetAsync(Bytes key, CallSettings? settings = null, CancellationToken cancellationToken = default) =>
        (await RangeAsync(KeyRange.Of(key), new RangeOptions(), settings, cancellationToken).ConfigureAwait(false)).Items is [{ } item] ? item : null;

    /// <summary>Reads a range of keys in one response. For a large range, see <see cref="VecheClientExtensions.EnumerateAsync"/>.</summary>
    /// <param name="range">The keys.</param>
    /// <param name="options">Limit, revision, order and filters; null for all current keys in key order.</param>
    /// <param name="settings">Settings of this call; null for the client's defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="VecheUnavailableException">No member answered in time.</exception>
    /// <exception cref="VecheRefusedException">The cluster rejected the request.</exception>
    public async Task<RangeResult> RangeAsync(
        KeyRange range, RangeOptions? options = null, CallSettings? settings = null, CancellationToken cancellationToken = default)
    {
        RangeRequest request = (options ?? new RangeOptions()).ToRequest(range);

        // etcd knows two levels, and takes this for the weaker one; Veche goes by the metadata.
        request.Serializable = (settings?.ReadConcern ?? Options.Defaults.ReadConcern) == ReadConcern.Stale;
        (RangeResponse response, ReplyInfo info) = await ReadAsync(
            "get",
            (member, call) => new KV.KVClient(member).RangeAsync(request, call),
            static answer => answer.Header,
            settings,
            cancellationToken).ConfigureAwait(false);
        return RangeResult.Of(response, info);
    }

    /// <summary>Writes a key.</summary>
    /// <param name="key">The key; not empty.</param>
    /// <param name="value">The value.</param>
    /// <param name="lease">A lease to attach the key to; null for none.</param>
    /// <param name="wantsPrevious">Return the previous key-value.</param>
    /// <param name="settings">Settings of this call; null for the client's defaults.</param>
    /// <param name="cancellationToken">Cancels the wait, not the write, whose outcome is then unknown.</param>
    /// <exception cref="VecheOutcomeUnknownException">No response came; the write may have taken effect.</exception>
    /// <exception cref="VecheUnavailableException">No member could start the write in time; nothing was changed.</exception>
    /// <exception cref="VecheRefusedException">The cluster rejected the write.</exception>
    public async Task<PutResult> PutAsync(
        Bytes key,
        Bytes value,
        VecheLease? lease = null,
        bool wantsPrevious = false,
        CallSettings? settings = null,
        CancellationToken cancellationToken = default)
    {
        var request = new PutRequest { Key = key.Raw, Value = value.Raw, Lease = lease?.Id ?? 0, PrevKv = wantsPrevious };
        (PutResponse response, ReplyInfo info) = await WriteAsync(
            "put",
            (member, call) => new KV.KVClient(member).PutAsync(request, call),
            static answer => answer.Header,
            settings,
            cancellationToken).ConfigureAwait(false);
        return PutResult.Of(response, info);
    }

    /// <summary>Deletes keys. Fails as <see cref="PutAsync"/> does. <see cref="VecheClientExtensions.GetAndDeleteAsync"/> also returns them.</summary>
    public async Task<DeleteResult> DeleteAsync(KeyRange range, CallSettings? settings = null, CancellationToken cancellationToken = default)
    {
        var request = new DeleteRangeRequest { Key = range.Start.Raw, RangeEnd = range.End.Raw };
        (DeleteRangeResponse response, ReplyInfo info) = await WriteAsync(
            "delete",
            (member, call) => new KV.KVClient(member).DeleteRangeAsync(request, call),
            static answer => answer.Header,
            settings,
            cancellationToken).ConfigureAwait(false);
        return DeleteResult.Of(response, info);
    }

    /// <summary>Runs a transaction atomically. Fails as <see cref="PutAsync"/> does; one that cannot write is a read, with a read concern.</summary>
    public async Task<TransactionResult> CommitAsync(Transaction transaction, CallSettings? settings = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        TxnRequest request = transaction.Request;
        bool onlyCompares = request is { Compare.Count: > 0, Success.Count: 0, Failure.Count: 0 };
        if (onlyCompares)
        {
            // Members answer a transaction without operations from their own state. With a read it gets the read concern of its keys.
            var read = new RangeRequest { Key = request.Compare[0].Key, CountOnly = true };
            request = new TxnRequest(request) { Failure = { new RequestOp { RequestRange = read } } };
        }

        AsyncUnaryCall<TxnResponse> Send(CallInvoker member, CallOptions call) => new KV.KVClient(member).TxnAsync(request, call);
        (TxnResponse response, ReplyInfo info) = await (transaction.IsReadOnly
            ? ReadAsync("transaction", Send, static answer => answer.Header, settings, cancellationToken)
            : WriteAsync("transaction", Send, static answer => answer.Header, settings, cancellationToken, transaction.IsIdempotent)).ConfigureAwait(false);
        if (onlyCompares)
        {
            response.Responses.Clear();
        }

        return TransactionResult.Of(response, info);
    }

    /// <summary>Typed values under a prefix.</summary>
    /// <param name="prefix">Prepended to every name.</param>
    /// <param name="codec">Serializes the values, such as <see cref="JsonCodec{T}"/>.</param>
    public TypedKeys<T> Typed<T>(string prefix, IValueCodec<T> codec) => new(this, prefix, codec);
}
