using Veche.Api;
using static Veche.Api.RangeRequest.Types;

namespace Veche.Store.Tests.Cost;

/// <summary>Random requests over a few dozen keys, and what a range must answer, worked out from all events in the plainest way.</summary>
internal static class RangeModel
{
    public static string Key(Random random) => random.Next(40) == 0 ? "\0" : $"{(char)('a' + random.Next(6))}{(char)random.Next(10)}";

    public static string End(Random random) => random.Next(6) switch
    {
        0 => "",
        1 or 2 => "\0",
        _ => Key(random),
    };

    public static RangeRequest Request(Random random, long oldest, long newest)
    {
        long Sometimes(int oneIn) => random.Next(oneIn) == 0 ? random.NextInt64(Math.Max(oldest, newest - 30), newest + 1) : 0;
        return new RangeRequest
        {
            Key = B(Key(random)),
            RangeEnd = B(End(random)),
            Limit = random.Next(5),
            Revision = Sometimes(3),
            CountOnly = random.Next(4) == 0,
            KeysOnly = random.Next(4) == 0,
            SortOrder = (SortOrder)random.Next(3),
            SortTarget = (SortTarget)(random.Next(2) * random.Next(5)),
            MinModRevision = Sometimes(12),
            MaxModRevision = Sometimes(12),
            MinCreateRevision = Sometimes(12),
            MaxCreateRevision = Sometimes(12),
        };
    }

    public static bool Contains(string start, string end, string key) =>
        end.Length == 0 ? key == start : string.CompareOrdinal(key, start) >= 0 && (end == "\0" || string.CompareOrdinal(key, end) < 0);

    public static RangeResponse Answer(RangeRequest request, IEnumerable<Event> history, long revision)
    {
        List<KeyValue> all = [.. history
            .Where(told => told.Kv.ModRevision <= (request.Revision > 0 ? request.Revision : revision))
            .GroupBy(static told => told.Kv.Key, static (_, events) => events.Last())
            .Where(told => told.Type == Event.Types.EventType.Put && Contains(request.Key.ToStringUtf8(), request.RangeEnd.ToStringUtf8(), told.Kv.Key.ToStringUtf8()))
            .Select(static told => told.Kv)
            .OrderBy(static kv => kv.Key.ToStringUtf8(), StringComparer.Ordinal)];
        List<KeyValue> passed = all.FindAll(kv => !request.CountOnly
            && IsBetween(kv.ModRevision, request.MinModRevision, request.MaxModRevision)
            && IsBetween(kv.CreateRevision, request.MinCreateRevision, request.MaxCreateRevision));
        string By(KeyValue kv) => request.SortTarget switch
        {
            SortTarget.Version => $"{kv.Version:D9}",
            SortTarget.Create => $"{kv.CreateRevision:D9}",
            SortTarget.Mod => $"{kv.ModRevision:D9}",
            SortTarget.Value => kv.Value.ToStringUtf8(),
            _ => kv.Key.ToStringUtf8(),
        };
        IEnumerable<KeyValue> sorted = request.SortOrder == SortOrder.Descend
            ? passed.OrderByDescending(By, StringComparer.Ordinal)
            : passed.OrderBy(By, StringComparer.Ordinal);
        int limit = request.Limit > 0 ? (int)request.Limit : int.MaxValue;
        return new RangeResponse
        {
            Header = new ResponseHeader { Revision = revision },
            Count = all.Count,
            More = passed.Count > limit,
            Kvs = { sorted.Take(limit).Select(kv => request.KeysOnly ? new KeyValue(kv) { Value = B("") } : kv) },
        };
    }

    private static bool IsBetween(long value, long min, long max) => value >= min && (max == 0 || value <= max);
}
