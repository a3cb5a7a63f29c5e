using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>The bytes of the versions that the index has in each range of the history, before compression. Not for several threads at once.</summary>
internal sealed class KeptHistory
{
    private readonly Revision[] _starts;
    private readonly long[] _bytes;

    /// <summary>The last range is history that was not compacted, and versions of it may have been missed.</summary>
    private readonly bool _endsWithNewHistory;

    private KeptHistory(IReadOnlyList<byte[]> starts, bool endsWithNewHistory)
    {
        Starts = starts;
        _starts = [.. starts.Select(RevisionOf)];
        _bytes = new long[starts.Count];
        _endsWithNewHistory = endsWithNewHistory;
    }

    /// <summary>The History keys at which the ranges begin, in order. The first is before all history.</summary>
    public IReadOnlyList<byte[]> Starts { get; }

    /// <summary>An empty count for the pass that reclaims history up to a revision. That pass misses versions that are written behind it.</summary>
    public static KeptHistory ForPass(IReadOnlyList<byte[]> fileStarts, long through)
    {
        var newer = new Revision(through + 1, 0);
        byte[] last = KeyLayout.WriteHistory(new byte[KeyLayout.MaxHistoryLength], newer, tombstone: false).ToArray();
        IEnumerable<byte[]> older = fileStarts.Where(start => RevisionOf(start).CompareTo(newer) < 0).DistinctBy(RevisionOf);
        return new KeptHistory([[KeyLayout.History], .. older, last], endsWithNewHistory: true);
    }

    /// <summary>Reads the whole index.</summary>
    public static KeptHistory Count(IEngineView view, IReadOnlyList<StoredRange> parts, CancellationToken cancellationToken)
    {
        var kept = new KeptHistory([.. parts.Select(static part => part.Start)], endsWithNewHistory: false);
        byte[] history = new byte[KeyLayout.MaxHistoryLength];
        using IEngineIterator index = view.OpenIterator();
        for (index.Seek([KeyLayout.Index]); index.IsValid && index.Key[0] == KeyLayout.Index; index.Next())
        {
            cancellationToken.ThrowIfCancellationRequested();
            Revision version = KeyLayout.ReadIndexRevision(index.Key);
            kept.Add(version, KeyLayout.ReadIndexedLength(index.Value) ?? view.Get(KeyLayout.WriteHistory(history, version, index.Value[0] != 0))?.Length ?? 0);
        }

        return kept;
    }

    public void Add(Revision version, int length) => _bytes[RangeOf(_starts, version)] += KeyLayout.MaxHistoryLength + length;

    public void Remove(Revision version, int length) => _bytes[RangeOf(_starts, version)] -= KeyLayout.MaxHistoryLength + length;

    /// <summary>The count for each part. A part is one or more of the ranges, and together they are all.</summary>
    public long[] BytesOf(IReadOnlyList<StoredRange> parts)
    {
        Revision[] partStarts = [.. parts.Select(static part => RevisionOf(part.Start))];
        long[] kept = new long[parts.Count];
        for (int i = 0; i < _starts.Length; i++)
        {
            kept[RangeOf(partStarts, _starts[i])] += _bytes[i];
        }

        if (_endsWithNewHistory)
        {
            // Nothing has been reclaimed there yet.
            kept[^1] = Math.Max(kept[^1], parts[^1].Bytes);
        }

        return kept;
    }

    private static Revision RevisionOf(byte[] historyKey) => historyKey.Length > Revision.Length ? Revision.Read(historyKey.AsSpan(1), out _) : default;

    private static int RangeOf(Revision[] starts, Revision version)
    {
        int found = starts.AsSpan().BinarySearch(version);
        return found >= 0 ? found : Math.Max(0, ~found - 1);
    }
}
