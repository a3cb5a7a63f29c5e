using Google.Protobuf;
using Veche.Api;

namespace Veche.Store.Mvcc;

/// <summary>Charges a budget what a write would answer if it were applied to a committed state. It changes nothing, and leaves out what the write itself puts.</summary>
internal sealed class AnswerEstimate(IKeyValues source, AnswerBudget budget)
{
    private readonly List<KeyRange> _deleted = [];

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

    /// <summary>An upper bound for a transaction whose comparisons may change before it is applied.</summary>
    public void AddBothBranches(TxnRequest request)
    {
        foreach (RequestOp operation in request.Success.Concat(request.Failure))
        {
            _deleted.Clear();
            Add(operation);
        }
    }

    public void Add(PutRequest put)
    {
        if (put.PrevKv)
        {
            AddPrevious(put.Key, ByteString.Empty);
        }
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
            case { RequestTxn: { } nested }:
                AddBothBranches(nested);
                break;
        }
    }

    private void AddPrevious(ByteString key, ByteString rangeEnd) => Add(new RangeRequest { Key = key, RangeEnd = rangeEnd });

    private void Add(RangeRequest request)
    {
        // Too low an estimate is caught when the write is applied. Too high a one would refuse what can be answered.
        bool mayBeDeleted = request.Revision <= 0 && _deleted.Exists(new KeyRange(request.Key, request.RangeEnd).Overlaps);
        if (!mayBeDeleted && RangeQuery.Check(request, source) is null)
        {
            RangeQuery.Run(request, source, budget);
        }
    }
}
