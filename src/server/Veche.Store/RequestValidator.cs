using Google.Protobuf;
using Google.Protobuf.Collections;
using Veche.Api;

namespace Veche.Store;

/// <summary>What can be said of a request without looking at the state. Checked before it is proposed, so that nothing senseless gets into the log.</summary>
internal static class RequestValidator
{
    /// <summary>Checks a range; null when it is fine.</summary>
    public static StoreError? Check(RangeRequest request) =>
        request.Key.IsEmpty ? StoreErrors.EmptyKey
        : !Enum.IsDefined(request.SortOrder) || !Enum.IsDefined(request.SortTarget) ? StoreErrors.InvalidSortOption
        : null;

    /// <summary>Checks a range that is to be read piece by piece; null when it is fine. A target without an order sorts too, as in a plain range.</summary>
    public static StoreError? CheckScan(RangeRequest request) =>
        Check(request) is { } senseless ? senseless
        : request.SortTarget != RangeRequest.Types.SortTarget.Key || request.SortOrder == RangeRequest.Types.SortOrder.Descend ? StoreErrors.SortedScan
        : request.MinModRevision != 0 || request.MaxModRevision != 0 || request.MinCreateRevision != 0 || request.MaxCreateRevision != 0
            ? StoreErrors.FilteredScan
        : null;

    /// <summary>Checks a put; null when it is fine.</summary>
    public static StoreError? Check(PutRequest request, RequestLimits limits) =>
        request.Key.IsEmpty ? StoreErrors.EmptyKey
        : request.IgnoreValue && !request.Value.IsEmpty ? StoreErrors.ValueProvided
        : request.IgnoreLease && request.Lease != 0 ? StoreErrors.LeaseProvided
        : TooLarge(request, limits);

    /// <summary>Checks a deletion; null when it is fine.</summary>
    public static StoreError? Check(DeleteRangeRequest request, RequestLimits limits) =>
        request.Key.IsEmpty ? StoreErrors.EmptyKey : TooLarge(request, limits);

    /// <summary>Checks a transaction with all that is nested in it; null when it is fine.</summary>
    public static StoreError? Check(TxnRequest request, RequestLimits limits) =>
        TooLarge(request, limits)
        ?? CheckLists(request, limits, limits.MaxTransactionOperations, depth: 1)
        ?? (IsChangedTwice(request.Success) || IsChangedTwice(request.Failure) ? StoreErrors.DuplicateKey : null);

    /// <summary>True when a transaction may change a key twice, be it in a way that is let through as in etcd.</summary>
    internal static bool ChangesKeyTwice(TxnRequest request) =>
        ChangedKeys.AreChangedTwice(request.Success, Overlooked.Nothing) || ChangedKeys.AreChangedTwice(request.Failure, Overlooked.Nothing);

    /// <summary>Checks a lease to be granted; null when it is fine.</summary>
    public static StoreError? Check(LeaseGrantRequest request) =>
        request.TTL > RequestLimits.MaxLeaseTtlSeconds ? StoreErrors.LeaseTtlTooLarge : null;

    /// <summary>True when a transaction changes nothing, so that it needs no place in the log.</summary>
    public static bool IsReadOnly(TxnRequest request) => request.Success.All(IsRead) && request.Failure.All(IsRead);

    /// <summary>True when a transaction may be answered from this member's state as it is. One with a nested transaction may not: etcd commits it.</summary>
    public static bool IsSerializable(TxnRequest request) => request.Success.All(IsSerializableRead) && request.Failure.All(IsSerializableRead);

    private static bool IsRead(RequestOp operation) => operation.RequestCase switch
    {
        RequestOp.RequestOneofCase.RequestRange => true,
        RequestOp.RequestOneofCase.RequestTxn => IsReadOnly(operation.RequestTxn),
        _ => false,
    };

    private static bool IsSerializableRead(RequestOp operation) => operation.RequestRange is { Serializable: true };

    private static StoreError? TooLarge(IMessage request, RequestLimits limits) =>
        request.CalculateSize() > limits.MaxRequestBytes ? StoreErrors.RequestTooLarge : null;

    /// <summary>As in etcd, what is nested may be as long as the longest list around it leaves room for.</summary>
    private static StoreError? CheckLists(TxnRequest request, RequestLimits limits, int most, int depth)
    {
        if (depth > RequestLimits.MaxNestedTransactions)
        {
            return StoreErrors.NestedTooDeep;
        }

        int longest = Math.Max(request.Compare.Count, Math.Max(request.Success.Count, request.Failure.Count));
        if (longest > most)
        {
            return StoreErrors.TooManyOperations;
        }

        foreach (Compare compare in request.Compare)
        {
            if (compare.Key.IsEmpty)
            {
                return StoreErrors.EmptyKey;
            }
        }

        for (int i = 0; i < request.Success.Count + request.Failure.Count; i++)
        {
            RequestOp operation = i < request.Success.Count ? request.Success[i] : request.Failure[i - request.Success.Count];
            StoreError? error = operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange => Check(operation.RequestRange),
                RequestOp.RequestOneofCase.RequestPut => Check(operation.RequestPut, limits),
                RequestOp.RequestOneofCase.RequestDeleteRange => Check(operation.RequestDeleteRange, limits),
                RequestOp.RequestOneofCase.RequestTxn => CheckLists(operation.RequestTxn, limits, most - longest, depth + 1),
                _ => StoreErrors.KeyNotFound,
            };
            if (error is not null)
            {
                return error;
            }
        }

        return null;
    }

    /// <summary>
    /// A put that keeps something needs its key to be there when it is its turn. etcd lets it through behind a deletion from a key
    /// on, and then every member stops.
    /// </summary>
    private static bool IsChangedTwice(RepeatedField<RequestOp> branch) =>
        branch is not ([] or [{ RequestTxn: null }])
        && ChangedKeys.AreChangedTwice(branch, KeepsSomething(branch) ? Overlooked.LaterDeletions : Overlooked.LaterAndOpenDeletions);

    private static bool KeepsSomething(RepeatedField<RequestOp> branch) =>
        branch.Any(static operation => operation.RequestPut is { IgnoreValue: true } or { IgnoreLease: true }
            || (operation.RequestTxn is { } nested && (KeepsSomething(nested.Success) || KeepsSomething(nested.Failure))));
}
