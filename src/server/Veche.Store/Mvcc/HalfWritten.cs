using Google.Protobuf;
using Veche.Api;

namespace Veche.Store.Mvcc;

/// <summary>The key-values in the middle of a write that is committed: the history before it, with the write's first operations on top.</summary>
/// <param name="history">A state that has the write.</param>
/// <param name="before">The revision before the write.</param>
/// <param name="changes">Its puts and deletions so far, without the deletions that found nothing.</param>
internal sealed class HalfWritten(IKeyValues history, long before, RequestOp[] changes) : IKeyValues
{
    public long Revision => before + Math.Sign(changes.Length);

    public long CompactRevision => history.CompactRevision;

    public HalfWritten With(RequestOp change) => new(history, before, [.. changes, change]);

    public KeyValue? Current(ByteString key, bool withValue)
    {
        KeyValue? found = null;
        history.ForEach(new KeyRange(key, ByteString.Empty), before, record =>
        {
            found = UsualMessages.ParseKeyValue(withValue ? history.Resolve(record) : ValueReference.Inline(record));
            return false;
        });
        foreach (RequestOp change in changes.Where(change => RangeOf(change).Contains(key.Span)))
        {
            found = change.RequestPut is { } put ? MvccWriter.VersionOf(put, found, before + 1) : null;
        }

        return found;
    }

    public void ForEach(KeyRange range, long revision, MvccReader.RecordVisitor visit)
    {
        RequestOp[] overlapping = Overlapping(range, revision);
        KeyRange[] deleted = [.. overlapping.Where(static change => change.RequestPut is null).Select(RangeOf)];
        bool wantsMore = true;
        bool VisitUnlessDeleted(ReadOnlySpan<byte> record)
        {
            foreach (KeyRange gone in deleted)
            {
                if (gone.Contains(new KeyValueFields(record).Key))
                {
                    return true;
                }
            }

            return wantsMore = visit(record);
        }

        foreach (ByteString key in overlapping.Select(static change => change.RequestPut?.Key).OfType<ByteString>().Distinct().Order(KeyComparer.Instance))
        {
            history.ForEach(KeyRange.Between(range.Key, key), before, VisitUnlessDeleted);
            if (!wantsMore || (Current(key, withValue: true) is { } put && !visit(put.ToByteArray())))
            {
                return;
            }

            range = range.From(KeyRange.After(key.Span));
        }

        history.ForEach(range, Math.Min(revision, before), VisitUnlessDeleted);
    }

    public long Count(KeyRange range, long revision)
    {
        if (Overlapping(range, revision) is [])
        {
            return history.Count(range, Math.Min(revision, before));
        }

        long count = 0;
        ForEach(range, revision, _ => ++count > 0);
        return count;
    }

    public KeyRange Tail(KeyRange range, long revision, long keys) => range;

    public ReadOnlySpan<byte> Resolve(ReadOnlySpan<byte> record) => history.Resolve(record);

    public bool HasLease(long id) => throw new NotSupportedException("The write has passed its checks.");

    private static KeyRange RangeOf(RequestOp change) => change.RequestPut is { } put
        ? new KeyRange(put.Key, ByteString.Empty)
        : new KeyRange(change.RequestDeleteRange.Key, change.RequestDeleteRange.RangeEnd);

    private RequestOp[] Overlapping(KeyRange range, long revision) => revision <= before
        ? []
        : Array.FindAll(changes, change => change.RequestPut is { } put ? range.Contains(put.Key.Span) : range.Overlaps(RangeOf(change)));
}
