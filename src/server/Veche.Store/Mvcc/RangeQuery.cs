using Google.Protobuf;
using Veche.Api;

namespace Veche.Store.Mvcc;

/// <summary>A range request against key-values of one moment.</summary>
internal static class RangeQuery
{
    public static StoreError? Check(RangeRequest request, IKeyValues source) =>
        request.Revision > source.Revision ? StoreErrors.FutureRevision
        : request.Revision > 0 && request.Revision < source.CompactRevision ? StoreErrors.Compacted
        : null;

    /// <summary>Runs a request that was checked. The header has only the revision. It stops reading when the budget is exceeded.</summary>
    /// <param name="request">What is asked.</param>
    /// <param name="source">What of.</param>
    /// <param name="budget">Is charged the key-values.</param>
    /// <param name="pages">What is known of pages of committed states. Default nothing.</param>
    public static RangeResponse Run(RangeRequest request, IKeyValues source, AnswerBudget budget, PageCounts? pages = null)
    {
        var response = new RangeResponse { Header = new ResponseHeader { Revision = source.Revision } };
        var range = new KeyRange(request.Key, request.RangeEnd);
        long revision = RevisionOf(request, source);
        if (range.IsSingle && revision == source.Revision && !budget.OnlyMeasures)
        {
            RunSingle(request, response, source.Current(request.Key, withValue: !request.KeysOnly && !request.CountOnly));
            if (response.Kvs is [var found])
            {
                budget.TryTake(new CurrentRecord(found));
            }
        }
        else if (request.CountOnly)
        {
            response.Count = budget.OnlyMeasures ? 0 : source.Count(range, revision);
        }
        else if (IsSorted(request))
        {
            RunSorted(request, response, source, budget);
        }
        else
        {
            RunInOrder(request, response, source, budget, pages);
        }

        return response;
    }

    /// <summary>Answers a request for one key as it is now.</summary>
    public static RangeResponse RunSingle(RangeRequest request, KeyValue? found, long revision)
    {
        var response = new RangeResponse { Header = new ResponseHeader { Revision = revision } };
        RunSingle(request, response, found);
        return response;
    }

    private static void RunSingle(RangeRequest request, RangeResponse response, KeyValue? found)
    {
        if (found is null)
        {
            return;
        }

        response.Count = 1;
        if (!request.CountOnly && Passes(request, new KeyValueFields(found)))
        {
            response.Kvs.Add(request.KeysOnly ? new KeyValueFields(found).WithoutValue() : found);
        }
    }

    private static void RunInOrder(RangeRequest request, RangeResponse response, IKeyValues source, AnswerBudget budget, PageCounts? pages)
    {
        long limit = LimitOf(request);
        List<CurrentRecord> results = [];
        long taken = 0;
        long visited = 0;
        source.ForEach(new KeyRange(request.Key, request.RangeEnd), RevisionOf(request, source), record =>
        {
            if (!Passes(request, record))
            {
                visited++;
                return true;
            }

            if (taken == limit)
            {
                response.More = true;
                return false;
            }

            visited++;
            taken++;
            CurrentRecord result = ResultOf(request, record);
            if (!budget.OnlyMeasures)
            {
                results.Add(result);
            }

            return budget.TryTake(result);
        });
        if (budget.IsExceeded || budget.OnlyMeasures)
        {
            return;
        }

        AddResults(response, source, results);
        response.Count = response.More ? CountWithRest(request, source, response.Kvs[^1].Key, visited, pages) : visited;
    }

    /// <summary>How many keys there are when some were visited and the next lies behind the limit. What lies there is only counted.</summary>
    public static long CountWithRest(RangeRequest request, IKeyValues source, ByteString last, long visited, PageCounts? pages)
    {
        long revision = RevisionOf(request, source);
        long count = pages?.Find(request.Key, request.RangeEnd, revision) ?? source.Count(new KeyRange(request.Key, request.RangeEnd), revision);

        // With a filter, keys after the last result may have been visited too.
        if (!IsFiltered(request))
        {
            pages?.Remember(last, request.RangeEnd, revision, count - visited);
        }

        return count;
    }

    private static void RunSorted(RangeRequest request, RangeResponse response, IKeyValues source, AnswerBudget budget)
    {
        var range = new KeyRange(request.Key, request.RangeEnd);
        long revision = RevisionOf(request, source);
        long? total = null;
        if (request.SortTarget == RangeRequest.Types.SortTarget.Key && request.Limit > 0 && !IsFiltered(request))
        {
            // The last keys need no walk over those before them.
            total = source.Count(range, revision);
            range = source.Tail(range, revision, request.Limit);
        }

        var sorted = new SortedRange(request, source, budget);
        long visited = 0;
        source.ForEach(range, revision, record =>
        {
            visited++;
            var fields = new KeyValueFields(record);
            return !Passes(request, fields) || sorted.Add(record, fields);
        });
        if (sorted.IsTooLarge)
        {
            budget.Exceed();
            return;
        }

        CurrentRecord[] results = sorted.Take();
        if (results.All(budget.TryTake) && !budget.OnlyMeasures)
        {
            AddResults(response, source, results);
        }

        response.Count = total ?? visited;
        response.More = (total ?? sorted.Added) > results.Length;
    }

    /// <summary>Large values are read last, when it is known that the answer has them and fits.</summary>
    private static void AddResults(RangeResponse response, IKeyValues source, IEnumerable<CurrentRecord> results)
    {
        foreach (CurrentRecord result in results)
        {
            response.Kvs.Add(result.Reference is null ? result.Kv : UsualMessages.ParseKeyValue(source.Resolve(result.Reference)));
        }
    }

    /// <summary>What an answer keeps of a record.</summary>
    public static CurrentRecord ResultOf(RangeRequest request, ReadOnlySpan<byte> record) =>
        request.KeysOnly ? new CurrentRecord(new KeyValueFields(record).WithoutValue()) : CurrentRecord.Read(record);

    public static long RevisionOf(RangeRequest request, IKeyValues source) => request.Revision > 0 ? request.Revision : source.Revision;

    public static long LimitOf(RangeRequest request) => request.Limit > 0 ? request.Limit : long.MaxValue;

    /// <summary>True for a range of several keys that is answered in the order of keys.</summary>
    public static bool IsInOrder(RangeRequest request) => !request.RangeEnd.IsEmpty && !request.CountOnly && !IsSorted(request);

    /// <summary>Whether a record passes the request's filters by revision.</summary>
    public static bool Passes(RangeRequest request, ReadOnlySpan<byte> record) => !IsFiltered(request) || Passes(request, new KeyValueFields(record));

    // etcd: a target other than the key sorts ascending even when no order is asked for.
    public static bool IsSorted(RangeRequest request) =>
        request.SortTarget != RangeRequest.Types.SortTarget.Key || request.SortOrder == RangeRequest.Types.SortOrder.Descend;

    public static bool IsFiltered(RangeRequest request) =>
        request.MinModRevision != 0 || request.MaxModRevision != 0 || request.MinCreateRevision != 0 || request.MaxCreateRevision != 0;

    private static bool Passes(RangeRequest request, in KeyValueFields found) =>
        (request.MinModRevision == 0 || found.ModRevision >= request.MinModRevision)
        && (request.MaxModRevision == 0 || found.ModRevision <= request.MaxModRevision)
        && (request.MinCreateRevision == 0 || found.CreateRevision >= request.MinCreateRevision)
        && (request.MaxCreateRevision == 0 || found.CreateRevision <= request.MaxCreateRevision);
}
