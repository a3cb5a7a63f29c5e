using Google.Protobuf;
using Veche.Api;

namespace Veche.Store.Mvcc;

/// <summary>The results of a range in any order, a page at a time, so that their number costs no memory.</summary>
internal static class RangePages
{
    /// <summary>A page of a sorted range takes a walk over all of it. It has more only if that is a single key-value.</summary>
    public const int MaxPageBytes = 2 << 20;

    private const int OrderedPageBytes = 256 << 10;

    /// <summary>The first results, up to a number that takes the place of the request's limit. A caller that clears a page frees its memory.</summary>
    public static IEnumerable<List<CurrentRecord>> Read(RangeRequest request, IKeyValues source, long limit) =>
        RangeQuery.IsSorted(request) ? ReadSorted(request, source, limit) : ReadInOrder(request, source, limit);

    private static IEnumerable<List<CurrentRecord>> ReadInOrder(RangeRequest request, IKeyValues source, long limit)
    {
        for (KeyRange? rest = new(request.Key, request.RangeEnd); rest is { } range;)
        {
            List<CurrentRecord> page = [];
            long bytes = 0;
            rest = null;
            source.ForEach(range, RangeQuery.RevisionOf(request, source), record =>
            {
                if (bytes >= OrderedPageBytes)
                {
                    rest = range.From(ByteString.CopyFrom(new KeyValueFields(record).Key));
                }
                else if (RangeQuery.Passes(request, record))
                {
                    page.Add(RangeQuery.ResultOf(request, record));
                    bytes += page[^1].FullLength + AnswerBudget.OverheadBytes;
                    limit--;
                }

                return rest is null && limit > 0;
            });
            yield return page;
        }
    }

    private static IEnumerable<List<CurrentRecord>> ReadSorted(RangeRequest request, IKeyValues source, long limit)
    {
        SortedRange.Candidate? after = null;
        do
        {
            List<CurrentRecord> page = ReadSortedPage(new RangeRequest(request) { Limit = limit }, source, ref after);
            limit -= page.Count;
            yield return page;
        }
        while (after is not null && limit > 0);
    }

    private static List<CurrentRecord> ReadSortedPage(RangeRequest request, IKeyValues source, ref SortedRange.Candidate? after)
    {
        var sorted = new SortedRange(request, source, new AnswerBudget(MaxPageBytes)) { IsPage = true, After = after };
        source.ForEach(new KeyRange(request.Key, request.RangeEnd), RangeQuery.RevisionOf(request, source), record =>
            !RangeQuery.Passes(request, record) || sorted.Add(record, new KeyValueFields(record)));
        after = sorted.LastBeforeMore;
        return [.. sorted.Take()];
    }
}
