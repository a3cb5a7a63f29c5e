using Grpc.Core;
using Veche.Api;

namespace Veche.Drills;

/// <summary>Requests of any shape. They take none of the operator's concerns.</summary>
internal sealed partial class RecordingClient
{
    /// <summary>A correct member refuses such a request however often it is sent.</summary>
    public bool WasRightlyRefused => IsAboveLimit || FailureSays("has been compacted");

    private bool IsAboveLimit => FailureSays("request is too large") || FailureSays("too many operations");

    public async Task<Call> ProbeAsync(string prefix, RequestOp request)
    {
        Call call = Begin(Function.Probe, prefix, null) with { Probe = request };
        (string, string?) write = (MetadataNames.WriteConcern, "majority"), read = (MetadataNames.ReadConcern, "linearizable");
        object? response = request switch
        {
            { RequestRange: { } range } => await RangeAsync(range, "linearizable").ConfigureAwait(false),
            { RequestPut: { } put } => await SendAsync((member, options) => new KV.KVClient(member).PutAsync(put, options), write).ConfigureAwait(false),
            { RequestDeleteRange: { } deletion } =>
                await SendAsync((member, options) => new KV.KVClient(member).DeleteRangeAsync(deletion, options), write).ConfigureAwait(false),
            _ => await SendAsync((member, options) => new KV.KVClient(member).TxnAsync(request.RequestTxn, options), write, read).ConfigureAwait(false),
        };
        if (response is null && IsAboveLimit)
        {
            recording.NotTested.Enqueue("requests above the cluster's --max-request-bytes or --max-txn-ops");
        }

        Call With(ResponseOp reply, ResponseHeader? header) => Answered(call with { ProbeReplies = Reply.Of(reply) }, header);
        return response switch
        {
            RangeResponse range => With(new ResponseOp { ResponseRange = range }, range.Header),
            PutResponse put => With(new ResponseOp { ResponsePut = put }, put.Header),
            DeleteRangeResponse deletion => With(new ResponseOp { ResponseDeleteRange = deletion }, deletion.Header),
            TxnResponse txn => With(new ResponseOp { ResponseTxn = txn }, txn.Header),
            _ => Failed(call, OutcomeOfFailure(), isNormal: WasRightlyRefused),
        };
    }

    public bool FailureSays(string text) => Failure is RpcException failure && failure.Status.Detail.Contains(text, StringComparison.Ordinal);
}
