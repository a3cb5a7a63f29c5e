using Google.Protobuf.Collections;
using Veche.Api;

namespace Veche.Store.Mvcc;

/// <summary>
/// A transaction whose branches have been chosen: all compares, nested ones too, are judged against the state before it, and everything that can be
/// refused is refused before the first change.
/// </summary>
internal sealed class Transaction
{
    private static readonly KeyValue Missing = new();
    private readonly bool _succeeded;
    private readonly RepeatedField<RequestOp> _operations;

    /// <summary>Each in the place of its operation.</summary>
    private readonly Transaction[]? _nested;

    private Transaction(TxnRequest request, IKeyValues source)
    {
        _succeeded = AllHold(request.Compare, source);
        _operations = _succeeded ? request.Success : request.Failure;
        for (int i = 0; i < _operations.Count; i++)
        {
            if (_operations[i].RequestCase == RequestOp.RequestOneofCase.RequestTxn)
            {
                (_nested ??= new Transaction[_operations.Count])[i] = new Transaction(_operations[i].RequestTxn, source);
            }
        }
    }

    /// <summary>Whether all its compares hold.</summary>
    public bool Succeeded => _succeeded;

    /// <summary>The operations of the branch that was chosen.</summary>
    public IReadOnlyList<RequestOp> Operations => _operations;

    /// <summary>The transaction that stands in the place of an operation.</summary>
    public Transaction NestedAt(int operation) => _nested![operation];

    public static Transaction Choose(TxnRequest request, IKeyValues source) => new(request, source);

    /// <summary>Whether every operation of the chosen branches can be done; null when it can.</summary>
    public StoreError? Check(IKeyValues source) => CheckPuts(source) ?? CheckRanges(source);

    /// <summary>Puts come first, wherever they stand, as in etcd: of two refusals, clients are told the same one.</summary>
    private StoreError? CheckPuts(IKeyValues source) =>
        CheckEach(source, RequestOp.RequestOneofCase.RequestPut, static (operation, from) => CheckPut(operation.RequestPut, from));

    private StoreError? CheckRanges(IKeyValues source) =>
        CheckEach(source, RequestOp.RequestOneofCase.RequestRange, static (operation, from) => RangeQuery.Check(operation.RequestRange, from));

    private StoreError? CheckEach(IKeyValues source, RequestOp.RequestOneofCase kind, Func<RequestOp, IKeyValues, StoreError?> check)
    {
        for (int i = 0; i < _operations.Count; i++)
        {
            RequestOp operation = _operations[i];
            StoreError? error = operation.RequestCase == RequestOp.RequestOneofCase.RequestTxn ? _nested![i].CheckEach(source, kind, check)
                : operation.RequestCase == kind ? check(operation, source)
                : null;
            if (error is not null)
            {
                return error;
            }
        }

        return null;
    }

    /// <summary>Whether a put by itself can be done; null when it can. Of two refusals etcd tells of the lease here, and in a transaction of the key.</summary>
    public static StoreError? CheckSingle(PutRequest request, IKeyValues source) => CheckLease(request, source) ?? CheckKept(request, source);

    private static StoreError? CheckPut(PutRequest request, IKeyValues source) => CheckKept(request, source) ?? CheckLease(request, source);

    private static StoreError? CheckKept(PutRequest request, IKeyValues source) =>
        (request.IgnoreValue || request.IgnoreLease) && source.Current(request.Key, withValue: false) is null ? StoreErrors.KeyNotFound : null;

    private static StoreError? CheckLease(PutRequest request, IKeyValues source) =>
        request.Lease != 0 && !source.HasLease(request.Lease) ? StoreErrors.LeaseNotFound : null;

    /// <summary>Whether a chosen branch sorts a range of several keys.</summary>
    public bool Sorts() => _operations.Any(static operation => operation.RequestRange is { RangeEnd.IsEmpty: false } range && RangeQuery.IsSorted(range))
        || (_nested?.Any(static nested => nested?.Sorts() == true) ?? false);

    /// <summary>Runs the chosen branches of a transaction that only reads; null when the budget is exceeded.</summary>
    public TxnResponse? ReadWithin(AnswerBudget budget, IKeyValues source)
    {
        var response = new TxnResponse { Header = new ResponseHeader { Revision = source.Revision }, Succeeded = _succeeded };
        for (int i = 0; i < _operations.Count; i++)
        {
            RequestOp operation = _operations[i];
            if (operation.RequestCase == RequestOp.RequestOneofCase.RequestTxn)
            {
                if (_nested![i].ReadWithin(budget, source) is not { } nested)
                {
                    return null;
                }

                // etcd: only the outermost answer knows the revision.
                nested.Header.Revision = 0;
                response.Responses.Add(new ResponseOp { ResponseTxn = nested });
            }
            else if (RangeQuery.Run(operation.RequestRange, source, budget) is var found && !budget.IsExceeded)
            {
                response.Responses.Add(new ResponseOp { ResponseRange = found });
            }
            else
            {
                return null;
            }
        }

        return response;
    }

