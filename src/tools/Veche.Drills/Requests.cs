using Google.Protobuf;
using Veche.Api;
using static Veche.Api.Compare.Types;
using static Veche.Api.RangeRequest.Types;
using static Veche.Drills.RecordingClient;

namespace Veche.Drills;

/// <summary>The keys from one up to an end, which is not among them. Without an end it is the one key.</summary>
internal sealed record KeyRange(string Key, string End = "")
{
    public static KeyRange Of(ByteString key, ByteString end) => new(key.ToStringUtf8(), end.ToStringUtf8());

    public static KeyRange Below(string prefix) => new(prefix, DrillSettings.EndOf(prefix));

    public bool Contains(string key) => End.Length == 0 ? key == Key : string.CompareOrdinal(key, Key) >= 0 && string.CompareOrdinal(key, End) < 0;

    public override string ToString() => End.Length == 0 ? Key : $"[{Key}, {End})";
}

/// <summary>Builds and describes etcd's requests about keys.</summary>
internal static class Requests
{
    public static RequestOp Range(KeyRange keys, RangeRequest? options = null) =>
        new() { RequestRange = new RangeRequest(options ?? new RangeRequest()) { Key = Bytes(keys.Key), RangeEnd = Bytes(keys.End) } };

    public static RequestOp List(string key, Query query) => Range(new KeyRange(key, query.End), new RangeRequest
    {
        Revision = query.Revision,
        Limit = query.Limit,
        SortOrder = query.IsDescending ? SortOrder.Descend : SortOrder.None,
        KeysOnly = query.KeysOnly,
        CountOnly = query.CountOnly,
    });

    public static RequestOp Put(string key, string value, bool wantsPrevious = false, long lease = 0) =>
        new() { RequestPut = new PutRequest { Key = Bytes(key), Value = Bytes(value), PrevKv = wantsPrevious, Lease = lease } };

    public static RequestOp Delete(KeyRange keys, bool wantsPrevious) =>
        new() { RequestDeleteRange = new DeleteRangeRequest { Key = Bytes(keys.Key), RangeEnd = Bytes(keys.End), PrevKv = wantsPrevious } };

    public static RequestOp Transaction(Compare[] comparisons, RequestOp[] success, RequestOp[] failure) =>
        new() { RequestTxn = new TxnRequest { Compare = { comparisons }, Success = { success }, Failure = { failure } } };

    /// <summary>Compares keys with a field of an item, or with what is just below (an offset of -1) or above (1) that field.</summary>
    public static Compare Comparison(KeyRange keys, CompareTarget target, CompareResult result, Item item, int offset = 0)
    {
        Compare operand = target switch
        {
            CompareTarget.Version => new() { Version = item.Version + offset },
            CompareTarget.Create => new() { CreateRevision = item.Created + offset },
            CompareTarget.Mod => new() { ModRevision = item.Modified + offset },
            CompareTarget.Lease => new() { Lease = item.Lease + offset },
            _ => new() { Value = Bytes((item.Value + "+")[..Math.Max(0, item.Value.Length + offset)]) },
        };
        return new Compare(operand) { Key = Bytes(keys.Key), RangeEnd = Bytes(keys.End), Target = target, Result = result };
    }

    /// <summary>The ranges, puts and deletions of all branches.</summary>
    public static IEnumerable<RequestOp> Leaves(RequestOp request) =>
        request.RequestTxn is { } txn ? txn.Success.Concat(txn.Failure).SelectMany(Leaves) : [request];

    public static string Describe(RequestOp request) => request switch
    {
        { RequestPut: { } put } => $"put {put.Value.Length} bytes at {put.Key.ToStringUtf8()}",
        { RequestDeleteRange: { } deletion } => $"delete {KeyRange.Of(deletion.Key, deletion.RangeEnd)}",
        { RequestRange: { } range } => $"get {KeyRange.Of(range.Key, range.RangeEnd)}{OptionsOf(range)}",
        _ => $"if ({string.Join(" and ", request.RequestTxn.Compare.Select(ConditionOf))}) "
            + $"then ({string.Join("; ", request.RequestTxn.Success.Select(Describe))}) "
            + $"else ({string.Join("; ", request.RequestTxn.Failure.Select(Describe))})",
    };

    /// <summary>The operand of a comparison that is not of values. At most one of these fields is set.</summary>
    private static long NumberOf(Compare compare) => compare.Version | compare.CreateRevision | compare.ModRevision | compare.Lease;

    private static string ConditionOf(Compare compare) => $"{compare.Target} of {KeyRange.Of(compare.Key, compare.RangeEnd)} {compare.Result} "
        + (compare.Target == CompareTarget.Value ? compare.Value.ToStringUtf8() : $"{NumberOf(compare)}");

    private static string OptionsOf(RangeRequest range)
    {
        (bool IsSet, string Text)[] options =
        [
            (range.Revision > 0, $"at revision {range.Revision}"),
            (range.SortOrder != SortOrder.None, $"{range.SortOrder} by {range.SortTarget}"),
            (range.MinModRevision > 0, $"Mod from {range.MinModRevision}"),
            (range.MaxModRevision > 0, $"Mod up to {range.MaxModRevision}"),
            (range.MinCreateRevision > 0, $"Create from {range.MinCreateRevision}"),
            (range.MaxCreateRevision > 0, $"Create up to {range.MaxCreateRevision}"),
            (range.Limit > 0, $"limit {range.Limit}"),
            (range.KeysOnly, "keys only"),
            (range.CountOnly, "count only"),
        ];
        return string.Concat(options.Where(static option => option.IsSet).Select(static option => $", {option.Text}"));
    }
}
