using System.Buffers;
using Google.Protobuf;
using Veche.Api;
using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>Key-values as of a revision, from one view of the engine.</summary>
internal static class MvccReader
{
    /// <summary>The current key-value, or null. Unless the value is asked for, it may be missing.</summary>
    public static KeyValue? Current(IEngineView view, ReadOnlySpan<byte> key, bool withValue) =>
        CurrentRecord(view, key) is { } record ? Parse(view, record, withValue) : null;

    /// <summary>The same as it is kept.</summary>
    public static byte[]? CurrentRecord(IEngineView view, ReadOnlySpan<byte> key)
    {
        byte[]? rented = null;
        Span<byte> room = KeyLayout.CurrentLength(key.Length) <= 256 ? stackalloc byte[256] : rented = ArrayPool<byte>.Shared.Rent(KeyLayout.CurrentLength(key.Length));
        byte[]? record = view.Get(KeyLayout.WriteCurrent(room, key));
        if (rented is not null)
        {
            ArrayPool<byte>.Shared.Return(rented);
        }

        return record;
    }

    /// <summary>The key-value as it was at a revision, or null. Unless the value is asked for, it may be missing.</summary>
    public static KeyValue? At(IEngineView view, ReadOnlySpan<byte> key, long revision, bool withValue) =>
        RecordAt(view, key, revision) is { } record ? Parse(view, record, withValue) : null;

    /// <summary>The same as it is kept. A version that is still current comes as its Current record.</summary>
    public static byte[]? RecordAt(IEngineView view, ReadOnlySpan<byte> key, long revision)
    {
        if (CurrentRecord(view, key) is { } current && ValueReference.ModRevisionOf(current) <= revision)
        {
            return current;
        }

        return VersionAt(view, key, revision) is { } version
            ? view.Get(KeyLayout.WriteHistory(stackalloc byte[KeyLayout.MaxHistoryLength], version, tombstone: false))
            : null;
    }

    /// <summary>
    /// Gets a key-value in etcd's encoding or a <see cref="ValueReference"/>, only valid during the call, and answers whether it wants the next.
    /// </summary>
    public delegate bool RecordVisitor(ReadOnlySpan<byte> record);

    /// <summary>An iterator for the current records of a range that is not empty.</summary>
    public static IEngineIterator OpenCurrent(IEngineView view, KeyRange range) =>
        view.OpenIterator([KeyLayout.Current, .. range.Key.Span], range.End is { } end ? [KeyLayout.Current, .. end.Span] : [KeyLayout.Current + 1]);

    /// <summary>An iterator for the history. The bounds keep the files of the index out of its steps, and let the engine reuse it.</summary>
    public static IEngineIterator OpenHistory(IEngineView view) => view.OpenIterator([KeyLayout.History], [KeyLayout.History + 1]);

    /// <summary>Moves a walk over the current records forward to a user's key; false when that has none.</summary>
    public static bool AdvanceTo(IEngineIterator current, ReadOnlySpan<byte> key)
    {
        for (; current.IsValid && current.Key[0] == KeyLayout.Current; current.Next())
        {
            if (current.Key[1..].SequenceCompareTo(key) is var order and >= 0)
            {
                return order == 0;
            }
        }

        return false;
    }

    /// <summary>Begins a walk over the current key-values of a range.</summary>
    public static void SeekCurrent(IEngineIterator iterator, KeyRange range)
    {
        byte[] rented = ArrayPool<byte>.Shared.Rent(KeyLayout.CurrentLength(range.Key.Length));
        iterator.Seek(KeyLayout.WriteCurrent(rented, range.Key.Span));
        ArrayPool<byte>.Shared.Return(rented);
    }

    /// <summary>True while a walk is at a current key-value of a range.</summary>
    public static bool IsAtCurrent(IEngineIterator iterator, KeyRange range)
    {
        if (!iterator.IsValid)
        {
            return false;
        }

        ReadOnlySpan<byte> key = iterator.Key;
        return key[0] == KeyLayout.Current && range.IsBeforeEnd(key[1..]);
    }

    /// <summary>
    /// Calls for each key-value of a range as of a revision, in order of keys, until it answers false. Unless values are asked for, they may be missing.
    /// </summary>
    public static void ForEachAt(IEngineView view, KeyRange range, long revision, bool withValues, Func<KeyValue, bool> visit) =>
        ForEachRecordAt(view, range, revision, record => visit(Parse(view, record, withValues)));

