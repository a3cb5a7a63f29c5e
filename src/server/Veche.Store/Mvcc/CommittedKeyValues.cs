using Google.Protobuf;
using Veche.Api;
using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>A committed state. It uses what <see cref="KeyCounts"/> knows, and adds to it. Not for several threads at once.</summary>
internal sealed class CommittedKeyValues(IEngineView view, long currentRevision, long compactRevision, KeyCounts counts) : IKeyValues
{
    /// <summary>What a revision of the history is expected to cost: one change of up to 2 KiB.</summary>
    private const int StepsPerRevision = 8;

    public long Revision => currentRevision;

    public long CompactRevision => compactRevision;

    /// <summary>What a key is in this state; null when that is not in memory. Default: nothing is.</summary>
    public Func<ByteString, CurrentRecord?>? Recent { get; init; }

    /// <summary>With its caches, for a reader whose results go only into a response. Default: none.</summary>
    public OpenState? State { get; init; }

    /// <inheritdoc cref="IEngineView.ForLongWalk"/>
    public CommittedKeyValues ForLongWalk() => new(view.ForLongWalk(), currentRevision, compactRevision, counts);

    public KeyValue? Current(ByteString key, bool withValue)
    {
        CurrentRecord found = Recent?.Invoke(key) ?? (MvccReader.CurrentRecord(view, key.Span) is { } stored ? CurrentRecord.Read(stored) : default);
        return withValue && found.Reference is { } reference
            ? State?.Caches.Values.Find(reference) ?? UsualMessages.ParseKeyValue(ValueReference.Resolve(view, reference))
            : found.Kv;
    }

    public void ForEach(KeyRange range, long revision, MvccReader.RecordVisitor visit) => ForEach(range, revision, defersVersions: false, visit);

    /// <summary>With <paramref name="defersVersions"/>, replaced versions come as <see cref="ValueReference.ToIndexed"/> makes them.</summary>
    public void ForEach(KeyRange range, long revision, bool defersVersions, MvccReader.RecordVisitor visit)
    {
        if (range.IsSingle)
        {
            if (MvccReader.RecordAt(view, range.Key.Span, revision) is { } record)
            {
                visit(record);
            }

            return;
        }

        Walk(range, revision, defersVersions, visit);
    }

    public long Count(KeyRange range, long revision)
    {
        if (range.IsSingle)
        {
            return MvccReader.VersionAt(view, range.Key.Span, revision) is null ? 0 : 1;
        }

        if (revision < currentRevision && !range.IsEmpty && GrowthSince(range, revision) is { } growth)
        {
            return Count(range, currentRevision) - growth;
        }

        long count = 0;
        while (!range.IsEmpty && counts.NextToCount(range, revision, ref count, out bool isUnchanged) is { } part)
        {
            count += isUnchanged || revision == currentRevision ? CountCurrent(part) : CountPast(part, revision);
            if (part.End is not { } next)
            {
                break;
            }

            range = range.From(next);
        }

        return count;
    }

    public KeyRange Tail(KeyRange range, long revision, long keys) => counts.Tail(range, revision, keys);

    /// <summary>It keeps no buffer between calls: an answer holds this object while it waits for its client, and the memory budget would not count it.</summary>
    public ReadOnlySpan<byte> Resolve(ReadOnlySpan<byte> record)
    {
        byte[] buffer = [];
        if (State is { } state && ValueReference.Is(record))
        {
            buffer = GC.AllocateUninitializedArray<byte>(ValueReference.FullLength(record));
            if (state.Caches.Values.TryCopy(record, buffer))
            {
                return buffer;
            }
        }

        return ValueReference.Resolve(view, record, ref buffer);
    }

    public bool HasLease(long id) => throw new NotSupportedException("A transaction that only reads attaches nothing to leases.");

    /// <returns>False when the visitor has ended the walk.</returns>
    private bool Walk(KeyRange range, long revision, bool defersVersions, MvccReader.RecordVisitor visit)
    {
        while (!range.IsEmpty && counts.NextToWalk(range, revision) is { } part)
        {
            bool wantsMore = revision == currentRevision ? WalkCurrent(part, visit) : WalkPast(part, revision, defersVersions, visit);
            if (!wantsMore || part.End is not { } next)
            {
                return wantsMore;
            }

            range = range.From(next);
        }

        return true;
    }

