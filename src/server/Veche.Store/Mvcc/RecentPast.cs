using Google.Protobuf;
using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>
/// Turns the current records of a range into those of an earlier revision. Only keys that have changed since are looked up in the index.
/// Each method returns false when the visitor wants no more.
/// </summary>
internal sealed class RecentPast : IDisposable
{
    /// <summary>For the keys that were deleted since.</summary>
    private const int MaxBytes = 256 << 10;
    private const int BytesPerKey = 96;

    private readonly long _revision;
    private readonly Queue<ByteString> _deleted;
    private readonly PastRecords _records;
    private readonly IEngineIterator _index;
    private readonly IndexCursor _cursor;

    private RecentPast(long revision, Queue<ByteString> deleted, PastRecords records, IEngineIterator index) =>
        (_revision, _deleted, _records, _index, _cursor) = (revision, deleted, records, index, new IndexCursor(index));

    /// <summary>Null when the history after the revision takes more steps, or deletes too many keys.</summary>
    public static RecentPast? Open(IEngineView view, KeyRange range, long revision, long currentRevision, long steps, PastRecords records)
    {
        var deleted = new SortedSet<ByteString>(KeyComparer.Instance);
        long bytes = 0;
        MvccReader.ForEachChange(view, revision + 1, currentRevision, (_, isDeletion, keyValue) =>
        {
            if (isDeletion && new KeyValueFields(keyValue).Key is var key && range.Contains(key) && deleted.Add(ByteString.CopyFrom(key)))
            {
                bytes += key.Length + BytesPerKey;
            }

            steps = bytes > MaxBytes ? -1 : steps - MvccReader.StepsOf(keyValue);
            return steps >= 0;
        });
        return steps >= 0 ? new RecentPast(revision, new Queue<ByteString>(deleted), records, IndexWalk.Open(view, range)) : null;
    }

    /// <summary>Takes the current records in order of keys.</summary>
    public bool Add(ReadOnlySpan<byte> current)
    {
        var fields = new KeyValueFields(current);
        while (_deleted.TryPeek(out ByteString? key) && key.Span.SequenceCompareTo(fields.Key) is var order and <= 0)
        {
            if (AddPast(_deleted.Dequeue().Span) is var wantsMore && (!wantsMore || order == 0))
            {
                return wantsMore;
            }
        }

        return fields.ModRevision <= _revision
            ? _records.Add(current)
            : fields.CreateRevision > _revision || AddPast(fields.Key, fields.CreateRevision, fields.Version);
    }

    /// <summary>After the last current record.</summary>
    public bool End() => _deleted.All(key => AddPast(key.Span)) && _records.Flush();

    public void Dispose()
    {
        _index.Dispose();
        _records.Dispose();
    }

    private bool AddPast(ReadOnlySpan<byte> key, long createRevision = 0, long versions = 0)
    {
        byte[] bound = new byte[KeyLayout.MaxIndexLength(key.Length)];
        int length = KeyLayout.WriteIndex(bound, key, new Revision(_revision, long.MaxValue)).Length;
        return _cursor.Before(bound.AsSpan(0, length), createRevision, versions) is not { } version || _records.Add(key, version);
    }
}