    /// <summary>Runs the chosen branches.</summary>
    public TxnResponse Run(IKeyValues source, MvccWriter writer)
    {
        if (!writer.AnswersAreWanted)
        {
            RunChanges(writer);
            return UnwantedAnswers.Txn;
        }

        var response = new TxnResponse { Header = new ResponseHeader(), Succeeded = _succeeded };
        for (int i = 0; i < _operations.Count; i++)
        {
            RequestOp operation = _operations[i];
            switch (operation.RequestCase)
            {
                case RequestOp.RequestOneofCase.RequestRange when writer.AnswersAreWanted:
                    response.Responses.Add(new ResponseOp { ResponseRange = RangeQuery.Run(operation.RequestRange, source, writer.Budget) });
                    break;
                case RequestOp.RequestOneofCase.RequestPut:
                    response.Responses.Add(new ResponseOp { ResponsePut = writer.DoPut(operation.RequestPut) });
                    break;
                case RequestOp.RequestOneofCase.RequestDeleteRange:
                    response.Responses.Add(new ResponseOp { ResponseDeleteRange = writer.DoDelete(operation.RequestDeleteRange) });
                    break;
                case RequestOp.RequestOneofCase.RequestTxn:
                    TxnResponse nested = _nested![i].Run(source, writer);
                    // etcd: only the outermost answer knows the revision.
                    nested.Header?.Revision = 0;
                    response.Responses.Add(new ResponseOp { ResponseTxn = nested });
                    break;
            }
        }

        response.Header.Revision = source.Revision;
        return response;
    }

    /// <summary>The same without an answer: what only reads was found to be possible, and changes nothing.</summary>
    private void RunChanges(MvccWriter writer)
    {
        for (int i = 0; i < _operations.Count; i++)
        {
            RequestOp operation = _operations[i];
            switch (operation.RequestCase)
            {
                case RequestOp.RequestOneofCase.RequestPut:
                    writer.DoPut(operation.RequestPut);
                    break;
                case RequestOp.RequestOneofCase.RequestDeleteRange:
                    writer.DoDelete(operation.RequestDeleteRange);
                    break;
                case RequestOp.RequestOneofCase.RequestTxn:
                    _nested![i].RunChanges(writer);
                    break;
            }
        }
    }

    private static bool AllHold(RepeatedField<Compare> compares, IKeyValues source)
    {
        for (int i = 0; i < compares.Count; i++)
        {
            if (!Holds(compares[i], source))
            {
                return false;
            }
        }

        return true;
    }

    private static bool Holds(Compare compare, IKeyValues source)
    {
        var range = new KeyRange(compare.Key, compare.RangeEnd);
        return range.IsSingle ? HoldsFor(compare, source.Current(compare.Key, IsOfValue(compare))) : HoldsForAll(compare, range, source);
    }

    private static bool HoldsForAll(Compare compare, KeyRange range, IKeyValues source)
    {
        bool any = false;
        bool all = true;
        source.ForEach(range, source.Revision, record =>
        {
            any = true;
            all = HoldsFor(compare, new KeyValueFields(IsOfValue(compare) ? source.Resolve(record) : record));
            return all;
        });
        return any ? all : HoldsFor(compare, null);
    }

    private static bool IsOfValue(Compare compare) => compare.Target == Compare.Types.CompareTarget.Value;

    private static bool HoldsFor(Compare compare, KeyValue? found)
    {
        if (found is null && IsOfValue(compare))
        {
            // etcd: nothing can be said of the value of a key that does not exist.
            return false;
        }

        return HoldsFor(compare, new KeyValueFields(found ?? Missing));
    }

    private static bool HoldsFor(Compare compare, in KeyValueFields actual)
    {
        int order = compare.Target switch
        {
            Compare.Types.CompareTarget.Value => actual.Value.SequenceCompareTo(compare.Value.Span),
            Compare.Types.CompareTarget.Create => actual.CreateRevision.CompareTo(compare.CreateRevision),
            Compare.Types.CompareTarget.Mod => actual.ModRevision.CompareTo(compare.ModRevision),
            Compare.Types.CompareTarget.Version => actual.Version.CompareTo(compare.Version),
            Compare.Types.CompareTarget.Lease => actual.Lease.CompareTo(compare.Lease),
            _ => 0,
        };
        return compare.Result switch
        {
            Compare.Types.CompareResult.Equal => order == 0,
            Compare.Types.CompareResult.NotEqual => order != 0,
            Compare.Types.CompareResult.Greater => order > 0,
            Compare.Types.CompareResult.Less => order < 0,
            _ => true,
        };
    }
}