    /// <summary>The same with each as it is kept. A version that is still current comes as its Current record.</summary>
    /// <returns>False when the visitor has ended the walk.</returns>
    public static bool ForEachRecordAt(IEngineView view, KeyRange range, long revision, RecordVisitor visit) =>
        ForEachRecordAt(view, range, revision, visit, versions => IndexWalk.ForEachAt(view, range, revision, versions));

    /// <summary>The same with another source of the versions. That may be older than the view, and take a replaced version for the last.</summary>
    /// <remarks>With <paramref name="defersVersions"/>, a replaced version is not read: see <see cref="ValueReference.ToIndexed"/>.</remarks>
    public static bool ForEachRecordAt(
        IEngineView view, KeyRange range, long revision, RecordVisitor visit, Func<IndexWalk.Visitor, bool> walk, bool defersVersions = false)
    {
        using var records = new PastRecords(view, visit, defersVersions);
        IEngineIterator? current = null;
        bool Take(ReadOnlySpan<byte> key, IndexedVersion version, bool isCurrent)
        {
            // Only towards a key that exists: a move beyond it could pass any number of deleted keys.
            if (isCurrent && current is null)
            {
                current = OpenCurrent(view, range);
                current.Seek([KeyLayout.Current, .. key]);
            }

            return isCurrent && AdvanceTo(current!, key) && ValueReference.ModRevisionOf(current!.Value) <= revision
                ? records.Add(current.Value)
                : records.Add(key, version);
        }

        try
        {
            return walk(Take) && records.Flush();
        }
        finally
        {
            current?.Dispose();
        }
    }

    /// <summary>Number of keys in a range as of a revision. Reads no values.</summary>
    public static long CountAt(IEngineView view, KeyRange range, long revision)
    {
        long count = 0;
        IndexWalk.ForEachAt(view, range, revision, (_, _, _) =>
        {
            count++;
            return true;
        });
        return count;
    }

    /// <summary>Gets a change, and answers whether it wants the next. The bytes are a key-value in etcd's encoding, and only valid during the call.</summary>
    public delegate bool ChangeVisitor(Revision revision, bool tombstone, ReadOnlySpan<byte> keyValue);

    /// <summary>What reading a change costs, in steps of an iterator over small records.</summary>
    public static int StepsOf(ReadOnlySpan<byte> keyValue) => 1 + (keyValue.Length / 256);

    /// <summary>Calls for each change from one revision through another, in order, until it answers false.</summary>
    public static void ForEachChange(IEngineView view, long fromRevision, long throughRevision, ChangeVisitor visit) =>
        ForEachChange(view, new Revision(fromRevision, 0), throughRevision, visit);

    public static void ForEachChange(IEngineView view, Revision first, long throughRevision, ChangeVisitor visit)
    {
        using IEngineIterator iterator = OpenHistory(view);
        Span<byte> from = stackalloc byte[KeyLayout.MaxHistoryLength];
        for (iterator.Seek(KeyLayout.WriteHistory(from, first, tombstone: false)); iterator.IsValid; iterator.Next())
        {
            ReadOnlySpan<byte> key = iterator.Key;
            if (key[0] != KeyLayout.History)
            {
                return;
            }

            Revision revision = Revision.Read(key[1..], out bool tombstone);
            if (revision.Main > throughRevision || !visit(revision, tombstone, iterator.Value))
            {
                return;
            }
        }
    }

    /// <summary>The version that a key had at a revision, from the index alone; null when it did not exist.</summary>
    public static Revision? VersionAt(IEngineView view, ReadOnlySpan<byte> key, long revision)
    {
        using IEngineIterator iterator = IndexWalk.Open(view, new KeyRange(ByteString.CopyFrom(key), ByteString.Empty));
        return VersionAt(iterator, key, revision);
    }

    /// <summary>The same with an iterator over the index that is open already.</summary>
    public static Revision? VersionAt(IEngineIterator iterator, ReadOnlySpan<byte> key, long revision)
    {
        byte[] rented = ArrayPool<byte>.Shared.Rent(KeyLayout.MaxIndexLength(key.Length));
        try
        {
            ReadOnlySpan<byte> newest = KeyLayout.WriteIndex(rented, key, new Revision(revision, long.MaxValue));
            iterator.SeekForPrevious(newest);
            return iterator.IsValid && KeyLayout.IsSameUserKey(iterator.Key, newest) && iterator.Value[0] == 0
                ? KeyLayout.ReadIndexRevision(iterator.Key)
                : null;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(rented);
        }
    }

    private static KeyValue Parse(IEngineView view, ReadOnlySpan<byte> record, bool withValue) =>
        UsualMessages.ParseKeyValue(withValue ? ValueReference.Resolve(view, record) : ValueReference.Inline(record));
}