    /// <summary>
    /// Walks the index until old versions have cost as much as the later history would. Then it takes the current records, and undoes that history.
    /// So a short page reads no history, and a long list of a recent revision no old versions.
    /// </summary>
    private bool WalkPast(KeyRange range, long revision, bool defersVersions, MvccReader.RecordVisitor visit)
    {
        var cost = new WalkCost { MaxSteps = StepsPerRevision * Math.Min(currentRevision - revision, int.MaxValue) };
        return WalkIndex(range, cost) && (cost.Rest is not { } rest || WalkRest(rest));

        bool WalkRest(KeyRange rest)
        {
            using var past = RecentPast.Open(view, rest, revision, currentRevision, cost.Steps, new PastRecords(view, visit, defersVersions));
            return past is null ? WalkIndex(rest, new WalkCost()) : Walk(rest, currentRevision, defersVersions, past.Add) && past.End();
        }

        bool WalkIndex(KeyRange part, WalkCost spent) => MvccReader.ForEachRecordAt(
            view, part, revision, visit,
            versions => State is { } state
                ? state.Caches.Versions.ForEachAt(state, part, revision, versions, spent)
                : IndexWalk.ForEachAt(view, part, revision, versions, spent),
            defersVersions);
    }

    /// <returns>False when the visitor has ended the walk.</returns>
    private bool WalkCurrent(KeyRange range, MvccReader.RecordVisitor visit)
    {
        using IEngineIterator iterator = MvccReader.OpenCurrent(view, range);

        // The last key that was visited; none at first.
        byte[] last = [];
        int lastLength = -1;
        KeyRange GapUntil(ByteString? end) => KeyRange.Between(lastLength < 0 ? range.Key : KeyRange.After(last.AsSpan(0, lastLength)), end);

        long skipped = iterator.SkippedDeletions;
        for (MvccReader.SeekCurrent(iterator, range); MvccReader.IsAtCurrent(iterator, range); iterator.Next())
        {
            ReadOnlySpan<byte> key = iterator.Key[1..];
            if (iterator.SkippedDeletions - skipped >= counts.MinDeletedKeys && !key.IsEmpty)
            {
                counts.Learn(GapUntil(ByteString.CopyFrom(key)), currentRevision, count: 0, maySplit: true);
            }

            if (!visit(iterator.Value))
            {
                return false;
            }

            last = last.Length < key.Length ? new byte[2 * key.Length] : last;
            key.CopyTo(last);
            lastLength = key.Length;
            skipped = iterator.SkippedDeletions;
        }

        counts.Learn(GapUntil(range.End), currentRevision, count: 0, maySplit: iterator.SkippedDeletions - skipped >= counts.MinDeletedKeys);
        return true;
    }

    /// <summary>Keys created minus keys deleted in a range after a revision, from the history. Null when a walk over the changed spans costs less.</summary>
    private long? GrowthSince(KeyRange range, long revision)
    {
        long steps = counts.KeysInChangedSpans(range, revision);
        if (steps < currentRevision - revision)
        {
            return null;
        }

        long growth = 0;
        MvccReader.ForEachChange(view, revision + 1, currentRevision, (_, isDeletion, keyValue) =>
        {
            var fields = new KeyValueFields(keyValue);
            if (range.Contains(fields.Key) && (isDeletion || fields.Version == 1))
            {
                growth += isDeletion ? -1 : 1;
            }

            steps -= MvccReader.StepsOf(keyValue);
            return steps >= 0;
        });
        return steps >= 0 ? growth : null;
    }

    private long CountPast(KeyRange range, long revision)
    {
        long count = MvccReader.CountAt(view, range, revision);
        if (count > 2 * counts.KeysPerSpan)
        {
            // It divides the span, so that the next change leaves the counts of most of it valid.
            CountCurrent(range);
        }

        return count;
    }

    private long CountCurrent(KeyRange range)
    {
        using IEngineIterator iterator = MvccReader.OpenCurrent(view, range);
        ByteString start = range.Key;
        long before = 0;
        long count = 0;
        long skipped = iterator.SkippedDeletions;
        for (MvccReader.SeekCurrent(iterator, range); MvccReader.IsAtCurrent(iterator, range); iterator.Next())
        {
            if (count + iterator.SkippedDeletions - skipped >= counts.KeysPerSpan)
            {
                ByteString end = ByteString.CopyFrom(iterator.Key[1..]);
                counts.Learn(KeyRange.Between(start, end), currentRevision, count, maySplit: true);
                start = end;
                before += count;
                count = 0;
                skipped = iterator.SkippedDeletions;
            }

            count++;
        }

        counts.Learn(range.From(start), currentRevision, count, maySplit: before > 0 || iterator.SkippedDeletions - skipped >= counts.MinDeletedKeys);
        return before + count;
    }
}
