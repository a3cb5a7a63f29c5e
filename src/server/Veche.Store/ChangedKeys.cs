using Google.Protobuf.Collections;
using Veche.Api;

namespace Veche.Store;

/// <summary>What of changing a key twice is not seen, and done one after the other.</summary>
internal enum Overlooked
{
    Nothing,

    /// <summary>A deletion in a nested transaction of what an earlier one beside it has put.</summary>
    LaterDeletions,

    /// <summary>Those, and deletions of everything from a key on: what etcd overlooks.</summary>
    LaterAndOpenDeletions,
}

/// <summary>
/// What a branch of a transaction puts and deletes, to refuse what changes a key twice. The two branches of a nested transaction may have keys in common, but
/// not with what stands beside it.
/// </summary>
internal sealed class ChangedKeys
{
    private readonly KeySpans _puts = new();
    private readonly KeySpans _deletes = new();

    /// <summary>True when a branch changes a key twice.</summary>
    /// <param name="branch">The operations.</param>
    /// <param name="overlooked">What of it does not count.</param>
    public static bool AreChangedTwice(RepeatedField<RequestOp> branch, Overlooked overlooked) =>
        (branch.Count > 1 || branch is [{ RequestCase: RequestOp.RequestOneofCase.RequestTxn }]) && Of(branch, overlooked) is null;

    /// <summary>Null when a key is changed twice.</summary>
    private static ChangedKeys? Of(RepeatedField<RequestOp> branch, Overlooked overlooked)
    {
        var all = new ChangedKeys();
        all._deletes.Add([.. branch.Where(static operation => operation.RequestDeleteRange is not null)
            .Select(operation => SpanOf(operation.RequestDeleteRange, overlooked))
            .OfType<KeySpans.Span>()]);
        foreach (RequestOp operation in branch)
        {
            if (operation.RequestTxn is { } nested && !all.Include(nested, overlooked))
            {
                return null;
            }
        }

        var own = new ChangedKeys();
        bool areApart = own._puts.Add([.. branch
            .Where(static operation => operation.RequestPut is not null)
            .Select(static operation => KeySpans.Span.Of(operation.RequestPut.Key))]);
        if (!areApart || all.Meets(own, overlooked))
        {
            return null;
        }

        all._puts.UnionWith(own._puts);
        return all;
    }

    private bool Include(TxnRequest nested, Overlooked overlooked)
    {
        if (Of(nested.Success, overlooked) is not { } success
            || Of(nested.Failure, overlooked) is not { } failure
            || Meets(success, overlooked)
            || Meets(failure, overlooked))
        {
            return false;
        }

        foreach (ChangedKeys branch in (ReadOnlySpan<ChangedKeys>)[success, failure])
        {
            _puts.UnionWith(branch._puts);
            _deletes.UnionWith(branch._deletes);
        }

        return true;
    }

    private bool Meets(ChangedKeys later, Overlooked overlooked) =>
        _puts.Overlaps(later._puts) || _deletes.Overlaps(later._puts) || (overlooked == Overlooked.Nothing && _puts.Overlaps(later._deletes));

    /// <summary>Null for no key. etcd takes the zero byte that stands for the end of all keys for the key that it is, which lies before all others.</summary>
    private static KeySpans.Span? SpanOf(DeleteRangeRequest request, Overlooked overlooked)
    {
        if (request.RangeEnd.IsEmpty)
        {
            return KeySpans.Span.Of(request.Key);
        }

        bool isOpen = overlooked != Overlooked.LaterAndOpenDeletions && request.RangeEnd.Length == 1 && request.RangeEnd[0] == 0;
        return isOpen ? new KeySpans.Span(request.Key, null)
            : request.Key.Span.SequenceCompareTo(request.RangeEnd.Span) < 0 ? new KeySpans.Span(request.Key, request.RangeEnd)
            : null;
    }
}
