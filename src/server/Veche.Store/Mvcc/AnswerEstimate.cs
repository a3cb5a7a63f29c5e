using Google.Protobuf;
using Veche.Api;

namespace Veche.Store.Mvcc;

/// <summary>Charges a budget what a write would answer if it were applied to a committed state. It changes nothing, and may charge too much.</summary>
internal sealed class AnswerEstimate(IKeyValues source, AnswerBudget budget)
{
    private readonly List<KeyRange> _deleted = [];
    private readonly List<PutRequest> _puts = [];

    public void Add(Transaction transaction)
    {
        for (int i = 0; i < transaction.Operations.Count && !budget.IsExceeded; i++)
        {
            if (transaction.Operations[i].RequestTxn is null)
            {
                Add(transaction.Operations[i]);
            }
            else
            {
                Add(transaction.NestedAt(i));
            }
        }
    }

    public void Add(PutRequest put)
    {
        if (put.PrevKv)
        {
            AddPrevious(put.Key, ByteString.Empty);
        }

        _puts.Add(put);
    }

    public void Add(DeleteRangeRequest deletion)
    {
        if (deletion.PrevKv)
        {
            AddPrevious(deletion.Key, deletion.RangeEnd);
        }

        if (!deletion.RangeEnd.IsEmpty)
        {
            _deleted.Add(new KeyRange(deletion.Key, deletion.RangeEnd));
        }
    }

    private void Add(RequestOp operation)
    {
        switch (operation)
        {
            case { RequestRange: { } range }:
                Add(range);
                break;
            case { RequestPut: { } put }:
                Add(put);
                break;
            case { RequestDeleteRange: { } deletion }:
                Add(deletion);
                break;
        }
    }

    private void AddPrevious(ByteString key, ByteString rangeEnd) => Add(new RangeRequest { Key = key, RangeEnd = rangeEnd });

    private void Add(RangeRequest request)
    {
        // Only a deletion that covers the range is taken off. Too low an estimate could let an answer pass that is too long for gRPC.
        var range = new KeyRange(request.Key, request.RangeEnd);
        bool isCurrent = request.Revision <= 0;
        if (!(isCurrent && _deleted.Exists(deleted => deleted.Covers(range))) && RangeQuery.Check(request, source) is null)
        {
            RangeQuery.Run(request, source, budget);
        }

        if (isCurrent && request is { CountOnly: false, KeysOnly: false })
        {
            // The largest of the write's own values that the range may return.
            IEnumerable<int> own = _puts.Where(put => range.Contains(put.Key.Span)).Select(static put => put.CalculateSize()).OrderDescending();
            own.Take(int.CreateSaturating(RangeQuery.LimitOf(request))).ToList().ForEach(bytes => budget.TryTake(bytes));
        }
    }
}
