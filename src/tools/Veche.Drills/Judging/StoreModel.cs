using Veche.Api;
using static Veche.Api.Compare.Types;
using static Veche.Api.RangeRequest.Types;

namespace Veche.Drills.Judging;

/// <summary>What etcd's API answers to one request, and what it changes, when the keys are as the log has them at a revision.</summary>
internal sealed class StoreModel(EventLog log, long revision)
{
    private readonly Dictionary<string, Item?> _written = [];

    /// <summary>The request's changes, all of the next revision.</summary>
    public IEnumerable<Change> Changes => _written.Select(written => new Change(revision + 1, written.Key, written.Value));

    public Reply[] Run(RequestOp request) => request switch
    {
        { RequestRange: { } range } => [Range(range)],
        { RequestPut: { } put } => [Put(put)],
        { RequestDeleteRange: { } deletion } => [Delete(deletion)],
        _ when request.RequestTxn.Compare.All(Holds) => [new(ReplyKind.Success, []), .. request.RequestTxn.Success.SelectMany(Run)],
        _ => [new(ReplyKind.Failure, []), .. request.RequestTxn.Failure.SelectMany(Run)],
    };

    private static bool HoldsFor(Compare compare, Item item)
    {
        int order = compare.Target switch
        {
            CompareTarget.Version => item.Version.CompareTo(compare.Version),
            CompareTarget.Create => item.Created.CompareTo(compare.CreateRevision),
            CompareTarget.Mod => item.Modified.CompareTo(compare.ModRevision),
            CompareTarget.Lease => item.Lease.CompareTo(compare.Lease),
            _ => string.CompareOrdinal(item.Value, compare.Value.ToStringUtf8()),
        };
        return compare.Result switch
        {
            CompareResult.Equal => order == 0,
            CompareResult.NotEqual => order != 0,
            CompareResult.Greater => order > 0,
            _ => order < 0,
        };
    }

    private static bool IsWithin(long value, long min, long max) => value >= min && (max == 0 || value <= max);

    /// <summary>Ties stay in the order of their keys.</summary>
    private static IEnumerable<Item> Sorted(IEnumerable<Item> items, RangeRequest request)
    {
        var order = Comparer<Item>.Create((one, other) => request.SortTarget switch
        {
            SortTarget.Version => one.Version.CompareTo(other.Version),
            SortTarget.Create => one.Created.CompareTo(other.Created),
            SortTarget.Mod => one.Modified.CompareTo(other.Modified),
            SortTarget.Value => string.CompareOrdinal(one.Value, other.Value),
            _ => string.CompareOrdinal(one.Key, other.Key),
        });
        return request.SortOrder == SortOrder.Descend ? items.OrderDescending(order) : items.Order(order);
    }

    /// <summary>Also a nested comparison sees the keys as they were before the request. A missing key has zeros, and no value to compare.</summary>
    private bool Holds(Compare compare) => log.Range(KeyRange.Of(compare.Key, compare.RangeEnd), revision) is { Length: > 0 } items
        ? items.All(item => HoldsFor(compare, item))
        : compare.Target != CompareTarget.Value && HoldsFor(compare, Item.Missing);

    /// <summary>The count is of the whole range, whatever the filters and the limit leave.</summary>
    private Reply Range(RangeRequest request)
    {
        var keys = KeyRange.Of(request.Key, request.RangeEnd);
        Item[] all = request.Revision > 0 ? log.Range(keys, request.Revision) : Current(keys);
        if (request.CountOnly)
        {
            return new Reply(ReplyKind.Range, [], all.Length);
        }

        Item[] matching = [.. all.Where(item => IsWithin(item.Modified, request.MinModRevision, request.MaxModRevision)
            && IsWithin(item.Created, request.MinCreateRevision, request.MaxCreateRevision))];
        Item[] page = [.. Sorted(matching, request).Take(request.Limit > 0 ? (int)request.Limit : matching.Length)
            .Select(item => request.KeysOnly ? item with { Value = string.Empty } : item)];
        return new Reply(ReplyKind.Range, page, all.Length, More: page.Length < matching.Length);
    }

    private Reply Put(PutRequest request)
    {
        string key = request.Key.ToStringUtf8();
        Item? before = Current(new KeyRange(key)).SingleOrDefault();
        _written[key] = new Item(key, request.Value.ToStringUtf8(), before?.Created ?? revision + 1, revision + 1, (before?.Version ?? 0) + 1, request.Lease);
        return new Reply(ReplyKind.Put, request.PrevKv && before is not null ? [before] : []);
    }

    private Reply Delete(DeleteRangeRequest request)
    {
        Item[] deleted = Current(KeyRange.Of(request.Key, request.RangeEnd));
        foreach (Item item in deleted)
        {
            _written[item.Key] = null;
        }

        return new Reply(ReplyKind.Deletion, request.PrevKv ? deleted : [], deleted.Length);
    }

    /// <summary>With what the request has written so far.</summary>
    private Item[] Current(KeyRange keys) =>
    [
        .. log.Range(keys, revision).Where(item => !_written.ContainsKey(item.Key))
            .Concat(_written.Values.OfType<Item>().Where(item => keys.Contains(item.Key)))
            .OrderBy(static item => item.Key, StringComparer.Ordinal),
    ];
}
