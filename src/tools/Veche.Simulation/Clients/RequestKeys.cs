using Google.Protobuf;
using Veche.Api;

namespace Veche.Simulation.Clients;

/// <summary>The keys that a request of the API may write.</summary>
internal static class RequestKeys
{
    /// <summary>Their numbers; those of both branches of a transaction.</summary>
    /// <param name="request">The request; null for one of a kind that says it all.</param>
    public static IEnumerable<int> Of(IMessage? request) => request switch
    {
        PutRequest put => [KeyNames.NumberOf(put.Key)],
        DeleteRangeRequest delete => Enumerable.Range(KeyNames.FirstFrom(delete.Key), delete.RangeEnd.IsEmpty ? 1 : KeyNames.Most - KeyNames.FirstFrom(delete.Key)),
        TxnRequest transaction => transaction.Success.Concat(transaction.Failure).SelectMany(static operation =>
            Of(operation.RequestPut ?? operation.RequestDeleteRange ?? (IMessage?)operation.RequestTxn)),
        _ => [],
    };
}
